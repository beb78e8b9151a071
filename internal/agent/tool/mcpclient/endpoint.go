package mcpclient

import (
	"cmp"
	"net/http"
	"net/url"
	"sync"

	"github.com/seat-tenure/tenure/internal/config/secret/oauth"
)

// Endpoint is a server that speaks streamable HTTP, with the credentials for it.
type Endpoint struct {
	URL       string
	Headers   map[string]string
	Tokens    *oauth.Tokens     // nil: no OAuth
	Transport http.RoundTripper // nil: a copy of http.DefaultTransport
}

// defaultTransport has a pool of its own: when others close a shared pool, a response can be lost with it.
var defaultTransport = sync.OnceValue(func() http.RoundTripper {
	if shared, ok := http.DefaultTransport.(*http.Transport); ok {
		own := shared.Clone()
		own.MaxIdleConnsPerHost, own.MaxIdleConns = maxCalls, 4*maxCalls // else each wave of calls would dial anew
		return own
	}
	return http.DefaultTransport
})

// RoundTrip implements http.RoundTripper. Credentials do not follow a redirect to another host, or from https to http.
func (e Endpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	var token string
	if at, err := url.Parse(e.URL); err == nil && r.URL.Host == at.Host && (r.URL.Scheme == at.Scheme || r.URL.Scheme == "https") {
		if token, err = e.Authorize(r); err != nil {
			if r.Method == http.MethodPost { // a GET asks for the result of a request that was sent
				err = &RefusedError{Err: err}
			}
			return nil, err
		}
	}
	response, err := roundTripOnce(cmp.Or(e.Transport, defaultTransport()), r)
	if err == nil && token != "" && response.StatusCode == http.StatusUnauthorized {
		e.Tokens.Reject(token)
	}
	return response, err
}

// Authorize adds the endpoint's headers and access token to a request, and returns that token; "" without OAuth.
func (e Endpoint) Authorize(r *http.Request) (token string, err error) {
	for name, value := range e.Headers {
		r.Header.Set(name, value)
	}
	token, err = e.Tokens.Get(r.Context())
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return token, err
}
