package gateway

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"strings"
	"sync/atomic"
)

// A ModelRoute takes the requests that one program makes to its model. The program may outlive a turn, so the token is the
// program's, and each turn sets the handler. Between turns, all requests are refused.
type ModelRoute struct {
	Token string

	gateway *Gateway
	handler atomic.Pointer[http.Handler]
}

// OpenModel returns a route that lasts until it is closed.
func (g *Gateway) OpenModel() *ModelRoute {
	m := &ModelRoute{Token: rand.Text(), gateway: g}
	g.models.Store(sha256.Sum256([]byte(m.Token)), m)

	return m
}

// Serve passes the program's requests to h, until stop is called.
func (m *ModelRoute) Serve(h http.Handler) (stop func()) {
	m.handler.Store(&h)
	return func() { m.handler.CompareAndSwap(&h, nil) }
}

// Close ends the token. It does nothing on a nil route.
func (m *ModelRoute) Close() {
	if m != nil {
		m.gateway.models.Delete(sha256.Sum256([]byte(m.Token)))
	}
}

// serveModel finds the token where the clients of Anthropic and of OpenAI put their key.
func (g *Gateway) serveModel(w http.ResponseWriter, r *http.Request) {
	token := cmp.Or(r.Header.Get("X-Api-Key"), strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "))
	var handler *http.Handler
	if m, found := g.models.Load(sha256.Sum256([]byte(token))); found {
		handler = m.(*ModelRoute).handler.Load()
	}
	if handler == nil {
		http.Error(w, "tenure: ask the model only during a turn, and with the key that the node has put into the program's environment", http.StatusUnauthorized)
		return
	}

	(*handler).ServeHTTP(w, r)
}
