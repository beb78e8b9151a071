// Package client talks to a node's API: it asks questions, sends operators' commands, and reads the
// log's history and new events. Every request has a timeout. An error says what happened, with which
// node, and what to do, and names flags of the command line. After a LostError the command may have
// been carried out.
package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// DefaultAddr is where a node on this machine answers.
const DefaultAddr = "http://127.0.0.1:8420"

const (
	maxAnswer    = 32 << 20 // bytes of an answer that is held whole; a page of 500 seats is far below
	maxComplaint = 4 << 10  // bytes that are read of an answer that is an error
)

// Client talks to one node. Set its fields before the first request; after that it is safe for
// concurrent use.
type Client struct {
	Token   string       // "" for none
	From    string       // where the token came from, for messages
	Version string       // of this program, which the node is told
	Warn    func(string) // tells the user about a problem while the request goes on; may be nil
	Dial    func(ctx context.Context, network, addr string) (net.Conn, error)

	base    *url.URL
	at      string // host:port to dial instead of base's; "" for base's
	timeout time.Duration
	http    *http.Client
}

// New makes a client of the node at an address: http://host:port,
// https://host:port or host:port. timeout is how long to wait for an answer, or for
// the next part of a long one.
func New(addr string, timeout time.Duration) (*Client, error) {
	base, err := parseAddr(addr)
	if err != nil {
		return nil, err
	}
	dialer := &net.Dialer{Timeout: timeout, KeepAlive: 15 * time.Second}
	cl := &Client{base: base, timeout: timeout, Dial: dialer.DialContext}
	cl.http = &http.Client{
		// A request, and above all its token, must not be sent to another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment,
			DialContext: func(ctx context.Context, network, addr string) (net.Conn, error) {
				if cl.at != "" {
					addr = cl.at
				}
				return cl.Dial(ctx, network, addr)
			},
			TLSHandshakeTimeout: timeout,
			ForceAttemptHTTP2:   true,
			MaxIdleConnsPerHost: 1024, // with the usual two, most of many callers at once dial anew each time
		},
	}
	return cl, nil
}

// WithExtraTime returns a copy of cl that waits d longer for an answer. Both share their connections.
func (cl *Client) WithExtraTime(d time.Duration) *Client {
	longer := *cl
	longer.timeout += d
	return &longer
}

// Addr is the node's address, for messages.
func (cl *Client) Addr() string { return cl.base.String() }

// OwnToken makes the client use the token that the node left for this user's commands, if find knows
// one for that host and port; at is the address on which that node listens.
func (cl *Client) OwnToken(find func(host, port string) (token, at string)) {
	port := cl.base.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[cl.base.Scheme]
	}
	cl.From = "this user's state folder"
	cl.Token, cl.at = find(cl.base.Hostname(), port)
}

func (cl *Client) warn(text string) {
	if cl.Warn != nil {
		cl.Warn(text)
	}
}

// Ready says whether the node reports that it is ready.
func (cl *Client) Ready(ctx context.Context) bool {
	status, _, err := cl.Get(ctx, "/ready")
	return err == nil && status == http.StatusOK
}

// Get reads a page of the node that is not part of its GraphQL, such as /metrics.
func (cl *Client) Get(ctx context.Context, path string) (status int, page []byte, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, cl.timeout, errNoAnswer)
	defer cancel()
	resp, err := cl.send(ctx, http.MethodGet, path, nil, nil)
	if err != nil {
		return 0, nil, err
	}
	page, err = cl.whole(ctx, resp)
	return resp.StatusCode, page, err
}

// whole reads an answer to its end.
func (cl *Client) whole(ctx context.Context, resp *http.Response) ([]byte, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	switch {
	case err != nil:
		return nil, cl.explain(ctx, err)
	case len(body) > maxAnswer:
		return nil, fmt.Errorf("the answer of the node at %s is over %d bytes", cl.base, maxAnswer)
	}
	return body, nil
}

// Close closes idle connections.
func (cl *Client) Close() { cl.http.CloseIdleConnections() }

func parseAddr(addr string) (*url.URL, error) {
	addr = strings.TrimSpace(addr)
	full := addr
	if !strings.Contains(addr, "://") {
		full = "http://" + addr
	}
	u, err := url.Parse(full)
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return nil, fmt.Errorf("%q is not the address of a node; write one such as %s", addr, DefaultAddr)
	}
	if u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		// The error does not show this part: it may be a password or a token.
		return nil, fmt.Errorf("the address has more than scheme, host and port; a token goes into a file, see --token-file")
	}
	u.Path = strings.TrimSuffix(strings.TrimRight(u.Path, "/"), "/graphql") // as the banner shows it
	return u, nil
}

// errNoAnswer: the node did not answer in time.
var errNoAnswer = errors.New("no answer in time")

// send sends a request and returns the answer, also one with an error status. The caller closes its body.
func (cl *Client) send(ctx context.Context, method, path string, query url.Values, body io.Reader) (*http.Response, error) {
	return cl.sendWith(ctx, nil, method, path, query, body)
}

// sendWith is send with further headers.
func (cl *Client) sendWith(ctx context.Context, header http.Header, method, path string, query url.Values, body io.Reader) (*http.Response, error) {
	u := *cl.base
	u.Path += path
	u.RawQuery = query.Encode()
	req, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, err
	}
	req.Header.Set("User-Agent", "tenure/"+cl.Version)
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(req.Header, header)
	if deadline, bounded := ctx.Deadline(); bounded {
		// The node does not begin a command later than that.
		req.Header.Set("Tenure-Timeout", time.Until(deadline).Round(time.Millisecond).String())
	}
	if cl.Token != "" {
		req.Header.Set("Authorization", "Bearer "+cl.Token)
	}
	resp, err := cl.http.Do(req)
	if err != nil {
		return nil, cl.explain(ctx, err)
	}
	return resp, nil
}
