// Package runnertest has what the tests of runners share with those of the code that calls them.
package runnertest

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// Calls is a runner.Calls of a first attempt that keeps its seat and never suspends. A test embeds it, and overrides
// what it needs.
type Calls struct{}

// Call answers "noted".
func (Calls) Call(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
	return json.RawMessage(`"noted"`), nil
}

// Fence implements runner.Calls.
func (Calls) Fence() error { return nil }

// Suspended implements runner.Calls.
func (Calls) Suspended() bool { return false }

// FenceOfTenure implements runner.Calls.
func (Calls) FenceOfTenure() error { return nil }

// AwaitsJob implements runner.Calls.
func (Calls) AwaitsJob() bool { return false }

// Acted implements runner.Calls.
func (Calls) Acted() {}

// ListedTools implements runner.Calls.
func (Calls) ListedTools() {}

// ExpectModel implements runner.Calls.
func (Calls) ExpectModel() {}

// WithFiles returns req with a reader that finds data in each of its files.
func WithFiles(req runner.Request, data []byte) runner.Request {
	req.FileReader = func(context.Context, string, events.Attachment) ([]byte, error) { return data, nil }
	return req
}

// IsLimit reports whether a run ended at a provider's limit.
func IsLimit(err error) bool { return errors.As(err, new(*runner.RateLimitError)) }

// Protected is an environment variable. While it is set, and in keepers that were started meanwhile, processes are as
// hard to end as those of another user.
const Protected = "TURN_TEST_PROTECTED"

// KeepIfAsked is subprocess.KeepIfAsked for a test binary that uses Protected.
func KeepIfAsked() {
	subprocess.NotPermitted = func() bool { return os.Getenv(Protected) != "" }
	if subprocess.NotPermitted() { // a keeper
		subprocess.KillLimit = 100 * time.Millisecond
	}
	subprocess.KeepIfAsked()
}

// Request returns a second attempt at one mail.
func Request() runner.Request {
	return runner.Request{
		Seat: "writer", AgentID: "0f0e", Epoch: 7, WorkKey: "k", Attempt: 2,
		Events: []runner.TriggerEvent{{
			ID: "e1", Type: "task_assigned", Time: time.Date(2030, 1, 2, 3, 4, 5, 6, time.UTC),
			Data: json.RawMessage(`{"text":"hello"}`), Conversation: "c1",
		}},
	}
}

// Endpoint is an HTTP transport that stands in for a provider.
type Endpoint func(*http.Request) (*http.Response, error)

// RoundTrip implements http.RoundTripper.
func (f Endpoint) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// Response returns an answer of an Endpoint. header has pairs of a name and a value.
func Response(status int, body string, header ...string) *http.Response {
	r := &http.Response{StatusCode: status, Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body))}
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return r
}
