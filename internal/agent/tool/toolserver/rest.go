package toolserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/lib/charsets"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

const maxRedirects = 5

// isREST reports whether the server is a REST API. Such a one has no session and is never asked for its tools, so an API
// that is down fails calls, and does not stop the seat.
func (s Spec) isREST() bool { return len(s.Operations) > 0 }

// offerOperations makes the catalog of a REST API.
func (s *server) offerOperations() error {
	choice := newChoice(s.Tools)
	for _, o := range s.Operations {
		name := s.Name + "__" + o.Name
		if !choice.includes(o.Name, name) {
			continue
		}
		e, err := rest.Compile(o)
		if err != nil {
			return fmt.Errorf("the operation %s of the server %s: %w", o.Name, s.Name, err)
		}
		reads := o.Reads() || slices.Contains(s.Reads, o.Name)
		t := tool.Tool{
			Name: name, Does: cmp.Or(o.Description, o.Method+" "+o.Path), Args: e.Schema(), Outside: !reads, Here: s.Here,
			Hints: fmt.Appendf(nil, `{"readOnlyHint":%t}`, reads), Timeout: s.callTimeout(),
		}
		s.catalog.tools = append(s.catalog.tools, tool.OfServer(t, func(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
			return s.inSlot(ctx, o.Name, func() (json.RawMessage, error) { return s.callOperation(ctx, e, reads, args) })
		}))
	}
	s.warnUnmatched(choice)
	return nil
}

// callOperation makes one call. reads says that it changes nothing, so that its outcome is never unknown.
func (s *server) callOperation(ctx context.Context, e *rest.Endpoint, reads bool, args json.RawMessage) (json.RawMessage, error) {
	ctx, cancel := timeLimit(ctx, s.callTimeout(), "it did not answer")
	defer cancel()
	r, err := e.Request(ctx, s.URL, s.Operations, args)
	if err != nil {
		return nil, tool.Refuse(e.Name, "%w", err)
	}
	key := uuid.NewString()
	if !e.Reads() {
		r.Header.Set(rest.IdempotencyKey, key)
	}
	unknown := func(what string, err error) error {
		if reads {
			return fmt.Errorf("the server %s %s: %w", s.Name, what, s.hidden(err))
		}
		return &tool.UnheardError{Err: fmt.Errorf("the server %s may have done the call (%s %s), and %s: %w", s.Name, rest.IdempotencyKey, key, what, s.hidden(err))}
	}
	response, err := s.exchange(r, e.Reads())
	if fenced, ok := errors.AsType[fencedError](err); ok {
		return nil, fenced.refusal(e.Name)
	}
	if errors.As(err, new(*mcpclient.RefusedError)) {
		return nil, &health.Error{Err: tool.Refuse(e.Name, "the server %s was not reached: %w", s.Name, s.hidden(err)), Status: health.NotReached}
	}
	if err != nil {
		return nil, &health.Error{Err: unknown("gave no answer", err), Status: health.NoAnswer}
	}
	defer response.Body.Close()

	status := response.StatusCode
	answer, err := s.readAnswer(response)
	if err != nil && !mcpclient.Refuses(status) {
		err = unknown("answered "+health.StatusLine(status)+", but the rest was lost", cmp.Or(context.Cause(ctx), err))
		return nil, &health.Error{Err: err, Status: health.NoAnswer}
	}

	value, err := s.outcome(answer)
	if !answer.IsError {
		return value, err
	}
	if !reads && !notMade(status) {
		err = unknown("answered", errors.New(answer.text()))
	}

	failed := health.HTTPError(err, status)
	failed.Request = s.brief(r.Method+" "+r.URL.EscapedPath(), "")

	return nil, failed
}

// notMade reports whether a status says that the request had no effect. 301 to 303 do not: servers send them after a form
// was accepted, but also for a path that has moved, or to a page for signing in.
func notMade(status int) bool {
	return mcpclient.Refuses(status) || status == http.StatusTemporaryRedirect || status == http.StatusPermanentRedirect
}

var restTransports = sync.OnceValues(func() (pooled, once *http.Transport) { return newRESTTransports(http.DefaultTransport) })

// newRESTTransports returns transports like base, with pools of their own.
// once opens a connection for each request and speaks only HTTP/1, and so never
// sends a request twice. net/http does that if a reused connection dies under a request with an Idempotency-Key, and
// after some errors of HTTP/2. A connection that is new can also not have been closed while it was idle, which would
// leave the call's outcome unknown. The guard of package mcpclient would not do, since it needs a request with a body.
func newRESTTransports(base http.RoundTripper) (pooled, once *http.Transport) {
	pooled = &http.Transport{Proxy: http.ProxyFromEnvironment}
	if shared, ok := base.(*http.Transport); ok {
		pooled = shared.Clone()
	}
	once = &http.Transport{
		Proxy: pooled.Proxy, DialContext: pooled.DialContext, TLSHandshakeTimeout: pooled.TLSHandshakeTimeout,
		DisableKeepAlives: true, Protocols: new(http.Protocols),
	}
	once.Protocols.SetHTTP1(true)
	if pooled.TLSClientConfig != nil {
		once.TLSClientConfig = pooled.TLSClientConfig.Clone()
		once.TLSClientConfig.NextProtos = nil
	}
	pooled.MaxIdleConnsPerHost = pooled.MaxIdleConns
	return pooled, once
}

