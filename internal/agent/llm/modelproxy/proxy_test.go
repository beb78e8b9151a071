package modelproxy_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
)

const (
	key = "the-real-key-4711"

	messages  = "/v1/messages"
	responses = "/v1/responses"
	chat      = "/v1/chat/completions"

	question = `{"max_tokens":500,"max_output_tokens":500}` // estimated at 15 tokens of input

	messageUsage  = `"usage":{"input_tokens":60,"cache_read_input_tokens":40,"output_tokens":20}`
	responseUsage = `"usage":{"input_tokens":100,"input_tokens_details":{"cached_tokens":40},"output_tokens":20}`
	chatUsage     = `"usage":{"prompt_tokens":100,"prompt_tokens_details":{"cached_tokens":40},"completion_tokens":20}`
	messageStart  = `data: {"type":"message_start","message":{"usage":{"input_tokens":60,"cache_read_input_tokens":40,"output_tokens":1}}}` + "\n\n"
	messageEnd    = `data: {"type":"message_delta","usage":{"input_tokens":0,"cache_read_input_tokens":null,"output_tokens":20}}` + "\n\n"
)

var (
	price    = &budget.Price{Output: 2}
	uncapped = budget.Headroom{Tokens: budget.MaxAmount, MicroUSD: budget.MaxAmount, Price: price}
	exact    = events.Usage{Input: 100, Cached: 40, Output: 20, MicroUSD: 40}
)

func estimate(input, cached, output int64) events.Usage {
	return events.Usage{Input: input, Cached: cached, Output: output, MicroUSD: 2 * output, Unreported: 1}
}

// endpoint stands in for a provider. The status 0 is a failure of the transport.
type endpoint func(*http.Request) (status int, body io.Reader)

func (e endpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body := e(r)
	if status == 0 {
		return nil, errors.New("no answer for " + key)
	}
	return &http.Response{StatusCode: status, Header: http.Header{"Location": {"/elsewhere"}, "Request-Id": {key}}, Body: io.NopCloser(body)}, nil
}

func proxyTo(t *testing.T, path string, room budget.Headroom, e endpoint) *modelproxy.Proxy {
	return proxyWithDisk(t, path, room, e, nil)
}

// proxyWithDisk returns a proxy for the protocol of path, whose attempts to store its usage return disk.
func proxyWithDisk(t *testing.T, path string, room budget.Headroom, e endpoint, disk error, models ...string) *modelproxy.Proxy {
	api := map[string]string{"messages": "anthropic", "responses": "openai-responses", "chat": "openai-chat"}[strings.Split(path, "/")[2]]
	cfg := modelproxy.Config{API: api, URL: "http://model.invalid/base?v=1", Header: http.Header{"X-Api-Key": {key}}, Secrets: []string{key}, Room: room, Models: models}
	return modelproxy.New(t.Context(), cfg, modelproxy.Deps{Transport: e, Store: func(budget.Count) error { return disk }, Refused: func(string, string) {}, Changed: func(string) {}})
}

func post(ctx context.Context, p *modelproxy.Proxy, path, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, path, strings.NewReader(body))
	r.Header = http.Header{"Authorization": {"dummy"}, "Accept-Encoding": {"zstd"}, "Anthropic-Beta": {"b"}, "X-Codex-Exclude": {"usage"}}
	p.ServeHTTP(w, r)
	return w
}

