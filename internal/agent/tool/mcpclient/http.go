package mcpclient

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"

	"github.com/seat-tenure/tenure/internal/lib/health"
)

const (
	sessionHeader = "Mcp-Session-Id"
	versionHeader = "Mcp-Protocol-Version"
	eventStream   = "text/event-stream"
	maxErrorBody  = 64 << 10
)

// streamable is the streamable HTTP transport. Each request reads its own response, and no stream is shared.
type streamable struct {
	Endpoint
	session *Session
	id      atomic.Value // string: the session's, if the server keeps sessions
	version atomic.Value // string: the negotiated protocol version
}

// Connect opens a session. toolsChanged is called when the server announces a new tool list while it answers a
// request, and must not block.
func (e Endpoint) Connect(ctx context.Context, toolsChanged func()) (*Session, error) {
	s := newSession(toolsChanged)
	s.transport = &streamable{Endpoint: e, session: s}
	s, err := s.initialize(ctx)
	if refused, ok := errors.AsType[*RefusedError](err); ok && (refused.Status == http.StatusNotFound || refused.Status == http.StatusMethodNotAllowed) {
		err = fmt.Errorf("%w; the url must speak streamable HTTP (often at /mcp): the legacy SSE transport is not supported", err)
	}
	return s, err
}

func (t *streamable) roundTrip(ctx context.Context, request message) (message, error) {
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	response, err := t.post(ctx, request)
	if err != nil {
		if refused, ok := errors.AsType[*RefusedError](err); ok && request.Method != methodDiscover && t.forgotten(ctx, refused.Status) {
			t.session.lost.Store(true)
			refused.Retry = true
		}
		return message{}, err
	}
	defer response.Body.Close()
	if id := response.Header.Get(sessionHeader); id != "" {
		t.id.CompareAndSwap(nil, id)
	}
	var answer message
	switch media := mediaType(response); media {
	case eventStream:
		answer, err = t.await(ctx, string(request.ID), response.Body, hangUp)
	case "application/json":
		answer, err = readJSON(string(request.ID), response.Body)
	default:
		err = fmt.Errorf("unsupported content type %q", media)
	}
	var info Info
	if request.Method == methodInitialize && json.Unmarshal(answer.Result, &info) == nil {
		t.version.Store(info.ProtocolVersion)
	}
	return answer, err
}

// forgotten reports whether a refusal with this status means that the server no longer knows the session. The protocol
// prescribes 404. Many servers answer 400, as they do to bad arguments; a harmless request tells the two apart.
// A server without sessions answers so once it has gone back to a revision that has them.
func (t *streamable) forgotten(ctx context.Context, status int) bool {
	if t.id.Load() == nil && !t.session.sessionless.Load() {
		return false
	}
	if status != http.StatusBadRequest {
		return status == http.StatusNotFound
	}
	probe, _ := t.session.request(methodProbe, struct{}{}) // an empty object always encodes
	refused, ok := errors.AsType[*RefusedError](t.send(ctx, probe))
	return ok && refused.Status == status
}

func readJSON(id string, body io.Reader) (message, error) {
	data, err := io.ReadAll(io.LimitReader(body, MaxMessage+1))
	if err != nil {
		return message{}, Simplify(err)
	}
	if len(data) > MaxMessage {
		return message{}, errTooLong
	}
	m, ok := decode(data)
	if !ok || m.respondsTo() != id && m.Error == nil {
		return message{}, errors.New("it sent something other than the response")
	}
	return m, nil
}

func (t *streamable) send(ctx context.Context, m message) error {
	if m.ID == nil && t.session.sessionless.Load() { // hanging up cancels a request, and ids are not unique among clients
		return nil
	}
	response, err := t.post(ctx, m)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// post sends a message, and returns the response if its status is a success.
func (t *streamable) post(ctx context.Context, m message) (*http.Response, error) {
	body, err := m.encode()
	if err != nil {
		return nil, err
	}
	header, sessionless := http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json, " + eventStream}}, t.session.sessionless.Load()
	if sessionless {
		mirror(ctx, header, m)
	}
	response, err := t.do(ctx, http.MethodPost, body, header)
	if err != nil || response.StatusCode/100 == 2 {
		return response, err
	}
	defer response.Body.Close()
	if sessionless && (response.StatusCode == http.StatusBadRequest || response.StatusCode == http.StatusNotFound) {
		body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBody)) // the status alone will do
		if answer := answeredWith(m, body); answer != nil {
			return nil, answer
		}
		response.Body = io.NopCloser(bytes.NewReader(body))
	}
	err = t.statusError(response)
	// A redirect such as 303 turns the request into a GET, whose status says nothing about the POST.
	if status := response.StatusCode; Refuses(status) && response.Request.Method == http.MethodPost {
		err = &RefusedError{Err: err, Status: status, Retry: status == http.StatusUnauthorized && t.Tokens != nil}
	}
	return nil, err
}

// Refuses reports whether a status says that the request was not executed. Proxies send 408, 424 and the unregistered
// codes above 451 also after they have forwarded one.
func Refuses(status int) bool {
	return status >= http.StatusBadRequest && status <= http.StatusUnavailableForLegalReasons &&
		status != http.StatusRequestTimeout && status != http.StatusFailedDependency
}

// statusError describes a response that is not a success, and what to do about it.
func (t *streamable) statusError(response *http.Response) error {
	text := cmp.Or(http.StatusText(response.StatusCode), response.Status)
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorBody)) // the status alone will do
	if m, _ := decode(body); m.Error != nil && m.Error.Message != "" {
		text += ": " + m.Error.Message
	}
	if after := response.Header.Get("Retry-After"); after != "" {
		text += " (Retry-After: " + after + ")"
	}
	switch challenge := response.Header.Get("WWW-Authenticate"); {
	case strings.Contains(challenge, "insufficient_scope"):
		text += "; its access token lacks a scope: " + challenge
	case response.StatusCode != http.StatusUnauthorized:
	case t.Tokens != nil:
		text += "; it rejects the OAuth access token: check the server's oauth"
	default:
		text += "; it needs valid credentials: give it a token in headers, or OAuth client credentials in oauth"
	}

	return health.HTTPError(errors.New(text), response.StatusCode)
}

func (t *streamable) do(ctx context.Context, method string, body []byte, header http.Header) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, t.URL, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = header
	if id, ok := t.id.Load().(string); ok {
		r.Header.Set(sessionHeader, id)
	}
	if version, ok := t.version.Load().(string); ok {
		r.Header.Set(versionHeader, version)
	}
	if t.session.sessionless.Load() {
		r.Header.Del(sessionHeader)
		r.Header.Set(versionHeader, sessionlessVersion)
	}
	response, err := (&http.Client{Transport: t.Endpoint}).Do(r)
	return response, Simplify(err)
}

func (t *streamable) close(ctx context.Context) {
	if t.id.Load() == nil || t.session.Lost() {
		return
	}
	if response, err := t.do(ctx, http.MethodDelete, nil, http.Header{}); err == nil { // else the server expires it
		_ = response.Body.Close()
	}
}

func mediaType(response *http.Response) string {
	media, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type"))
	return media
}

// Simplify drops the URL from an error, and gives one name to the many ways in which a connection breaks.
func Simplify(err error) error {
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		return refused
	}
	for _, broken := range []error{io.EOF, io.ErrUnexpectedEOF, syscall.ECONNRESET, syscall.EPIPE} {
		if errors.Is(err, broken) {
			return errDisconnected
		}
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		return wrapped.Err
	}
	return err
}
