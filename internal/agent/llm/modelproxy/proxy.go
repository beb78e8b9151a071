// Package modelproxy lets a sandbox's command ask a model without holding the key. The proxy attaches the key, counts the
// tokens, and refuses further requests once the launch has used its room. It does the same for the program of a [Turn].
//
// The command is not trusted. A request counts at an estimate before it is sent, and only its answer can change that.
// The proxy reads on for some minutes if the command hangs up.
//
// Each answer, and each result that the command then reports for one of its calls, is a Step.
//
// The provider gets only the parts of a request that allowed.go lists. So the command cannot have it run a tool, fetch
// an address or read what the account stores, and cannot choose a dearer service, or a model outside the role's list.
//
// A list of what may not pass would miss each new tool or surcharge of a provider. Tools and tiers are removed, since
// agents send them unasked. Input is refused instead, since removing it would change the question. A request for a model
// outside the role's list goes to the first one, because a refusal would break agents that ask a second model for small
// tasks. Prices come from the role, since a table of them here would go stale.
package modelproxy

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// maxRequests is how many requests are read or under way at once. Further ones wait.
	maxRequests = 8
	maxBody     = 32 << 20
	answerFor   = time.Hour
	// abandonedFor is how long an answer is still read after the command has hung up.
	abandonedFor = 5 * time.Minute
)

// AnswerGrace is how long answers are still read after the command has exited. One that is cut off counts as if the model had
// written up to its limit.
const AnswerGrace = 30 * time.Second

// The headers that pass. Others could choose another account or route at a gateway, or have the answer come
// compressed or without its usage.
var (
	requestHeaders = lazy.Regexp(`(?i)^(accept|user-agent|anthropic-(version|beta)|openai-beta|originator|(session|thread)[-_]id|` +
		`x-(app|client-request-id|openai-subagent|openai-internal-codex-responses-lite)|x-claude-code-.*|` +
		`x-codex-(beta-features|turn-(metadata|state)|[a-z-]+-id))$`)
	answerHeaders = lazy.Regexp(`(?i)^(content-type|retry-after(-ms)?|x-should-retry|(x-)?request-id|(anthropic|x)-ratelimit-.*|x-codex-.*|x-reasoning-included|openai-model)$`)
)

// Config says where a launch's requests go, and how much they may use. It holds secrets.
type Config struct {
	API     string      // a protocol, as package company names it
	URL     string      // at which the provider generates answers
	Header  http.Header // added to each request
	Secrets []string    // removed from each answer
	Models  []string    // that may be asked; a request for an unlisted one goes to the first
	Room    budget.Headroom
}

// Deps is what a Proxy works with. Its functions are called from several goroutines.
type Deps struct {
	Transport http.RoundTripper
	// Store keeps the usage for the case that the process is killed. While it fails, no request is sent.
	Store func(budget.Count) error
	// Refused is told of each POST that the proxy does not send on.
	Refused func(path, why string)
	// Changed is told what the proxy has removed from a request, or replaced in it.
	Changed func(how string)
	// Record, which may be nil, gets the launch's steps in order. It must not wait.
	Record func(Step)
	// Turn is nil for a launch. It needs Record.
	Turn Turn
}

// A Proxy serves one launch. It is safe for concurrent use. Close ends its goroutines.
type Proxy struct {
	account
	cfg   Config
	deps  Deps
	hide  func(string) string
	slots chan struct{}
	steps recorder

	pinned atomic.Pointer[string] // see pinModel

	life   context.Context // of the requests to the provider, which outlive those of the command
	cutOff context.CancelCauseFunc
}

// New returns a proxy whose requests are cut off when ctx ends.
func New(ctx context.Context, cfg Config, deps Deps) *Proxy {
	p := &Proxy{
		account: account{
			room: cfg.Room, metered: deps.Turn != nil, store: deps.Store, settled: budget.Tally{Price: cfg.Room.Price},
			open: map[*request]struct{}{}, changed: make(chan struct{}),
		},
		cfg: cfg, deps: deps, hide: secret.Hide(cfg.Secrets...), slots: make(chan struct{}, maxRequests),
		steps: recorder{record: deps.Record, answersOnly: deps.Turn != nil},
	}
	if !cfg.Room.Divided {
		p.part = budget.Whole
	}
	p.life, p.cutOff = context.WithCancelCause(ctx)

	return p
}

// Close seals the proxy, and waits for the answers that are under way. It cuts them off after grace. Then Count is final.
func (p *Proxy) Close(grace time.Duration) {
	p.Seal()
	defer time.AfterFunc(grace, func() { p.cutOff(fmt.Errorf("the agent had ended %s earlier", grace)) }).Stop()
	p.awaitSettled()
}

