package node

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

const (
	// soonStarted is how long requests wait for a node that starts. After that, they are told that it is starting.
	soonStarted = 2 * time.Second
	// lastStarting is how long they may take when the node is up.
	lastStarting = 100 * time.Millisecond
	// arriveFor is how long a request may take to arrive, with the TLS handshake.
	arriveFor = 10 * time.Second
)

// whileStarting serves the API's port with graph.Starting until the node is up, see machine.up.
func (m *machine) whileStarting(ctx context.Context, port *net.TCPListener) {
	handler := graph.Starting(m.Config.Node.ID, waitsFor(m.Config), m.Log)
	m.up = sync.OnceFunc(answerFor(ctx, m.API.Listener, port, soonStarted, handler, m.Log))
	m.closers = append(m.closers, m.up)
}

// waitsFor says what can hold up a start.
func waitsFor(cfg nodeconfig.Config) string {
	if cfg.Clustered() {
		return "it waits for the other servers of the log"
	}
	return "it opens the log"
}

// answerFor waits for the time after, and then serves l until the returned function is called. That leaves l to
// another server. port is the listener beneath l.
func answerFor(ctx context.Context, l net.Listener, port *net.TCPListener, after time.Duration, handler http.Handler, log *slog.Logger) (stop func()) {
	server := &http.Server{Handler: handler, ReadTimeout: arriveFor, ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug)}
	server.SetKeepAlivesEnabled(false) // the next request is for the node
	done := make(chan struct{})
	var serving sync.WaitGroup
	serving.Go(func() {
		select {
		case <-done:
		case <-time.After(after):
			_ = server.Serve(lent{l, port})
		}
	})
	return func() {
		close(done)
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastStarting)
		defer cancel()
		if server.Shutdown(ctx) != nil {
			_ = server.Close()
		}
		serving.Wait()
		_ = port.SetDeadline(time.Time{})
	}
}

// lent is a listener that stays open for the next server: Close only ends its Accept.
type lent struct {
	net.Listener
	port *net.TCPListener
}

func (l lent) Close() error { return l.port.SetDeadline(time.Unix(1, 0)) }