// exchange sends a request with the server's credentials. Unless it is safe, as GET and HEAD are, it is sent at most once.
// The error is a fencedError or a *mcpclient.RefusedError only if it was not sent, which is certain while it has no connection.
func (s *server) exchange(r *http.Request, safe bool) (*http.Response, error) {
	ctx := r.Context()
	if parent := tracing.TraceParent(ctx); parent != "" {
		r.Header.Set(tracing.Header, parent)
	}
	token, err := s.endpoint.Authorize(r)
	if err != nil {
		return nil, &mcpclient.RefusedError{Err: err}
	}
	if err := tool.Fenced(ctx); err != nil { // it may have waited for a slot and a token
		return nil, fencedError{err}
	}
	pooled, once := restTransports()
	client := http.Client{Transport: pooled, CheckRedirect: s.withinAPI}
	if !safe {
		client = http.Client{Transport: once, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	}
	var connected atomic.Bool
	var fenced error // HTTP/1 calls GotConn on this goroutine, before it writes
	trace := &httptrace.ClientTrace{GotConn: func(c httptrace.GotConnInfo) {
		connected.Store(true)
		if safe {
			return
		}
		if fenced = tool.Fenced(ctx); fenced != nil { // connecting can outlast a lease
			_ = c.Conn.Close()
		}
	}}
	response, err := client.Do(r.WithContext(httptrace.WithClientTrace(ctx, trace)))
	if err == nil {
		if token != "" && response.StatusCode == http.StatusUnauthorized {
			s.endpoint.Tokens.Reject(token)
		}
		return response, nil
	}
	err = cmp.Or(context.Cause(ctx), mcpclient.Simplify(err))
	switch {
	case fenced != nil:
		return nil, fencedError{fenced}
	case !connected.Load():
		return nil, &mcpclient.RefusedError{Err: err}
	}
	return nil, err
}

// withinAPI follows a redirect only to below the server's URL: the request's credentials go along.
func (s *server) withinAPI(next *http.Request, via []*http.Request) error {
	base, err := url.Parse(s.URL)
	if err != nil || len(via) > maxRedirects {
		return http.ErrUseLastResponse
	}

	sameOrigin := next.URL.Scheme == base.Scheme && next.URL.Host == base.Host
	below := strings.HasPrefix(path.Clean(next.URL.Path)+"/", strings.TrimRight(base.Path, "/")+"/")
	if !sameOrigin || !below || rest.Climbs(next.URL.Path) {
		return http.ErrUseLastResponse
	}

	return nil
}

// readAnswer returns a response as the result of a tool. A success is its body alone, so that programs can parse it, and
// then the headers that say how to go on. After an error of reading, the result has what arrived.
func (s *server) readAnswer(response *http.Response) (result, error) {
	most := cmp.Or(s.Result, maxResult)
	data, err := io.ReadAll(io.LimitReader(response.Body, int64(2*most))) // result.bounded cuts it, and says so
	body, isText, damaged := bodyText(data, response.Header.Get("Content-Type"))
	body = s.hide.Replace(body)
	var headers []string
	for _, name := range []string{"Location", "Link", "Retry-After"} {
		if value := response.Header.Get(name); value != "" {
			headers = append(headers, name+": "+value)
		}
	}
	if damaged {
		headers = append(headers, "Some characters of the answer were not valid in its encoding, and are shown as "+charsets.Replacement+".")
	}

	status := response.StatusCode
	made := status/100 == 2
	if !made || body == "" {
		r := textResult(strings.TrimSpace(strings.Join(slices.Concat([]string{health.StatusLine(status)}, headers, []string{body}), "\n")))
		r.IsError = !made
		return r, err
	}
	r := textResult(body)
	r.partial = isText && len(data) == 2*most
	if len(headers) > 0 {
		r.Content = append(r.Content, textResult(strings.Join(headers, "\n")).Content...)
	}
	return r, err
}

// bodyText returns a body as text, or says what it is.
func bodyText(data []byte, contentType string) (_ string, isText, damaged bool) {
	media, params, _ := mime.ParseMediaType(contentType)
	declared := strings.HasPrefix(media, "text/") && utf8.Valid(data) // a text that begins with BMW looks like a bitmap
	isJSON := json.Valid(data)
	if !isJSON && !declared && !strings.HasPrefix(http.DetectContentType(data), "text/") {
		return fmt.Sprintf("The answer is a file of the type %s, which is not passed on.", cmp.Or(media, "application/octet-stream")), false, false
	}

	label := params["charset"]
	if label == "" && (strings.HasSuffix(media, "xml") || media == "text/html") {
		label = charsets.OfHTML(data)
	}

	text := charsets.DecodeLossy(data, label)
	damaged = strings.Contains(strings.TrimSuffix(text, charsets.Replacement), charsets.Replacement) // our limit may cut the last character
	if isJSON {
		text = string(normalize([]byte(text)))
	}

	return text, true, damaged
}
