package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// explain turns a request that got no answer into one sentence: what happened,
// with which node, and what to do.
func (cl *Client) explain(ctx context.Context, err error) error {
	addr := cl.base.String()
	var (
		dns  *net.DNSError
		cert *tls.CertificateVerificationError
		rec  tls.RecordHeaderError
		root x509.UnknownAuthorityError
		wait interface{ Timeout() bool }
		dial *net.OpError
		op   *url.Error
	)
	if errors.As(err, &op) {
		err = op.Err // it repeats method and URL
	}
	switch {
	case errors.Is(context.Cause(ctx), errNoAnswer):
		return &LostError{fmt.Sprintf("the node at %s did not answer within %s; check that node, or wait longer with --timeout", addr, cl.timeout)}
	case ctx.Err() != nil:
		return &LostError{"interrupted"}
	case errors.Is(err, syscall.ECONNREFUSED):
		return &absentError{fmt.Sprintf("no node listens at %s; name your node's address with --addr, or start a node with `tenure dev`", addr)}
	case errors.As(err, &dns) && dns.IsNotFound:
		return fmt.Errorf("there is no host %q; correct --addr", dns.Name)
	case errors.As(err, &dns):
		return &absentError{fmt.Sprintf("host %q cannot be looked up just now; check the network and its DNS server", dns.Name)}
	case errors.As(err, &root):
		return fmt.Errorf("this machine does not know the authority that signed the certificate of %s; name its file with SSL_CERT_FILE", addr)
	case errors.As(err, &cert):
		return fmt.Errorf("the certificate of %s is not one that this machine trusts: %w", addr, cert.Err)
	case errors.As(err, &rec), strings.Contains(err.Error(), "server gave HTTP response to HTTPS client"):
		return fmt.Errorf("%s does not speak TLS; write http:// instead of https://", addr)
	case errors.As(err, &wait) && wait.Timeout():
		return &absentError{fmt.Sprintf("the node at %s cannot be reached: no connection within %s", addr, cl.timeout)}
	case errors.As(err, &dial) && dial.Op == "dial":
		return &absentError{fmt.Sprintf("the node at %s cannot be reached just now (%v); check the network and that machine", addr, dial.Err)}
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE),
		errors.Is(err, net.ErrClosed), errors.Is(err, io.ErrClosedPipe): // net/http closes the connection when a write fails
		return &LostError{fmt.Sprintf("the node at %s broke off before its answer was complete; try again, or check --addr (a node with TLS needs https://)", addr)}
	}
	return fmt.Errorf("asking the node at %s: %w", addr, err)
}

// LostError says that a request got no answer. The node may have carried it out.
type LostError struct{ text string }

func (e *LostError) Error() string { return e.text }

// absentError says that the node could not be reached, so that nothing was sent.
type absentError struct{ text string }

func (e *absentError) Error() string { return e.text }

// refused turns an answer with an error status into an error. body is the beginning of its body.
func (cl *Client) refused(resp *http.Response, body []byte) error {
	addr := cl.base.String()
	var coded answer[struct{}]
	if json.Unmarshal(body, &coded) == nil && coded.coded() {
		return cl.denied(resp, joined(coded.Errors))
	}
	switch code := resp.StatusCode; {
	case code == http.StatusUnauthorized:
		return cl.denied(resp, &APIError{})
	case code == http.StatusNotFound:
		return fmt.Errorf("%s has no %s: it is not a Tenure node, or runs another version; check --addr", addr, resp.Request.URL.Path)
	case code >= 300 && code < 400:
		return fmt.Errorf("%s sends requests on to %q; name the node itself with --addr", addr, resp.Header.Get("Location"))
	case strings.HasPrefix(string(body), "Client sent an HTTP request to an HTTPS server"):
		return fmt.Errorf("%s speaks TLS; write https:// instead of http://", addr)
	}
	return fmt.Errorf("the node at %s answered %s%s", addr, resp.Status, firstLine(body))
}

// denied adds to an error of the API which token the client used.
func (cl *Client) denied(resp *http.Response, err error) error {
	switch {
	case resp.StatusCode != http.StatusUnauthorized:
		return err
	case cl.Token == "":
		return fmt.Errorf("the node at %s asks for a token; name its file with --token-file or TENURE_TOKEN_FILE (without api.tokens, a node keeps its token in DATA_DIR/token)", cl.base)
	default:
		return fmt.Errorf("the node at %s does not accept the token from %s; name a file with one of its tokens in --token-file", cl.base, cl.From)
	}
}

// firstLine returns the first line of a body, to end a sentence with.
func firstLine(body []byte) string {
	line, _, _ := strings.Cut(strings.TrimSpace(string(body)), "\n")
	line = shorten.Bytes(line, 300, shorten.Ellipsis)
	if line == "" {
		return ""
	}
	return ": " + display.Text(line)
}
