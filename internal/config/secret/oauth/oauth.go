// Package oauth obtains and caches the access tokens with which a node logs in to MCP servers and mailboxes.
package oauth

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

const (
	maxRedacted = 16  // of the newest tokens that Redact knows
	maxProblem  = 600 // characters of a token endpoint's response in an error; it may be a whole page
)

// A Client is registered with an authorization server.
type Client struct {
	TokenURL, ID, Secret string
	RefreshToken         string // "" for the client credentials grant

	// Scopes and Params are sent only with the client credentials grant.
	Scopes []string
	Params url.Values

	// Pause is how long Get repeats an error response of the token endpoint before it asks again.
	Pause time.Duration

	Transport http.RoundTripper // nil for http.DefaultTransport
}

// Tokens are the access tokens of one client. Its methods may be called from any goroutine.
type Tokens struct {
	client Client

	fetching    *semaphore.Weighted // guards the next four
	credentials clientcredentials.Config
	refresh     string // the newest refresh token: a server may replace it with each use
	refusal     error  // the token endpoint's last
	pausedUntil time.Time

	mu      sync.Mutex // guards what follows
	current *oauth2.Token
	issued  []string
}

// NewTokens returns a source of access tokens. It makes no request.
func NewTokens(c Client) *Tokens {
	return &Tokens{client: c, fetching: semaphore.NewWeighted(1), refresh: c.RefreshToken, credentials: clientcredentials.Config{
		TokenURL: c.TokenURL, ClientID: c.ID, ClientSecret: c.Secret, Scopes: c.Scopes, EndpointParams: c.Params,
	}}
}

// Get returns a token that has not expired, or "" if t is nil. Its errors have no secrets.
func (t *Tokens) Get(ctx context.Context) (string, error) {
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
	if time.Now().Before(t.pausedUntil) {
		return "", t.refusal
	}
	token, err := t.fetch(ctx)
	if err != nil {
		failure := fmt.Errorf("no access token from %s: %.*s", t.client.TokenURL, maxProblem, t.Redact(err.Error()))
		if errors.As(err, new(*oauth2.RetrieveError)) {
			t.refusal, t.pausedUntil = failure, time.Now().Add(t.client.Pause)
		}
		return "", failure
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.current, t.refresh = token, token.RefreshToken
	t.issued = append(t.issued[max(0, len(t.issued)+2-maxRedacted):], token.AccessToken, token.RefreshToken)
	return token.AccessToken, nil
}

func (t *Tokens) fetch(ctx context.Context) (*oauth2.Token, error) {
	c := t.client
	ctx = context.WithValue(ctx, oauth2.HTTPClient, &http.Client{
		Transport:     c.Transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // it would pass the secret on
	})
	if c.RefreshToken == "" {
		return t.credentials.Token(ctx)
	}
	config := oauth2.Config{ClientID: c.ID, ClientSecret: c.Secret, Endpoint: oauth2.Endpoint{TokenURL: c.TokenURL}}
	return config.TokenSource(ctx, &oauth2.Token{RefreshToken: t.refresh}).Token()
}

// Reject drops a token that a server did not accept, unless it has been replaced already.
func (t *Tokens) Reject(token string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.current != nil && t.current.AccessToken == token {
		t.current = nil
	}
}

// Redact removes the client's secrets and tokens from text, also as a request's form spells them.
func (t *Tokens) Redact(text string) string {
	t.mu.Lock()
	secrets := append([]string{t.client.Secret, t.client.RefreshToken}, t.issued...)
	t.mu.Unlock()
	for _, s := range secrets {
		if escaped := url.QueryEscape(s); escaped != s {
			secrets = append(secrets, escaped)
		}
	}
	return secret.Hide(secrets...)(text)
}