// refusedError is the reason for a request that is not sent on.
type refusedError struct {
	error
	status int
}

func (e refusedError) Unwrap() error { return e.error }

// ServeHTTP implements http.Handler. It returns when the command hangs up, without waiting for the provider.
func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	(&httputil.ReverseProxy{
		Rewrite:   func(*httputil.ProxyRequest) {}, // RoundTrip makes a request of its own
		Transport: p, FlushInterval: -1, ErrorHandler: p.fail,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}).ServeHTTP(w, r)
}

// fail answers with an error that the clients of all protocols can read.
func (p *Proxy) fail(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusBadGateway
	why := p.hide(err.Error())
	if refused, is := errors.AsType[refusedError](err); is {
		status = refused.status
		w.Header().Set("X-Should-Retry", "false")
		if r.Method == http.MethodPost { // agents probe other paths at every start
			p.deps.Refused(r.URL.EscapedPath(), why)
		}
	}

	failure := map[string]any{"type": "proxy_error", "message": "tenure: " + why}
	if errors.Is(err, errThread) {
		failure["type"] = "invalid_request_error"
		failure["details"] = map[string]string{"error_code": "thread_unsupported_request"}
	}

	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"type": "error", "error": failure})
}

// A reply is the start of an answer, or why there is none.
type reply struct {
	response *http.Response
	err      error
}

// RoundTrip implements http.RoundTripper for the command's requests.
func (p *Proxy) RoundTrip(r *http.Request) (*http.Response, error) {
	to, found := routes[r.URL.EscapedPath()]
	q := &request{route: to, began: time.Now()}
	if !found || r.Method != http.MethodPost {
		return nil, refusedError{fmt.Errorf("only POSTs that generate, compact or count tokens in the protocol %s pass; for anything else, such as embeddings, the agent needs an address and a key of its own", p.cfg.API), http.StatusForbidden}
	}
	if p.address(to.api) == "" {
		err := refusedError{fmt.Errorf("the provider has the protocol %s, and this request %s; change the agent's client, or the role's model_provider", p.cfg.API, to.api), http.StatusForbidden}
		p.recordFailure(q, charge{}, err)

		return nil, err
	}

	select {
	case p.slots <- struct{}{}:
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	}

	recorded, err := p.accept(r, q)
	if err != nil {
		p.recordFailure(q, charge{}, err)
	}
	if err != nil || recorded != nil {
		<-p.slots
		return recorded, err
	}

	replies := make(chan reply, 1)
	go p.exchange(r, q, replies)
	select {
	case got := <-replies:
		return got.response, got.err
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	}
}

// accept reads a request into q, and returns its recorded answer. If there is none, it records the results that the request
// brings, and opens it in the account.
func (p *Proxy) accept(r *http.Request, q *request) (recorded *http.Response, err error) {
	var body []byte
	if r.Body != nil {
		body, err = io.ReadAll(io.LimitReader(r.Body, maxBody+1))
	}
	switch {
	case err != nil:
		return nil, err
	case len(body) > maxBody:
		return nil, refusedError{fmt.Errorf("a request may have %d bytes at most", maxBody), http.StatusRequestEntityTooLarge}
	}

	if recorded := p.replay(q, body); recorded != nil {
		return recorded, nil
	}

	var h *history
	if p.steps.record != nil && !q.free && p.deps.Turn == nil {
		h = newHistory()
	}

	read, err := readRequest(q.route, p.models(), body, h, p.deps.Turn != nil)
	if err != nil {
		return nil, refusedError{err, http.StatusBadRequest}
	}

	read.began, read.question = q.began, q.question
	*q = read
	p.steps.results(h)

	p.pinModel(read)
	for _, how := range q.notes {
		p.deps.Changed(how)
	}

	switch err := p.admit(r.Context(), q); {
	case errors.Is(err, errExhausted):
		return nil, refusedError{err, http.StatusPaymentRequired}
	case errors.Is(err, errSealed):
		return nil, refusedError{err, http.StatusBadGateway}
	case err != nil:
		return nil, err
	}

	return nil, p.admitToTurn(r.Context(), q)
}

