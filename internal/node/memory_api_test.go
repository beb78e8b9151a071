package node_test

import (
	"context"
	"net"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const memoryToken = "a-token-for-tests-in-memory-only"

// memoryListener takes connections in this process's memory: a socket's would stop the time
// of a bubble.
type memoryListener struct {
	calls  chan net.Conn
	closed chan struct{}
	close  func()
}

func newMemoryListener() *memoryListener {
	l := &memoryListener{calls: make(chan net.Conn), closed: make(chan struct{})}
	l.close = sync.OnceFunc(func() { close(l.closed) })
	return l
}

// Accept implements net.Listener.
func (l *memoryListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.calls:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *memoryListener) Close() error { l.close(); return nil }

// Addr implements net.Listener.
func (l *memoryListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8420} }

func (l *memoryListener) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	here, there := net.Pipe()
	select {
	case l.calls <- there:
		return here, nil
	case <-l.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// memoryAPI is where a node in a bubble serves its API.
func memoryAPI(t *testing.T, log broker.Store) *node.API {
	t.Helper()
	tokens, err := graph.ParseTokens("tokens", memoryToken+" admin")
	if err != nil {
		t.Fatal(err)
	}
	return &node.API{Listener: newMemoryListener(), Log: log, Tokens: func() *graph.Tokens { return tokens }}
}

// client asks the node over its API.
func (h *hosted) client(t *testing.T) *client.Client {
	t.Helper()
	cl := fleettest.Client(t, h.URL())
	if l, is := h.API.Listener.(*memoryListener); is {
		cl.Dial, cl.Token = l.dial, memoryToken
	}
	return cl
}
