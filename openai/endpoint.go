// Package openai asks endpoints that speak OpenAI's protocol, as most servers of models do. Embeddings
// says what texts mean, as vectors; Chat has a language model answer, and call tools.
package openai

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/tracing"
)

// Endpoint is a URL that answers questions about one model. It is safe for concurrent use.
type Endpoint struct {
	URL    string
	Model  string
	Key    func() string // the key that is valid now; nil: the endpoint asks for none
	Client http.Client   // without a Transport, it uses DefaultTransport

	Header    http.Header // added to each request
	KeyHeader string      // the header that carries the key; "" is the protocol's usual one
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

	rejected bool // the endpoint answered with an error
}

func (e *LaterError) Error() string { return e.Err.Error() }

func (e *LaterError) Unwrap() error { return e.Err }

func later(format string, args ...any) error { return &LaterError{Err: fmt.Errorf(format, args...)} }

// ask posts a question and returns the body of the answer, which has at most that many bytes. Errors:
// *LaterError; the cause when ctx ends; any other error is about this question.
func (e *Endpoint) ask(ctx context.Context, patience time.Duration, question any, most int) ([]byte, error) {
	asking, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	body, err := e.post(asking, question, most)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return body, err
}

func (e *Endpoint) post(ctx context.Context, question any, most int) ([]byte, error) {
	asked, err := json.Marshal(question)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, e.URL, bytes.NewReader(asked))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if parent := tracing.TraceParent(ctx); parent != "" {
		request.Header.Set(tracing.Header, parent)
	}
	if e.Key != nil {
		request.Header.Set("Authorization", "Bearer "+e.Key())
	}
	response, err := e.Client.Do(request)
	if failed := (*url.Error)(nil); errors.As(err, &failed) {
		err = failed.Err // it names the whole URL
	}
	if err != nil {
		return nil, later("ask %s: %w", e.where(), err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, int64(most)+1))
	switch {
	case err != nil:
		return nil, later("read the answer of %s: %w", e.where(), err)
	case len(body) > most:
		return nil, later("%s answers with more than %d bytes", e.where(), most)
	case response.StatusCode != http.StatusOK:
		f := failureIn(body)
		f.Code = response.StatusCode
		return nil, e.refused(f, retryAfter(response.Header))
	}
	return body, nil
}
