package hook

import (
	"context"
	"net"
	"net/http"
	"strings"
)

type detachKey struct{}

// servePage hands a request to the handler of its first path element, and reports whether there is one.
func (s *Receiver) servePage(w http.ResponseWriter, r *http.Request) bool {
	kind, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	page, ok := s.deps.Pages[kind]
	if ok {
		page.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), detachKey{}, &s.conns)))
	}
	return ok
}

// Detach takes the connection of a page's request out of the listener's bound, and closes it after the response. A
// handler that streams for hours would otherwise keep deliveries out. It must bound such requests itself.
func Detach(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Connection", "close")
	if cs, ok := r.Context().Value(detachKey{}).(*connections); ok {
		conn, _ := r.Context().Value(connKey{}).(net.Conn)
		cs.mu.Lock()
		defer cs.mu.Unlock()
		delete(cs.open, conn)
	}
}

// Protect keeps the listener from closing the connection of a page's request to make room, until release is called.
// The handler must bound such requests itself.
func Protect(r *http.Request) (release func()) {
	if cs, ok := r.Context().Value(detachKey{}).(*connections); ok {
		return cs.protect(r)
	}
	return func() {}
}
