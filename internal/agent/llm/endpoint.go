// Package llm asks the endpoints of models. Embeddings says what texts mean, as vectors. Chat has a language model
// answer and call tools, over OpenAI's chat completions, which most servers speak, OpenAI's Responses, or Anthropic's
// Messages.
//
// The makers' SDKs would add tens of megabytes to the program and minutes to its build, so a separate module only
// checks this client against them. ChatMessage is the conversation in every protocol, because jobs store it, and a
// second type would have to be kept beside it. A stream is assembled into the body of a plain response, so one
// decoder checks both. Providers sign a model's reasoning, so it is sent back only to the protocol, address and model
// that wrote it. Responses are not stored at the provider, where no fallback could continue them and customers' data
// would stay.
//
// What a server lacks is learned from its refusals. A table of what each model supports would be outdated within
// months, and says nothing of proxies. No workaround turns reasoning off, since that would silently make the model
// weaker.
package llm

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

// Endpoint is a URL that answers questions about one model. It is safe for concurrent use.
type Endpoint struct {
	URL    string
	Model  string
	Key    func() string // the key that is valid now; nil: the endpoint asks for none
	Client http.Client   // without a Transport, it uses DefaultTransport

	Header    http.Header // added to each request
	KeyHeader string      // the header that carries the key; "" is the protocol's usual one

	api API // of the request at hand
}

// where is the URL for errors, which many can read: a query may have a key.
func (e *Endpoint) where() string {
	where, _, _ := strings.Cut(e.URL, "?")
	return where
}

// LaterError says that the endpoint answers nothing now, whatever it is asked.
type LaterError struct {
	After   time.Duration // how long it asks to wait; 0 when it does not say
	Refused bool          // the URL, the key or the model is wrong: waiting does not help
	Err     error
	Limited bool // a rate or usage limit is reached, or the endpoint named a time to come back

	rejected bool    // the endpoint answered with an error, before the model began
	failure  failure // that error
}

func (e *LaterError) Error() string { return e.Err.Error() }

func (e *LaterError) Unwrap() error { return e.Err }

// later returns a *LaterError whose text may be logged, so args must quote neither the request nor the model.
func later(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	return &LaterError{Err: logsafe.Summarize(err, err.Error())}
}

// An exchange says how a response is awaited and read.
type exchange struct {
	patience time.Duration // for all of it
	most     int           // bytes of an answer
	stream   assembler     // nil: no stream is asked for
	stall    time.Duration // the longest silence, if one is
}

// ask posts a question and returns the body of the answer. Errors: *LaterError; the cause when ctx ends; any other
// error is about this question.
func (e *Endpoint) ask(ctx context.Context, question []byte, x exchange) ([]byte, error) {
	asking, cancel := context.WithTimeout(ctx, x.patience)
	defer cancel()
	var silence *stallTimer
	if x.stream != nil {
		silence = startStallTimer(x.stall, cancel)
		defer silence.stop()
	}
	body, err := e.post(asking, question, x, silence)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil && silence.expired():
		return nil, later("%s has sent nothing for %v", e.where(), x.stall)
	}
	return body, err
}

func (e *Endpoint) post(ctx context.Context, question []byte, x exchange, silence *stallTimer) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.URL, bytes.NewReader(question))
	if err != nil {
		return nil, err
	}
	request.Header = e.header(ctx)
	asked := time.Now()
	response, err := e.client().Do(request)
	if failed := (*url.Error)(nil); errors.As(err, &failed) {
		err = failed.Err // it names the whole URL
	}
	if err != nil && !unreached(err) { // some servers and proxies hang up on a large request
		err = classed{err, ErrUnexplained}
	}
	if err != nil {
		return nil, later("ask %s: %w", e.where(), err)
	}
	defer response.Body.Close()
	var from io.Reader = response.Body
	if x.stream != nil && response.StatusCode == http.StatusOK {
		paced := pace(ctx, from, asked)
		defer paced.end()
		buffered := bufio.NewReaderSize(silence.watch(paced), streamBuffer)
		from = buffered
		if answer.IsStream(buffered) {
			return e.readStream(buffered, x, silence, paced.rests)
		}
	}
	body, err := io.ReadAll(io.LimitReader(from, int64(x.most)+1))
	switch {
	case err != nil:
		return nil, later("read the answer of %s: %w", e.where(), err)
	case len(body) > x.most:
		return nil, later("%s answers with more than %d bytes", e.where(), x.most)
	case response.StatusCode != http.StatusOK:
		f := failureIn(body)
		f.Code = response.StatusCode
		return nil, e.refused(f, retryAfter(response.Header))
	}
	return body, nil
}

// header returns the headers of a request.
func (e *Endpoint) header(ctx context.Context) http.Header {
	h, keyHeader := http.Header{"Content-Type": {"application/json"}}, "Authorization"
	if parent := tracing.TraceParent(ctx); parent != "" {
		h.Set(tracing.Header, parent)
	}
	if e.api == Anthropic {
		h.Set("Anthropic-Version", anthropicVersion)
		keyHeader = "X-Api-Key"
	}
	if key := e.key(); key != "" {
		if keyHeader = cmp.Or(e.KeyHeader, keyHeader); strings.EqualFold(keyHeader, "Authorization") {
			key = "Bearer " + key
		}
		h.Set(keyHeader, key)
	}
	for name, values := range e.Header {
		h[http.CanonicalHeaderKey(name)] = values
	}
	return h
}

func (e *Endpoint) key() string {
	if e.Key == nil {
		return ""
	}
	return e.Key()
}

// client returns Client with our defaults.
func (e *Endpoint) client() *http.Client {
	c := e.Client
	if c.Transport == nil {
		c.Transport = DefaultTransport()
	}
	if c.CheckRedirect == nil && (e.api != "" || e.KeyHeader != "" || len(e.Header) > 0) {
		c.CheckRedirect = sameOrigin
	}
	return &c
}
