package hook

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/retry"
)

const (
	maxConnections = 1024
	// evictAfter is the time that every connection has for a step of its request, even in a burst.
	evictAfter = 500 * time.Millisecond
	// fullRetry is how often a full listener looks for room.
	fullRetry = 10 * time.Millisecond
)

// A phase is what a connection is doing.
type phase int

const (
	silent  phase = iota // it has not sent the headers of a request
	sending              // its body is awaited, or it is being answered
	served               // its whole request is being verified and stored
)

type connection struct {
	phase phase
	since time.Time
}

// victim chooses the connection to close for a new one; nil if there is none yet. It is the oldest of those that
// keep the node waiting, from the phase that has more of them: a flood of one kind then spares senders in the other.
func victim(open map[net.Conn]connection, now time.Time) net.Conn {
	var count [served + 1]int
	var oldest [served + 1]net.Conn
	var since [served + 1]time.Time
	for conn, c := range open {
		if count[c.phase]++; count[c.phase] == 1 || c.since.Before(since[c.phase]) {
			oldest[c.phase], since[c.phase] = conn, c.since
		}
	}
	from := silent
	if count[sending] > count[silent] {
		from = sending
	}
	if now.Sub(since[from]) < evictAfter {
		return nil
	}
	return oldest[from]
}

// connections bounds the listener's connections, so that idle ones cannot keep a delivery out.
type connections struct {
	mu   sync.Mutex
	open map[net.Conn]connection
}

type connKey struct{}

// track is the server's ConnState. The accept loop reports StateNew, so while it waits here, further connections
// wait in the kernel's backlog.
func (cs *connections) track(ctx context.Context, conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		for !cs.admit(conn) && retry.Sleep(ctx, fullRetry) {
		}
	case http.StateActive:
		cs.enter(conn, sending)
	case http.StateIdle:
		cs.enter(conn, silent)
	default:
		cs.mu.Lock()
		defer cs.mu.Unlock()
		delete(cs.open, conn)
	}
}

// admit reports whether there was room for conn, or room could be made.
func (cs *connections) admit(conn net.Conn) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	now := time.Now()
	if len(cs.open) >= maxConnections {
		old := victim(cs.open, now)
		if old == nil {
			return false
		}
		delete(cs.open, old)
		if secure, ok := old.(*tls.Conn); ok {
			old = secure.NetConn() // closing TLS would wait for the peer to read
		}
		_ = old.Close()
	}
	cs.open[conn] = connection{silent, now}
	return true
}

func (cs *connections) enter(conn net.Conn, p phase) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if _, ok := cs.open[conn]; ok {
		cs.open[conn] = connection{p, time.Now()}
	}
}

// protect keeps the connection of a request open until release is called.
func (cs *connections) protect(r *http.Request) (release func()) {
	conn, _ := r.Context().Value(connKey{}).(net.Conn)
	cs.enter(conn, served)
	return func() { cs.enter(conn, sending) }
}
