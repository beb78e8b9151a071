package llm_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

// transport is an endpoint that returns a status and a body.
type transport func(*http.Request) (int, io.Reader)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := f(r)
	return &http.Response{StatusCode: status, Body: io.NopCloser(body)}, nil
}

func (f transport) chat(api llm.API) *llm.Chat {
	return &llm.Chat{API: api, Endpoint: llm.Endpoint{URL: "http://m.example/v1", Model: "m", Client: http.Client{Transport: f}}}
}

func replying(api llm.API, body string) *llm.Chat {
	return transport(func(*http.Request) (int, io.Reader) { return http.StatusOK, strings.NewReader(body) }).chat(api)
}

func events(data ...string) string { return "data: " + strings.Join(data, "\n\ndata: ") + "\n\n" }

// recorded returns a good stream with reasoning, text and calls.
func recorded(t testing.TB, api llm.API) string {
	s := modeltest.New(api, thinksAndCalls)
	chat, stream := s.Chat("m"), &bytes.Buffer{}
	chat.Client.Transport = transport(func(r *http.Request) (int, io.Reader) {
		response, _ := s.RoundTrip(r)
		return response.StatusCode, io.TeeReader(response.Body, stream)
	})
	if _, err := chat.Answer(t.Context(), opening(), shopTools); err != nil {
		t.Fatal(err)
	}
	return stream.String()
}

func sameAnswer(a, b llm.ChatMessage) bool {
	return a.Content == b.Content && cmp.Equal(a.Calls, b.Calls)
}

// TestStreamCutAnywhere: however a stream ends early, its answer is whole or an outage.
func TestStreamCutAnywhere(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		stream := recorded(t, api)
		whole, err := replying(api, stream).Answer(t.Context(), nil, nil)
		if err != nil || len(whole.Calls) != 2 {
			t.Fatalf("got %+v, %v", whole, err)
		}
		for n := range len(stream) {
			if n%23 != 0 && stream[n] != '\n' {
				continue
			}
			for _, end := range []string{"", "\n\ndata: [DONE]\n\n"} {
				if m, err := replying(api, stream[:n]+end).Answer(t.Context(), nil, nil); class(err) != "later" && (err != nil || !sameAnswer(m, whole)) {
					t.Fatalf("after %d bytes and %q: got %+v, %v", n, end, m, err)
				}
			}
		}
	})
}

func TestStreamFraming(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		stream := recorded(t, api)
		whole, _ := replying(api, stream).Answer(t.Context(), nil, nil)
		for name, other := range map[string]string{
			"CRLF":            strings.ReplaceAll(stream, "\n", "\r\n"),
			"no space":        strings.ReplaceAll(stream, "data: ", "data:"),
			"comments":        "\n: waiting\n\n" + strings.ReplaceAll(stream, "\n\n", "\nid: 7\n\n: still there\n\ndata:\n\n"),
			"several lines":   strings.ReplaceAll(stream, "data: {", "data: {\ndata: "),
			"long lines":      strings.ReplaceAll(stream, "data: {", `data: {"padding":"`+strings.Repeat("x", 5000)+`",`),
			"byte order mark": "\ufeff" + stream,
			"no last line":    strings.TrimSpace(stream),
		} {
			slowly := transport(func(*http.Request) (int, io.Reader) {
				return http.StatusOK, iotest.OneByteReader(strings.NewReader(other))
			})
			if m, err := slowly.chat(api).Answer(t.Context(), nil, nil); err != nil || !sameAnswer(m, whole) || *m.Usage != modeltest.Usage {
				t.Errorf("%s: got %+v, %v", name, m, err)
			}
		}
	})
}

