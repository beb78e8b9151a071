package hook

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	maxConnections = 1024
	// maxNetworkConnections is the share of one address that is not a known proxy.
	maxNetworkConnections = maxConnections / 4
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
	served               // its whole request is being verified and stored, or it is an upload that has a slot
)

type connection struct {
	network string // of its peer, see Network
	phase   phase
	since   time.Time
	// excess says that it was opened beyond its network's share. Its time never starts again, or a network could fill
	// the listener with connections that one request after another keeps young.
	excess bool
}

// victim chooses the connection to close for a new one; nil if there is none yet. It takes one that has long been idle,
// or else one of the network that has the most, so a flood closes no other sender's request.
func victim(open map[net.Conn]connection, now time.Time) net.Conn {
	unused := func(c connection) bool { return c.phase == silent && now.Sub(c.since) > readTimeout }
	if conn := oldest(open, now, unused); conn != nil {
		return conn
	}
	waiting, most := map[string]int{}, 0
	for _, c := range open {
		if c.phase != served {
			waiting[c.network]++
			most = max(most, waiting[c.network])
		}
	}
	return oldest(open, now, func(c connection) bool { return waiting[c.network] == most })
}

// oldest returns the oldest of the chosen connections that keep the node waiting, or nil if it is too young. It takes
// the phase that has more of them: behind a proxy, a flood of one kind then spares senders in the other.
func oldest(open map[net.Conn]connection, now time.Time, chosen func(connection) bool) net.Conn {
	var count [served + 1]int
	var first [served + 1]net.Conn
	var since [served + 1]time.Time
	for conn, c := range open {
		if !chosen(c) {
			continue
		}
		count[c.phase]++
		if count[c.phase] == 1 || c.since.Before(since[c.phase]) {
			first[c.phase], since[c.phase] = conn, c.since
		}
	}
	from := silent
	if count[sending] > count[silent] {
		from = sending
	}
	if now.Sub(since[from]) < evictAfter {
		return nil
	}
	return first[from]
}

// connections bounds the listener's connections, so that idle ones cannot keep a delivery out.
type connections struct {
	proxies []netip.Prefix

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

// admit reports whether there was room for conn, or room could be made. A network that has its share already pays
// with an older connection of its own. If all of those are young it may exceed its share, as a burst of webhooks does.
func (cs *connections) admit(conn net.Conn) bool {
	peer, _ := netip.ParseAddrPort(conn.RemoteAddr().String()) // peers of other kinds count as one
	network := Network(peer.Addr())
	isProxy := slices.ContainsFunc(cs.proxies, func(p netip.Prefix) bool { return p.Contains(peer.Addr().Unmap()) })
	cs.mu.Lock()
	defer cs.mu.Unlock()
	now := time.Now()
	excess := !isProxy && cs.count(network) >= maxNetworkConnections
	if excess {
		cs.evict(oldest(cs.open, now, func(c connection) bool { return c.network == network }))
	}
	if len(cs.open) >= maxConnections && !cs.evict(victim(cs.open, now)) {
		return false
	}
	cs.open[conn] = connection{network, silent, now, excess}
	return true
}

// count returns how many connections a network has. The caller holds mu.
func (cs *connections) count(network string) (n int) {
	for _, c := range cs.open {
		if c.network == network {
			n++
		}
	}
	return n
}

// evict closes conn, and reports false if it is nil. The caller holds mu.
func (cs *connections) evict(conn net.Conn) bool {
	if conn == nil {
		return false
	}
	delete(cs.open, conn)
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn() // closing TLS would wait for the peer to read
	}
	_ = conn.Close()
	return true
}

func (cs *connections) enter(conn net.Conn, p phase) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	c, ok := cs.open[conn]
	if !ok {
		return
	}
	c.phase = p
	if !c.excess {
		c.since = time.Now()
	}
	cs.open[conn] = c
}

// protect keeps the connection of a request open until release is called.
func (cs *connections) protect(r *http.Request) (release func()) {
	conn, _ := r.Context().Value(connKey{}).(net.Conn)
	cs.enter(conn, served)
	return func() { cs.enter(conn, sending) }
}