func TestAnswersAreCounted(t *testing.T) {
	for name, c := range map[string]struct {
		path   string
		status int
		body   string
		want   events.Usage
	}{
		"message":         {messages, 200, "{" + messageUsage + "}", exact},
		"message stream":  {messages, 200, ": ping\n\n" + messageStart + messageEnd, exact},
		"response":        {responses, 200, "{" + responseUsage + "}", exact},
		"response stream": {responses, 200, `data: {"type":"response.incomplete","response":{` + responseUsage + "}}", exact},
		"compaction":      {responses + "/compact", 200, "{" + responseUsage + "}", exact},
		"chat":            {chat, 200, "{" + chatUsage + "}", exact},
		"chat stream":     {chat, 200, "data: {\"usage\":null}\n\ndata: {" + chatUsage + "}\n\ndata: [DONE]\n\n", exact},
		"several runs": {messages, 200, `{"usage":{"input_tokens":1,"output_tokens":1,"iterations":[{"input_tokens":1,"output_tokens":1},` +
			`{"input_tokens":59,"cache_read_input_tokens":40,"output_tokens":19}]}}`, exact},
		"counting tokens": {messages + "/count_tokens", 200, `{"input_tokens":5}`, events.Usage{}},
		"rate limit":      {chat, 429, `{}`, events.Usage{}},
		"failed at once":  {responses, 200, `data: {"type":"response.failed","response":{"usage":null}}`, events.Usage{}},
		"chat error":      {chat, 200, `data: {"error":{"code":429}}`, events.Usage{}},
		"error as text":   {chat, 200, `data: {"error":"later"}`, events.Usage{}},
		"no error":        {chat, 200, `{"error":[],"choices":[{}]}`, estimate(15, 0, 10)},
		"empty error":     {chat, 200, `data: {"error":""}`, estimate(15, 0, 5)},
		"whole error":     {chat, 200, `{"error":{"code":502}}`, events.Usage{}},
		"failed later":    {responses, 200, "data: {\"delta\":1}\n\n" + `data: {"type":"error"}`, estimate(15, 0, 10)},
		"empty lists":     {chat, 200, `{"error":[],"choices":[]}`, estimate(15, 0, 9)},
		"empty choice":    {chat, 200, `{"error":{"code":502},"choices":[{"message":{"role":"assistant","content":""}}]}`, events.Usage{}},
		"choice's error":  {chat, 200, `data: {"choices":[{"delta":{"content":""},"error":{"code":502}}]}`, events.Usage{}},
		"error and text":  {chat, 200, `{"error":"x","choices":[{"message":{"content":"a"}}]}`, estimate(15, 0, 18)},
		"named error":     {messages, 200, "event: error\ndata: {}\n\n", events.Usage{}},
		"message error":   {messages, 200, `{"type":"error","error":{"type":"overloaded_error"}}`, events.Usage{}},
		"empty message":   {messages, 200, `{"error":{},"content":[]}`, estimate(15, 0, 9)},
		"half a message":  {messages, 200, `{"error":"x","content":[{"text":"a"}]}`, estimate(15, 0, 13)},
		"response error":  {responses, 200, `{"status":"failed","output":[]}`, events.Usage{}},
		"empty response":  {responses, 200, `{"error":{"code":0},"output":[]}`, estimate(15, 0, 11)},
		"half a response": {responses, 200, `{"error":"x","output":[{"type":"reasoning"}]}`, estimate(15, 0, 16)},
		"redirect":        {chat, 307, ``, events.Usage{}},
		"gateway timeout": {chat, 504, `<html>`, estimate(15, 0, 500)},
		"no usage":        {chat, 200, `{"choices":[]}`, estimate(15, 0, 5)},
		"negative usage":  {chat, 200, `{"usage":{"prompt_tokens":-9,"completion_tokens":1}}`, estimate(15, 0, 18)},
		"no last event":   {messages, 200, messageStart, estimate(100, 40, 38)},
	} {
		p := proxyTo(t, c.path, uncapped, func(*http.Request) (int, io.Reader) { return c.status, iotest.OneByteReader(strings.NewReader(c.body)) })
		w := post(t.Context(), p, c.path, question)
		if w.Code != c.status || w.Body.String() != c.body || p.Count().Usage != c.want {
			t.Errorf("%s: got %d %q and %+v, want %+v", name, w.Code, w.Body, p.Count().Usage, c.want)
		}
	}
}

