package openai

import (
	"net/http"
	"sync"
)

// maxIdle is how many connections to a host are kept. With net/http's two, a seat that runs many turns at once would
// open a connection for nearly every request.
const maxIdle = 1024

var sharedTransport = sync.OnceValue(func() *http.Transport {
	t := standardTransport.Clone()
	t.MaxIdleConns, t.MaxIdleConnsPerHost = 4*maxIdle, maxIdle
	return t
})

var standardTransport, _ = http.DefaultTransport.(*http.Transport)

// DefaultTransport returns the transport of endpoints whose Client has none. That is http.DefaultTransport if the
// program has replaced it.
func DefaultTransport() http.RoundTripper {
	if t, _ := http.DefaultTransport.(*http.Transport); t == nil || t != standardTransport {
		return http.DefaultTransport
	}
	return sharedTransport()
}
