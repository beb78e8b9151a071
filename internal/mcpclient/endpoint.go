package mcpclient

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/sync/semaphore"
)

// Endpoint is a server that speaks streamable HTTP, with the credentials for it.
type Endpoint struct {
	URL       string
	Headers   map[string]string
	Tokens    *Tokens           // nil: no OAuth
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
	ctx := r.Context()
	r = r.Clone(ctx)
	var token string
	if at, err := url.Parse(e.URL); err == nil && r.URL.Host == at.Host && (r.URL.Scheme == at.Scheme || r.URL.Scheme == "https") {
		for name, value := range e.Headers {
			r.Header.Set(name, value)
		}
		if token, err = e.Tokens.get(ctx); err != nil {
			if r.Method == http.MethodPost { // a GET asks for the result of a request that was sent
				err = &RefusedError{Err: err}
			}
			return nil, err
		}
	}
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := roundTripOnce(cmp.Or(e.Transport, defaultTransport()), r)
	if err == nil && token != "" && response.StatusCode == http.StatusUnauthorized {
		e.Tokens.reject(token)
	}
	return response, err
}

const (
	maxRedacted = 8 // of the newest access tokens that Redact knows
	minTokenLen = 8 // shorter ones occur in any text by chance
)

// Tokens obtains and caches access tokens with the OAuth client credentials grant.
type Tokens struct {
	config   clientcredentials.Config
	fetching *semaphore.Weighted

	mu      sync.Mutex // guards what follows
	current *oauth2.Token
	issued  []string
}

// NewTokens returns a source of access tokens for the server at the URL resource.
func NewTokens(resource, tokenURL, clientID, clientSecret string, scopes []string) *Tokens {
	return &Tokens{fetching: semaphore.NewWeighted(1), config: clientcredentials.Config{
		TokenURL: tokenURL, ClientID: clientID, ClientSecret: clientSecret, Scopes: scopes,
		EndpointParams: url.Values{"resource": {resource}},
	}}
}

// tokenClient follows no redirects, which would pass the client secret on.
var tokenClient = &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// get returns a valid token, or "" if t is nil.
func (t *Tokens) get(ctx context.Context) (string, error) {
	if t == nil {
		return "", nil
	}
	if err := t.fetching.Acquire(ctx, 1); err != nil {
		return "", err
	}
	defer t.fetching.Release(1)
	t.mu.Lock()
	token := t.current
	t.mu.Unlock()
	if token.Valid() {
		return token.AccessToken, nil
	}
	token, err := t.config.Token(context.WithValue(ctx, oauth2.HTTPClient, tokenClient))
	if err != nil {
		return "", fmt.Errorf("no access token from %s: %w", t.config.TokenURL, err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current = token
	t.issued = append(t.issued[max(0, len(t.issued)+1-maxRedacted):], token.AccessToken)
	return token.AccessToken, nil
}

// reject drops a token that the server did not accept, unless it has been replaced already.
func (t *Tokens) reject(token string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != nil && t.current.AccessToken == token {
		t.current = nil
	}
}

// Redact removes the access tokens from text.
func (t *Tokens) Redact(text string) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, token := range t.issued {
		if len(token) >= minTokenLen {
			text = strings.ReplaceAll(text, token, "[secret]")
		}
	}
	return text
}
