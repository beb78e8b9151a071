package service

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"time"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/internal/lib/health"
)

const dialLimit = 10 * time.Second

// An Endpoint says how to reach the service of a role.
type Endpoint struct {
	URL       string
	Headers   map[string]string        // with their secrets
	Hide      func(text string) string // removes those; not nil
	KeepAlive time.Duration            // the age up to which a connection gets further turns
}

func (e Endpoint) equal(other Endpoint) bool {
	return e.URL == other.URL && e.KeepAlive == other.KeepAlive && maps.Equal(e.Headers, other.Headers)
}

// A Dialer opens a connection of the network.
type Dialer = func(ctx context.Context, network, addr string) (net.Conn, error)

func newClient(dial Dialer) *http.Client {
	if dial == nil {
		dial = (&net.Dialer{Timeout: dialLimit}).DialContext
	}

	return &http.Client{
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // the headers hold the token
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, DialContext: dial, TLSHandshakeTimeout: dialLimit,
			TLSClientConfig:   &tls.Config{ClientSessionCache: tls.NewLRUClientSessionCache(0)},
			DisableKeepAlives: true, // the next try after a refusal may reach another machine
		},
	}
}

// dial opens a connection that ends with the seat's tenure at the latest.
func (s *seat) dial(ctx context.Context, e Endpoint) (*Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialLimit)
	defer cancel()

	header := http.Header{}
	for name, value := range e.Headers {
		header.Set(name, value)
	}

	c := &Conn{seat: s, endpoint: e}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) { c.raw = got.Conn }})
	options := &websocket.DialOptions{HTTPClient: s.pool.client, HTTPHeader: header, Host: header.Get("Host")}
	ws, response, err := websocket.Dial(ctx, e.URL, options) //nolint:bodyclose // Dial closes it
	if err != nil {
		return nil, dialError(response, err)
	}

	ws.SetReadLimit(MaxMessage)
	c.ws = ws
	c.opened = time.Now()
	c.open, c.end = context.WithCancelCause(s.held)
	s.pool.running.Go(c.serve)

	return c, nil
}

// dialError says why a handshake has failed. It quotes neither the URL nor the response, which may hold a token.
func dialError(response *http.Response, err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return &health.Error{Err: fmt.Errorf("it did not answer within %v", dialLimit), Status: health.NoAnswer}
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return &health.Error{Err: err, Status: "its certificate is not accepted"}
	}
	if response == nil {
		return &health.Error{Err: err, Status: health.NotReached}
	}

	code := response.StatusCode
	advice := ""
	switch {
	case code == http.StatusUnauthorized, code == http.StatusForbidden: // ASGI servers answer 403 for an unknown path too
		advice = "; check the token in the role's headers, and the path of its url"
	case code >= http.StatusMultipleChoices && code < http.StatusBadRequest:
		advice = "; redirects are not followed, so write the final url"
	case code < http.StatusInternalServerError && code != http.StatusTooManyRequests:
		advice = "; check the url, and that the balancer passes WebSockets on"
	}

	return health.HTTPError(fmt.Errorf("it answered the WebSocket handshake with %s%s", health.StatusLine(code), advice), code)
}