func TestLostAnswersCountOnceConnected(t *testing.T) {
	for connected, want := range map[bool]events.Usage{false: {}, true: estimate(15, 0, 500)} {
		p := proxyTo(t, chat, uncapped, func(r *http.Request) (int, io.Reader) {
			if connected {
				httptrace.ContextClientTrace(r.Context()).GotConn(httptrace.GotConnInfo{})
			}
			return 0, nil
		})
		if w := post(t.Context(), p, chat, question); strings.Contains(w.Body.String(), key) || p.Count().Usage != want {
			t.Errorf("got %s and %+v, want %+v", w.Body, p.Count().Usage, want)
		}
	}
}

func TestKeyGoesOnlyToTheProvider(t *testing.T) {
	var got string
	p := proxyTo(t, chat, uncapped, func(r *http.Request) (int, io.Reader) {
		body, _ := io.ReadAll(r.Body)
		got = fmt.Sprintf("%s %v %s", r.URL, r.Header, body)
		return 401, iotest.OneByteReader(strings.NewReader(`{"error":"wrong key ` + key + `"}`))
	})
	w := post(t.Context(), p, "http://other.invalid"+chat+"?beta=true&v=2", `{"stream":false,"stream":true,"stream_options":{"include_usage":false}}`)
	want := `http://model.invalid/base?v=1&beta=true map[Anthropic-Beta:[b] Content-Type:[application/json] User-Agent:[] X-Api-Key:[` + key +
		`]] {"stream":true,"stream_options":{"include_usage":true}}`
	if got != want {
		t.Errorf("sent %s\nwant %s", got, want)
	}

	seen := fmt.Sprint(w.Header(), w.Body)
	if strings.Contains(seen, key) || strings.Contains(seen, "elsewhere") || !strings.Contains(seen, "wrong key") {
		t.Errorf("the command saw %s", seen)
	}
}

func TestRefusedRequestsAreNotSent(t *testing.T) {
	for i, c := range []struct {
		path, body string
		room       *budget.Headroom
		disk       error
		sealed     bool
		want       int
	}{
		{path: "/v1/batches", want: 403},
		{path: chat, want: 403},
		{path: responses + "/../files", want: 403},
		{path: "/v1%2Fresponses", want: 403},
		{body: `{"backgroun\u0064": true}`, want: 400},
		{body: `{"stream":1}`, want: 400},
		{body: "{" + strings.Repeat(`"a":1,`, 300) + `"b":1}`, want: 400},
		{body: `null`, want: 400},
		{body: "{}" + strings.Repeat(" ", 32<<20), want: 413},
		{room: &budget.Headroom{}, want: 402},
		{sealed: true, want: 502},
		{disk: io.ErrShortWrite, want: 502},
	} {
		p := proxyWithDisk(t, responses, *cmp.Or(c.room, &uncapped), func(*http.Request) (int, io.Reader) { return 200, http.NoBody }, c.disk)
		if c.sealed {
			p.Seal()
		}
		w := post(t.Context(), p, cmp.Or(c.path, responses), cmp.Or(c.body, question))
		if w.Code != c.want || p.Count().Usage != (events.Usage{}) {
			t.Errorf("case %d: got %d and %+v, want %d", i, w.Code, p.Count().Usage, c.want)
		}
	}
}