// TestCompletionStreamDialects has the chunks of servers that differ from OpenAI's. The cases are model-written.
func TestCompletionStreamDialects(t *testing.T) {
	t.Parallel()
	call := func(fields string) string { return `{"tool_calls":[{` + fields + `}]}` }
	const two = `{"content":"","role":"assistant","tool_calls":[{"function":{"arguments":"{\"n\":1}","name":"a"},"id":"x","type":"function"},` +
		`{"function":{"arguments":"{}","name":"b"},"id":"y","type":"function"}]}`
	const a, b = `"id":"x","function":{"name":"a","arguments":"{\"n\""}`, `"id":"y","function":{"name":"b","arguments":"{}"}`
	const rest = `"function":{"arguments":":1}"}`
	for name, c := range map[string]struct {
		deltas []string
		want   string // as it goes back
	}{
		"no index":               {[]string{call(a), call(rest), call(b)}, two},
		"always index 0":         {[]string{call(`"index":0,` + a), call(`"index":0,` + rest), call(`"index":0,` + b)}, two},
		"interleaved":            {[]string{call(`"index":1,` + a), call(`"index":2,` + b), call(`"index":1,` + rest)}, two},
		"name and id repeat":     {[]string{call(a), call(`"id":"x","function":{"name":"a","arguments":":1}"}`), call(b)}, two},
		"a new id each chunk":    {[]string{call(`"index":0,` + a), call(`"index":0,"id":"z",` + rest), call(`"index":1,` + b)}, two},
		"arguments as an object": {[]string{call(`"id":"x","function":{"name":"a","arguments":{"n":1}}`), call(b)}, two},
		"a signature after its call": {
			[]string{call(b), call(`"extra_content":{"google":{"thought_signature":"s"}}`)},
			`{"content":"","role":"assistant","tool_calls":[{"extra_content":{"google":{"thought_signature":"s"}},"function":{"arguments":"{}","name":"b"},"id":"y","type":"function"}]}`,
		},
		"details of reasoning": {
			[]string{
				`{"reasoning":"H","reasoning_details":[{"type":"reasoning.text","text":"H","format":"f","index":0}]}`,
				`{"reasoning":"m.","reasoning_details":[{"type":"reasoning.text","text":"m.","signature":"s","format":"f","index":0}]}`,
				`{"content":"Hi.","reasoning":null,"reasoning_details":[{"type":"reasoning.encrypted","data":"d"}]}`,
			},
			`{"content":"Hi.","reasoning":"Hm.","reasoning_details":[{"format":"f","index":0,"signature":"s","text":"Hm.","type":"reasoning.text"},{"data":"d","type":"reasoning.encrypted"}],"role":"assistant"}`,
		},
		"parts, then strings": {
			[]string{`{"content":""}`, `{"content":[{"type":"thinking","thinking":"H"}]}`, `{"content":[{"type":"thinking","thinking":"m."}]}`, `{"content":"Hi"}`, `{"content":"."}`},
			`{"content":[{"thinking":"Hm.","type":"thinking"},{"text":"Hi.","type":"text"}],"role":"assistant"}`,
		},
		"our own key": {[]string{`{"content":"Hi.","tenure":{"images":[{"media_type":"image/png"}]}}`}, `{"content":"Hi.","role":"assistant"}`},
	} {
		var stream string
		for _, delta := range c.deltas {
			stream += events(`{"choices":[{"delta":` + delta + `}]}`)
		}
		var read struct{ Messages []json.RawMessage }
		chat := transport(func(r *http.Request) (int, io.Reader) {
			json.NewDecoder(r.Body).Decode(&read)
			return http.StatusOK, strings.NewReader(stream + events(`{"choices":[{"finish_reason":"stop"}]}`))
		}).chat(llm.ChatCompletions)
		m, err := chat.Answer(t.Context(), nil, nil)
		if err == nil {
			_, err = chat.Answer(t.Context(), stored(t, []llm.ChatMessage{m}), nil)
		}
		if err != nil || string(read.Messages[0]) != c.want {
			t.Errorf("%s: got %s, %v\nwant %s", name, read.Messages, err, c.want)
		}
	}
}