// exchange sends an open request, passes the answer on while the command listens, and settles the request. It sends
// one reply, and frees the request's slot.
//
//nolint:contextcheck // it must outlive the command's request
func (p *Proxy) exchange(r *http.Request, q *request, replies chan<- reply) {
	defer func() { <-p.slots }()
	ctx, cancel := context.WithTimeout(p.life, answerFor)
	defer cancel()
	defer context.AfterFunc(r.Context(), func() { retry.Sleep(ctx, abandonedFor); cancel() })()

	var connected atomic.Bool
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connected.Store(true) }}
	response, err := p.send(httptrace.WithClientTrace(ctx, trace), r, q)
	if err != nil {
		var c charge
		if connected.Load() {
			c = q.unanswered()
		}

		err = fmt.Errorf("the provider does not answer: %w", err)
		p.recordFailure(q, c, err)
		p.settle(q, c)
		replies <- reply{err: err}

		return
	}
	defer response.Body.Close()

	body, pipe := io.Pipe()
	hangUp := func() { _ = body.Close() }
	defer context.AfterFunc(r.Context(), hangUp)()
	defer context.AfterFunc(ctx, hangUp)()
	replies <- reply{response: &http.Response{StatusCode: response.StatusCode, Header: p.passing(response.Header, answerHeaders), Body: body, ContentLength: -1}}

	lines := &lineWriter{to: pipe, hide: func(lines string) string { return p.shown(q, lines) }}
	script := p.transcribe(q, response.StatusCode)
	from := &lateTee{from: script.tee(response.Body), to: lines}
	read := readAnswer(q.api, from, script)
	script.end(read) // before it is settled, so that Close waits for it

	from.pass()
	if read.broken == nil { // else the rest may end with half a secret
		lines.flush()
	}
	if errors.Is(read.broken, answer.ErrTooLong) { // the command can ask for answers that are too long to count
		p.Seal()
	}

	p.settle(q, q.answered(response.StatusCode, read))
	_ = pipe.CloseWithError(read.broken)
}

// send follows no redirect. Of the command's URL, it takes only Anthropic's switch for beta features.
func (p *Proxy) send(ctx context.Context, r *http.Request, q *request) (*http.Response, error) {
	_, query, _ := strings.Cut(p.cfg.URL, "?")
	out, err := http.NewRequestWithContext(ctx, http.MethodPost, p.address(q.api)+q.suffix, bytes.NewReader(q.body))
	if err != nil {
		return nil, err
	}

	out.URL.RawQuery = query
	if r.URL.Query().Get("beta") == "true" {
		out.URL.RawQuery = strings.TrimPrefix(query+"&beta=true", "&")
	}
	out.Header = p.passing(r.Header, requestHeaders)
	out.Header.Set("Content-Type", "application/json")
	maps.Copy(out.Header, p.cfg.Header)

	return p.deps.Transport.RoundTrip(out)
}

// shown returns whole lines of an answer as the command gets them. A client that has not asked for the usage would fail on a
// chunk without choices.
func (p *Proxy) shown(q *request, lines string) string {
	if !q.unasked || !noChoices.MatchString(lines) {
		return p.hide(lines)
	}

	var kept strings.Builder
	for line := range strings.Lines(lines) {
		var chunk struct{ Choices, Usage, Error json.RawMessage }
		_ = json.Unmarshal([]byte(strings.TrimPrefix(line, "data:")), &chunk) // other lines pass
		if string(chunk.Choices) != "[]" || chunk.Usage == nil || chunk.Error != nil {
			kept.WriteString(line)
		}
	}

	return p.hide(kept.String())
}

var noChoices = lazy.Regexp(`"choices": ?\[\]`)

// passing returns the headers with those names, without secrets.
func (p *Proxy) passing(all http.Header, names *lazy.Pattern) http.Header {
	kept := http.Header{}
	for name, values := range all {
		if names.MatchString(name) {
			kept.Set(name, p.hide(strings.Join(values, ",")))
		}
	}
	return kept
}

// A lateTee passes on what was read only when its reader asks for more. So the proxy knows of a call before the command
// does, and can expect its result.
type lateTee struct {
	from io.Reader
	to   *lineWriter
	held []byte
}

func (t *lateTee) Read(p []byte) (int, error) {
	t.pass()
	n, err := t.from.Read(p)
	t.held = append(t.held, p[:n]...)

	return n, err
}

func (t *lateTee) pass() {
	_, _ = t.to.Write(t.held)
	t.held = t.held[:0]
}

// A lineWriter passes on whole lines without their secrets. It never fails, since an answer must be counted also if
// nobody listens. readAnswer bounds the length of a line.
type lineWriter struct {
	to   io.Writer
	hide func(string) string
	held []byte
}

func (w *lineWriter) Write(p []byte) (int, error) {
	end := bytes.LastIndexByte(p, '\n') + 1
	if end > 0 {
		w.held = append(w.held, p[:end]...)
		w.flush()
	}
	w.held = append(w.held, p[end:]...)
	return len(p), nil
}

func (w *lineWriter) flush() {
	_, _ = io.WriteString(w.to, w.hide(string(w.held)))
	w.held = w.held[:0]
}
