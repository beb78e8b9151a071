package hook

import (
	"context"
	"net"
	"net/http"
	"net/netip"
)

const (
	MaxConnections        = maxConnections
	MaxNetworkConnections = maxNetworkConnections
)

type Connections = connections

func NewConnections(proxies ...netip.Prefix) *Connections {
	return &connections{proxies: proxies, open: map[net.Conn]connection{}}
}

// Begin takes in a connection, and returns the request of a page that arrives on it.
func (cs *connections) Begin(ctx context.Context, conn net.Conn) *http.Request {
	cs.track(ctx, conn, http.StateNew)
	cs.track(ctx, conn, http.StateActive)
	return new(http.Request).WithContext(context.WithValue(context.WithValue(ctx, connKey{}, conn), detachKey{}, cs))
}

// Rest ends the request on a connection.
func (cs *connections) Rest(ctx context.Context, conn net.Conn) { cs.track(ctx, conn, http.StateIdle) }

// Again begins another request on a connection.
func (cs *connections) Again(ctx context.Context, conn net.Conn) {
	cs.track(ctx, conn, http.StateIdle)
	cs.track(ctx, conn, http.StateActive)
}

var Member = member

// Matcher returns the filter of a delivery with that body.
func Matcher(body []byte) func(path string, values []string) bool {
	return (&document{raw: body}).matches
}