func TestEndsOfAnswers(t *testing.T) {
	t.Parallel()
	const (
		half     = `{"choices":[{"delta":{"content":"The refund is"}}]}`
		block    = `{"type":"content_block_start","index":0,"content_block":{"type":"text","text":"The refund is"}}`
		message  = `{"type":"message","content":[{"type":"output_text","text":"Yes."}]}`
		remark   = `{"type":"message","phase":"commentary","content":[{"type":"output_text","text":"Let me see."}]}`
		complete = `{"type":"response.completed","response":{}}`
	)
	failed := func(code, text string) string {
		return events(`{"type":"response.failed","response":{"error":{"code":"` + code + `","message":"` + text + `"}}}`)
	}
	for _, c := range []struct {
		api        llm.API
		body, want string // the class of the error, or else the text
	}{
		{llm.ChatCompletions, events(half, `{"error":{"code":429,"message":"slow down"}}`), "later limited"},
		{llm.ChatCompletions, events(half, `{"choices":[{"finish_reason":"error","error":{"code":402}}]}`), "later limited credit"},
		{llm.ChatCompletions, events(half, `{"choices":[{"finish_reason":"length"}]}`, `{"choices":[{"finish_reason":"stop"}]}`), "other"},
		{llm.ChatCompletions, events(half, `{"choices":[{"delta":{"content":" not`, `{"choices":[{"finish_reason":"stop"}]}`), "later"},
		{llm.ChatCompletions, `error: {"code":400,"type":"exceed_context_size_error"}` + "\n\n", "overflow bad"},
		{llm.ChatCompletions, `{"error":{"code":400,"message":"Provider returned error","metadata":{"raw":"prompt is too long"}}}`, "overflow bad"},
		{llm.ChatCompletions, "\n \n" + `{"choices":[{"message":{"content":"Yes."}}]}`, "Yes."},
		{llm.ChatCompletions, "<html>", "later"},
		{llm.ChatCompletions, "", "later"},
		{llm.Responses, failed("context_length_exceeded", ""), "overflow bad"},
		{llm.Responses, failed("rate_limit_exceeded", "Please try again in 1m1.5s."), "later limited 1m1.5s"},
		{llm.Responses, failed("invalid_prompt", ""), "declined bad"},
		{llm.Responses, events(`{"type":"error","code":"insufficient_quota","message":"Pay."}`), "later limited credit"},
		{llm.Responses, events(`{"type":"response.output_item.done","item":`+message+`}`, complete), "Yes."},
		{llm.Responses, events(`{"type":"response.output_text.delta","delta":"The"}`, complete), "later"},
		{llm.Responses, `{"status":"completed","output":[` + remark + `,` + message + `]}`, "Yes."},
		{llm.Responses, `{"status":"in_progress","output":[` + message + `]}`, "later aborted"},
		{llm.Responses, `{"status":"incomplete","incomplete_details":{"reason":"content_filter"},"output":[` + message + `]}`, "declined"},
		{llm.Anthropic, events(block, `{"type":"error","error":{"type":"rate_limit_error"}}`), "later limited"},
		{llm.Anthropic, events(block, `{"type":"message_stop"}`), "later"},
		{llm.Anthropic, events(`{"type":"content_block_delta","index":3,"delta":{"text":"x"}}`), "later"},
		{llm.Anthropic, `{"content":[],"stop_reason":"model_context_window_exceeded"}`, "overflow"},
		{llm.Anthropic, `{"content":[{"type":"text","text":"The"}],"stop_reason":"pause_turn"}`, "later aborted"},
		{"grpc", "", "other"},
	} {
		if m, err := replying(c.api, c.body).Answer(t.Context(), nil, nil); m.Content+class(err) != c.want {
			t.Errorf("%s %s: got %q and %q: %v; want %q", c.api, c.body, m.Content, class(err), err, c.want)
		}
	}
}

func TestUsageOfEachProtocol(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		api  llm.API
		body string
		want llm.TokenUsage
	}{
		{llm.Responses, `{"output":[],"usage":{"input_tokens":9,"output_tokens":2,"total_tokens":20,"cost":0.5}}`, llm.TokenUsage{Reported: true, Input: 9, Output: 11, USD: 0.5}},
		{llm.Responses, `{"output":[],"usage":null}`, llm.TokenUsage{}},
		{llm.Anthropic, `{"content":[],"usage":{"input_tokens":9,"output_tokens":2,"cache_read_input_tokens":null,"cost":0.5}}`, llm.TokenUsage{Reported: true, Input: 9, Output: 2, USD: 0.5}},
		{llm.Anthropic, `{"content":[],"usage":{"input_tokens":-5,"output_tokens":2,"cache_read_input_tokens":9}}`, llm.TokenUsage{}},
		{llm.Anthropic, `{"content":[],"usage":{"input_tokens":0,"output_tokens":0}}`, llm.TokenUsage{}},
		{llm.Anthropic, events(`{"type":"error","error":{"type":"overloaded_error"}}`), llm.TokenUsage{}},
	} {
		if m, _ := replying(c.api, c.body).Answer(t.Context(), nil, nil); m.Usage == nil || *m.Usage != c.want {
			t.Errorf("%s %s: got %+v, want %+v", c.api, c.body, m.Usage, c.want)
		}
	}
}

// dripping sends each line of a stream after a pause, and then stays open.
type dripping struct {
	ctx   context.Context
	lines []string
	pause time.Duration
}

func (d *dripping) Read(p []byte) (int, error) {
	var next <-chan time.Time
	if len(d.lines) > 0 {
		next = time.After(d.pause)
	}
	select {
	case <-d.ctx.Done():
		return 0, d.ctx.Err()
	case <-next:
	}
	n := copy(p, d.lines[0])
	if d.lines[0] = d.lines[0][n:]; d.lines[0] == "" {
		d.lines = d.lines[1:]
	}
	return n, nil
}

// TestSlowStream: only silence ends a stream, and an answer does not wait for its connection to end.
func TestSlowStream(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		lines := slices.DeleteFunc(strings.SplitAfter(recorded(t, api), "\n\n"), func(e string) bool { return strings.Contains(e, `"ping"`) })
		for pause, want := range map[time.Duration]string{4 * time.Minute: "", 6 * time.Minute: "later"} {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 24*time.Hour)
				defer cancel()
				began := time.Now()
				_, err := transport(func(r *http.Request) (int, io.Reader) {
					return http.StatusOK, &dripping{r.Context(), slices.Clone(lines[:len(lines)-1]), pause}
				}).chat(api).Answer(ctx, nil, nil)
				if took := time.Since(began); class(err) != want || err != nil && took != 5*time.Minute || err == nil && took%pause > time.Second {
					t.Errorf("with pauses of %v: after %v: %v", pause, took, err)
				}
			})
		}
	})
}