func TestHangingUpSavesNothing(t *testing.T) {
	for rest, want := range map[string]events.Usage{messageEnd: exact, "": estimate(100, 40, 500)} {
		synctest.Test(t, func(t *testing.T) {
			body, model := io.Pipe()
			p := proxyTo(t, messages, uncapped, func(r *http.Request) (int, io.Reader) {
				context.AfterFunc(r.Context(), func() { model.CloseWithError(context.Canceled) })
				return 200, body
			})
			ctx, hangUp := context.WithCancel(t.Context())
			go post(ctx, p, messages, question)
			io.WriteString(model, messageStart)
			hangUp()
			synctest.Wait()
			if got := p.Count().Usage; got != estimate(15, 0, 500) {
				t.Errorf("under way it counts as %+v", got)
			}

			if rest != "" {
				time.AfterFunc(time.Second, func() { io.WriteString(model, rest); model.Close() })
			}
			p.Close(time.Minute)
			if got := p.Count().Usage; got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

func TestRequestsAtOnceOvershootByOne(t *testing.T) {
	for room, want := range map[budget.Headroom][2]int64{ // at once, and in all
		{Tokens: 1000, MicroUSD: budget.MaxAmount}:              {2, 9},
		{Tokens: budget.MaxAmount, MicroUSD: 100, Price: price}: {1, 3},
		uncapped: {8, 50},
	} {
		synctest.Test(t, func(t *testing.T) {
			var sent atomic.Int64
			gate := make(chan struct{})
			p := proxyTo(t, chat, room, func(*http.Request) (int, io.Reader) {
				sent.Add(1)
				<-gate
				return 200, strings.NewReader("{" + chatUsage + "}")
			})
			var all sync.WaitGroup
			for range 50 {
				all.Go(func() { post(t.Context(), p, chat, question) })
			}

			synctest.Wait()
			atOnce := sent.Load()
			close(gate)
			all.Wait()
			if got := [2]int64{atOnce, sent.Load()}; got != want || p.Count().Tokens() != want[1]*exact.Tokens() {
				t.Errorf("%+v: sent %v and counted %+v, want %v", room, got, p.Count().Usage, want)
			}
		})
	}
}

// FuzzExchange: whatever is asked and answered, a success is never free.
func FuzzExchange(f *testing.F) {
	f.Add(question, messageStart+messageEnd)
	f.Add(`{"stream":true,"n":-1,"max_tokens":9223372036854775807}`, "{"+chatUsage+"}")
	f.Fuzz(func(t *testing.T, asked, answered string) {
		for _, path := range []string{messages, responses, chat} {
			p := proxyTo(t, path, uncapped, func(*http.Request) (int, io.Reader) { return 200, strings.NewReader(answered) })
			passed := post(t.Context(), p, path, asked).Code == http.StatusOK
			mayHaveFailed := strings.Contains(answered, "error") || strings.Contains(answered, "failed")
			if used := p.Count().Usage; min(used.Input, used.Output, used.MicroUSD) < 0 || passed != (used.Tokens() > 0) && !mayHaveFailed {
				t.Errorf("passed: %t, and charged %+v", passed, used)
			}
		}
	})
}

func TestAnAnswerTooLongToCountIsTheLast(t *testing.T) {
	for _, prefix := range []string{"", "data: "} {
		p := proxyTo(t, chat, uncapped, func(*http.Request) (int, io.Reader) {
			return 200, strings.NewReader(prefix + `{"a":"` + strings.Repeat("x", 9<<20) + `",` + chatUsage + "}")
		})

		post(t.Context(), p, chat, question)
		if w := post(t.Context(), p, chat, question); w.Code == http.StatusOK {
			t.Errorf("%q: a further request passed", prefix)
		}
	}
}

func TestLongRequestsCostTheSecondPrice(t *testing.T) {
	const run = `{"input_tokens":10,"output_tokens":1}`
	room := uncapped
	room.Price = &budget.Price{Output: 2, Above: 10, Long: &budget.Price{Output: 7}}

	for usage, want := range map[string]int64{
		run: 2,
		`{"input_tokens":1,"cache_read_input_tokens":10,"output_tokens":1}`: 7,
		`{"iterations":[` + run + "," + run + "]}":                          4,
	} {
		var p *modelproxy.Proxy
		var reserved int64
		p = proxyTo(t, messages, room, func(*http.Request) (int, io.Reader) {
			reserved = p.Count().MicroUSD
			return 200, strings.NewReader(`{"usage":` + usage + "}")
		})

		post(t.Context(), p, messages, question)
		if got := p.Count().MicroUSD; got != want || reserved != 500*7 {
			t.Errorf("%s: reserved %d and charged %d, want 3500 and %d", usage, reserved, got, want)
		}
	}
}
