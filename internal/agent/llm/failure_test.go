package llm_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// canned is an endpoint with one response.
type canned struct {
	status int
	body   string
	header http.Header
}

func (c canned) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: c.status, Header: c.header, Body: io.NopCloser(strings.NewReader(c.body))}, nil
}

func (c canned) answer(t *testing.T) (llm.ChatMessage, error) {
	chat := llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: c}}}
	return chat.Answer(t.Context(), nil, nil)
}

func TestRetryAfter(t *testing.T) {
	t.Parallel()
	for want, header := range map[time.Duration]http.Header{
		20 * time.Second:        {"Retry-After": {"20"}},
		1500 * time.Millisecond: {"Retry-After": {"1.5"}},
		250 * time.Millisecond:  {"Retry-After": {"1"}, "Retry-After-Ms": {"250"}},
		time.Minute:             {"Retry-After": {"Mon, 02 Mar 2026 10:01:00 GMT"}, "Date": {"Mon, 02 Mar 2026 10:00:00 GMT"}},
		32 * 24 * time.Hour:     {"Retry-After": {"1e300"}},
		0:                       {"Retry-After": {"NaN"}},
	} {
		_, err := canned{429, "", header}.answer(t)
		if later := (*llm.LaterError)(nil); !errors.As(err, &later) || later.After != want || !later.Limited {
			t.Errorf("%v: got %#v, want a limit of %v", header, err, want)
		}
	}
}

func TestContextLength(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status int
		body   string
		want   bool
	}{
		{400, `{"error":{"code":"context_length_exceeded"}}`, true},
		{400, `{"error":{"message":"prompt is too long: 210000 tokens > 200000 maximum"}}`, true},
		{400, `[{"error":{"message":"The input token count (9) exceeds the maximum"}}]`, true},
		{500, `{"error":{"type":"exceed_context_size_error"}}`, true},
		{413, `<html>`, true},
		{429, `{"error":{"message":"Request too large for m on tokens per min"}}`, true},
		{429, `{"error":{"message":"Too many tokens, please wait"}}`, false},
		{400, `{"error":{"message":"Invalid 'tools': array too long"}}`, false},
	} {
		if _, err := (canned{c.status, c.body, nil}).answer(t); errors.Is(err, llm.ErrContextLength) != c.want {
			t.Errorf("%d %s: got %v, want an overflow: %t", c.status, c.body, err, c.want)
		}
	}
}

// TestUsage: figures come with cut answers too, bad ones are unknown, and a rejected request is free.
func TestUsage(t *testing.T) {
	t.Parallel()
	const hello = `{"choices":[{"message":{"content":"Hello."}}],"usage":`
	for body, want := range map[string]*llm.TokenUsage{
		hello + `{"prompt_tokens":9,"completion_tokens":2,"prompt_tokens_details":{"cached_tokens":4}}}`: {Reported: true, Input: 9, Cached: 4, Output: 2},
		`{"choices":[{"finish_reason":"length"}],"usage":{"prompt_tokens":9,"completion_tokens":2}}`:     {Reported: true, Input: 9, Output: 2},

		hello + `null}`:                                         {},
		hello + `{"prompt_tokens":9}}`:                          {},
		hello + `{"prompt_tokens":0,"completion_tokens":0}}`:    {},
		hello + `{"prompt_tokens":1e40,"completion_tokens":2}}`: {},
		`{"error":{"code":429}}`:                                nil,
	} {
		m, err := canned{200, body, nil}.answer(t)
		if !reflect.DeepEqual(m.Usage, want) || strings.HasPrefix(body, hello) != (err == nil) {
			t.Errorf("%s: got %+v, %v; want %+v", body, m.Usage, err, want)
		}
	}
}

// TestCausesOfRefusals: a fault of the key or the account is known whatever its status, and is never put down to length.
func TestCausesOfRefusals(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		status     int
		body, want string
	}{
		{400, `{"error":{"message":"anthropic-workspace-id is required when authenticating with this key"}}`, "later refused, key, header"},
		{400, `{"error":{"message":"This API key is not scoped to a workspace"}}`, "later refused, key, header"},
		{400, `[{"error":{"code":400,"message":"Ungültig.","details":[{"reason":"API_KEY_INVALID"}]}}]`, "later refused, key"},
		{400, `[{"error":{"code":400,"message":"Please pass a valid API key"}}]`, "later refused, key"},
		{400, `{"code":"invalid-argument","error":"Incorrect API key provided: xa***"}`, "later refused, key"},
		{400, `{"error":{"message":"Authentication Error, Invalid proxy server token passed"}}`, "later refused, key"},
		{400, `{"error":{"message":"litellm.AuthenticationError: the upstream key is wrong"}}`, "later refused, key"},
		{400, `{"error":{"message":"Invalid API Key"}}`, "later refused, key"},
		{400, `{"error":{"type":"auth_error","code":"400"}}`, "later refused, key"},
		{400, `{"error":{"type":"expired_key","code":"400"}}`, "later refused, key"},
		{401, ``, "later refused, key"},
		{400, `{"error":{"type":"budget_exceeded","code":"400"}}`, "later limited credit"},
		{429, `{"error":{"type":"rate_limit_error","details":{"error_code":"enforced_spend_limit_reached"}}}`, "later limited credit"},
		{429, ``, "later limited"},
		{529, ``, "later"},
		{503, `{"error":{"type":"overloaded_error"}}`, "later"},
		{413, ``, "overflow bad"},
		{400, `{"error":{"code":"content_filter"}}`, "declined bad"},
		{200, events(`{"choices":[{"delta":{"content":"The"}}]}`), "later"},

		{400, `{"error":{"message":"Bad value: Please pass a valid API key"}}`, "bad, unexplained"},
		{400, `{"error":{"message":"Bad value: anthropic-workspace-id is required"}}`, "bad, unexplained"},
		{500, `{"error":{"type":"auth_error"}}`, "later, unexplained"},
		{422, ``, "bad, unexplained"},
		{500, ``, "later, unexplained"},
		{403, `<html>`, "later refused, unexplained"},
		{200, events(`{"choices":[{"delta":{"role":"assistant"}}]}`), "later, unexplained"},
	} {
		chat := transport(func(*http.Request) (int, io.Reader) { return c.status, strings.NewReader(c.body) }).chat(llm.ChatCompletions)
		_, err := chat.Answer(t.Context(), nil, nil)
		got := class(err)
		if errors.Is(err, llm.ErrKeyRefused) {
			got += ", key"
		}
		if strings.Contains(err.Error(), "headers: {anthropic-workspace-id") {
			got += ", header"
		}
		if errors.Is(err, llm.ErrUnexplained) {
			got += ", unexplained"
		}
		if got != c.want {
			t.Errorf("%d %s: got %q: %v; want %q", c.status, c.body, got, err, c.want)
		}
	}
}

// hangsUp is an endpoint whose connection fails.
type hangsUp struct{ err error }

func (h hangsUp) RoundTrip(*http.Request) (*http.Response, error) { return nil, h.err }

func TestOnlyAServerThatWasReachedMayHaveRefusedOrBilled(t *testing.T) {
	t.Parallel()
	for op, want := range map[string]bool{"dial": false, "write": true} {
		chat := llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: hangsUp{&net.OpError{Op: op, Err: io.EOF}}}}}
		if m, err := chat.Answer(t.Context(), nil, nil); errors.Is(err, llm.ErrUnexplained) != want || (m.Usage != nil) != want {
			t.Errorf("got %v, and the usage %v", err, m.Usage)
		}
	}
}