// TestKeepAlivesAreSilence: a proxy that keeps the connection open must not keep a fallback from being asked.
func TestKeepAlivesAreSilence(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		first, _, _ := strings.Cut(recorded(t, api), "\n\n")
		for _, beat := range []string{": keep-alive\n\n", "\n", "event: ping\ndata: {}\n\n", `data: {"type":"keepalive"}` + "\n\n"} {
			for _, start := range []string{"\n", first + "\n\n"} {
				synctest.Test(t, func(t *testing.T) {
					began := time.Now()
					_, err := transport(func(r *http.Request) (int, io.Reader) {
						return http.StatusOK, &dripping{r.Context(), append([]string{start}, slices.Repeat([]string{beat}, 100)...), 7 * time.Second}
					}).chat(api).Answer(t.Context(), nil, nil)
					if took := time.Since(began); class(err) != "later" || took > 6*time.Minute {
						t.Errorf("%q after %.20q: after %v: %v", beat, start, took, err)
					}
				})
			}
		}
	})
}

type endless string

func (e endless) Read(p []byte) (n int, err error) {
	for n+len(e) <= len(p) || n == 0 {
		n += copy(p[n:], e)
	}
	return n, nil
}

func TestEndlessStream(t *testing.T) {
	t.Parallel()
	for _, body := range []endless{"x", endless(":" + strings.Repeat("x", 500) + "\n")} {
		_, err := transport(func(*http.Request) (int, io.Reader) { return http.StatusOK, body }).chat(llm.Responses).Answer(t.Context(), nil, nil)
		if class(err) != "later" || !strings.Contains(err.Error(), "too long") {
			t.Errorf("%.3q: got %v", body, err)
		}
	}
}

// TestConnectionsAreKept: requests that run at once leave their connections to the next ones.
func TestConnectionsAreKept(t *testing.T) {
	t.Parallel()
	const atOnce, waves = 20, 5
	var arrived sync.WaitGroup
	var opened atomic.Int64
	server := httptest.NewUnstartedServer(modeltest.New(llm.Anthropic, func(r modeltest.Request) modeltest.Answer {
		arrived.Done()
		arrived.Wait()
		return modeltest.Answer{Text: r.Last().Content}
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			opened.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	chat := llm.Chat{API: llm.Anthropic, Endpoint: llm.Endpoint{URL: server.URL, Model: "m"}}
	for range waves {
		var asking sync.WaitGroup
		arrived.Add(atOnce)
		for i := range atOnce {
			asking.Go(func() {
				text := strings.Repeat("x", i+1)
				if m, err := chat.Answer(t.Context(), []llm.ChatMessage{{Role: llm.User, Content: text}}, shopTools); err != nil || m.Content != text {
					t.Errorf("got %q, %v; want %q", m.Content, err, text)
				}
			})
		}
		asking.Wait()
	}
	if n := opened.Load(); n > 4*atOnce { // net/http's default would open 92; a busy machine may lose some
		t.Errorf("%d connections for %d waves of %d requests", n, waves, atOnce)
	}
}

// FuzzStream: whatever an endpoint sends, an answer that is accepted can be stored, and sent to any model.
func FuzzStream(f *testing.F) {
	for i, api := range apis {
		f.Add(uint8(i), recorded(f, api))
	}
	f.Add(uint8(0), events(`{"choices":[{"delta":{"content":[{"type":"text","text":"a","index":[]}],"tool_calls":[7,{"function":{}}]},"finish_reason":"length"}]}`))
	f.Add(uint8(1), `{"output":[null,{"type":"function_call","arguments":{}},{"Type":"function_call"}]}`)
	f.Add(uint8(2), `{"content":[null,{"type":"tool_use"},{"Type":"tool_use"},{"type":"text","text":"a"}]}`)
	f.Fuzz(func(t *testing.T, which uint8, body string) {
		m, err := replying(apis[int(which)%len(apis)], body).Answer(t.Context(), nil, nil)
		if err != nil {
			if m.Content != "" || m.Calls != nil {
				t.Errorf("got %+v beside %v", m, err)
			}
			return
		}
		back := stored(t, []llm.ChatMessage{m})
		if !sameAnswer(back[0], m) && json.Valid([]byte(body)) && body == strings.ToLower(body) { // keys in capitals are read, but not replaced
			t.Errorf("stored %+v, got %+v", m, back[0])
		}
		for _, api := range apis {
			if _, err := replying(api, "").Answer(t.Context(), append(opening(), back...), shopTools); class(err) != "later" {
				t.Errorf("%s was not asked: %v", api, err)
			}
		}
	})
}
