package llm

import (
	"net/http"
	"sync"
	"time"
)

// maxIdle is how many connections to a host are kept. With net/http's two, a seat that runs many turns at once would
// open a connection for nearly every request.
const maxIdle = 1024

var sharedTransport = sync.OnceValue(func() *http.Transport {
	t := standardTransport.Clone()
	t.MaxIdleConns, t.MaxIdleConnsPerHost = 4*maxIdle, maxIdle
	t.WriteBufferSize = 16 << 10 // most requests then leave in one write
	// Requests share an HTTP/2 connection. Without pings, a dead one would take their retries too.
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: time.Minute}
	return t
})

var standardTransport, _ = http.DefaultTransport.(*http.Transport)

const maxRedirects = 10

// sameOrigin follows no redirect to another server. net/http would withhold Authorization from it, but not X-Api-Key.
func sameOrigin(next *http.Request, via []*http.Request) error {
	if first := via[0].URL; next.URL.Scheme != first.Scheme || next.URL.Host != first.Host || len(via) >= maxRedirects {
		return http.ErrUseLastResponse
	}
	return nil
}

// DefaultTransport returns the transport of endpoints whose Client has none. That is http.DefaultTransport if the
// program has replaced it.
func DefaultTransport() http.RoundTripper {
	if t, _ := http.DefaultTransport.(*http.Transport); t == nil || t != standardTransport {
		return http.DefaultTransport
	}
	return sharedTransport()
}
