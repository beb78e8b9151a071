package modelproxy_test

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
)

var apis = map[string]string{"messages": "anthropic", "responses": "openai-responses", "chat": "openai-chat"}

// A watched proxy keeps its steps. Its provider gives the answer that is set.
type watched struct {
	*modelproxy.Proxy
	t      testing.TB
	path   string
	status int
	answer io.Reader

	mu    sync.Mutex
	steps []modelproxy.Step
}

func watch(t testing.TB, path string, room budget.Headroom) *watched {
	w := &watched{t: t, path: path, status: http.StatusOK}
	w.Proxy = w.proxy(room, func(step modelproxy.Step) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.steps = append(w.steps, step)
	})

	return w
}

func (w *watched) proxy(room budget.Headroom, record func(modelproxy.Step)) *modelproxy.Proxy {
	return modelproxy.New(w.t.Context(), modelproxy.Config{API: apis[strings.Split(w.path, "/")[2]], URL: "http://model.invalid", Room: room}, modelproxy.Deps{
		Transport: endpoint(func(*http.Request) (int, io.Reader) { return w.status, w.answer }),
		Store:     func(budget.Count) error { return nil }, Refused: func(string, string) {}, Changed: func(string) {}, Record: record,
	})
}

func (w *watched) ask(request, answer string) {
	w.answer = strings.NewReader(answer)
	post(w.t.Context(), w.Proxy, w.path, request)
}

// lines describes the steps of that kind, or all of them.
func (w *watched) lines(kind events.StepKind) (lines []string) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, s := range w.steps {
		if kind != "" && s.Kind != kind {
			continue
		}

		line := fmt.Sprint(s.Kind, " ", s.Text, " ", s.CallID, " ", s.Tool, " ", string(s.Input), " ", s.Outcome, " ", s.Result, " ", s.Error)
		for _, call := range s.Called {
			line += fmt.Sprintf(" <%s %s %s>", call.ID, call.Tool, call.Input)
		}
		lines = append(lines, strings.Join(strings.Fields(line), " "))
	}

	return lines
}

func (w *watched) want(kind events.StepKind, lines ...string) {
	w.t.Helper()
	if got := w.lines(kind); !slices.Equal(got, lines) {
		w.t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(lines, "\n"))
	}
}

func stream(data ...string) string { return "data: " + strings.Join(data, "\n\ndata: ") + "\n\n" }

const (
	use          = `{"type":"tool_use","id":"a","name":"sh","input":{"c":"ls"}}`
	functionCall = `{"type":"function_call","call_id":"a","name":"sh","arguments":"{\"c\": \"l\\u0073\"}"}`
	toolCall     = `{"id":"a","type":"function","function":{"name":"sh","arguments":"{\"c\":\"ls\"}"}}`
	remark       = `{"type":"message","phase":"commentary","content":[{"type":"output_text","text":"Looking."}]}`
	thought      = `{"type":"reasoning","content":[{"type":"reasoning_text","text":"Hm."}]}`
	// A response repeats the settings of its request.
	settings = `"instructions":"Be brief.","reasoning":{"effort":"low"},"text":{"format":{"type":"text"},"verbosity":"medium"}`
)

var messageEvents = []string{
	`{"type":"message_start","message":{` + messageUsage + `}}`,
	`{"type":"content_block_start","index":0,"content_block":{"type":"text","text":""}}`,
	`{"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"Look"}}`,
	`{"type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"ing."}}`,
	`{"type":"content_block_start","index":1,"content_block":{"type":"tool_use","id":"a","name":"sh","input":{}}}`,
	`{"type":"content_block_delta","index":1,"delta":{"type":"input_json_delta","partial_json":"{\"c\":\"l"}}`,
	`{"type":"content_block_delta","index":1,"delta":{"type":"input_json_delta","partial_json":"s\"}"}}`,
	`{"type":"message_delta","delta":{"stop_reason":"tool_use"},"usage":{"output_tokens":20}}`,
	`{"type":"message_stop"}`,
}

// rounds has each form of one answer, and the request that brings its call's result.
var rounds = map[string]struct{ path, next, whole, streamed string }{
	"anthropic": {
		messages, `{"messages":[{"role":"assistant","content":[` + use + `]},{"role":"user","content":[{"type":"tool_result","tool_use_id":"a","content":"go.mod"}]}]}`,
		`{"type":"message","content":[{"type":"thinking","thinking":"Hm."},{"type":"text","text":"Looking."},` + use + `],` + messageUsage + `}`,
		stream(messageEvents...),
	},
	"responses": {
		responses, `{"input":[` + functionCall + `,{"type":"function_call_output","call_id":"a","output":"go.mod"}]}`,
		`{"status":"completed","error":null,` + settings + `,"output":[` + thought + "," + remark + "," + functionCall + `],` + responseUsage + `}`,
		stream(`{"type":"response.output_item.done","item":`+remark+`}`, `{"type":"response.output_item.done","item":`+functionCall+`}`,
			`{"type":"response.completed","response":{`+settings+","+responseUsage+`}}`),
	},
	"chat": {
		chat, `{"messages":[{"role":"assistant","tool_calls":[` + toolCall + `]},{"role":"tool","tool_call_id":"a","content":"go.mod"}]}`,
		`{"choices":[{"message":{"content":"Looking.","tool_calls":[` + toolCall + `]}}],` + chatUsage + `}`,
		stream(`{"choices":[{"delta":{"content":"Look"}}]}`, `{"choices":[{"delta":{"content":"ing."}}]}`,
			`{"choices":[{"delta":{"tool_calls":[{"index":0,"id":"a","function":{"name":"sh","arguments":"{\"c\":\"l"}}]}}]}`,
			`{"choices":[{"delta":{"tool_calls":[{"index":0,"function":{"arguments":"s\"}"}}]},"finish_reason":"tool_calls"}]}`,
			`{`+chatUsage+`}`, `[DONE]`),
	},
}

const (
	looking = `answer Looking. <a sh {"c":"ls"}>`
	listed  = `own_tool a sh {"c":"ls"} made go.mod`
)

func TestStepsInEachProtocol(t *testing.T) {
	for name, c := range rounds {
		for form, answer := range map[string]string{"whole": c.whole, "streamed": c.streamed} {
			t.Run(name+" "+form, func(t *testing.T) {
				w := watch(t, c.path, uncapped)
				w.answer = iotest.OneByteReader(strings.NewReader(answer))
				post(t.Context(), w.Proxy, c.path, `{"model":"m"}`)
				if s := w.steps[0]; s.Usage != exact || s.Model != "m" || s.Calls != 1 || s.At.IsZero() {
					t.Errorf("got %+v", s)
				}

				w.ask(c.next, "{}")
				w.ask(c.next, "{}")
				w.want("", looking, listed, "answer", "answer")
			})
		}
	}
}

// An agent goes on at the last event, and the provider may close its stream much later.
func TestStepsWaitForNoProvider(t *testing.T) {
	for _, c := range rounds {
		synctest.Test(t, func(t *testing.T) {
			w := watch(t, c.path, uncapped)
			first, provider := io.Pipe()
			w.answer = first
			go post(t.Context(), w.Proxy, c.path, "{}")
			time.Sleep(2 * time.Second)
			io.WriteString(provider, c.streamed)
			time.Sleep(3 * time.Second)
			synctest.Wait()

			w.answer = first
			go post(t.Context(), w.Proxy, c.path, c.next)
			synctest.Wait()
			w.want("", looking, listed)
			provider.Close()
			w.Close(time.Minute)

			if a, b := w.steps[0], w.steps[1]; a.Usage != exact || a.Took != 2000 || b.Took != 3000 || b.At.Sub(a.At) != 2*time.Second {
				t.Errorf("got %+v and %+v", a, b)
			}
		})
	}
}

type listener struct {
	http.ResponseWriter
	heard func([]byte)
}

func (l listener) Write(p []byte) (int, error) { l.heard(p); return len(p), nil }

func TestAnAnswerIsAStepBeforeTheAgentHasItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var heard []byte
		w := watch(t, messages, uncapped)
		w.answer = strings.NewReader(rounds["anthropic"].streamed)
		p := w.proxy(uncapped, func(modelproxy.Step) {
			synctest.Wait()
			if strings.Contains(string(heard), "message_stop") {
				t.Error("the agent could have sent a result by now")
			}
		})

		p.ServeHTTP(listener{httptest.NewRecorder(), func(p []byte) { heard = append(heard, p...) }}, httptest.NewRequest(http.MethodPost, messages, strings.NewReader("{}")))
		if string(heard) != rounds["anthropic"].streamed {
			t.Errorf("it heard %s", heard)
		}
	})
}

func TestFailuresAreAnswers(t *testing.T) {
	for name, c := range map[string]struct {
		path, request string
		status        int
		answer, want  string
	}{
		"no credit":    {messages, "{}", 400, `{"error":{"message":"Your credit balance is too low"}}`, "the provider answered with status 400: Your credit balance is too low"},
		"a page":       {chat, "{}", 503, `<html>`, "the provider answered with status 503: an error without a message"},
		"unreachable":  {chat, "{}", 0, "", "the provider does not answer: no answer for " + key},
		"in a stream":  {messages, "{}", 200, stream(messageEvents[0], `{"type":"error","error":{"message":"Overloaded"}}`), "the provider reported: Overloaded; its tokens are an estimate"},
		"response":     {responses, "{}", 200, stream(`{"type":"response.failed","response":{"error":{"message":"Later"}}}`), "the provider reported: Later"},
		"half a call":  {messages, "{}", 200, stream(messageEvents[:6]...), "the answer is incomplete, or cannot be read; its tokens are an estimate"},
		"a whole call": {messages, "{}", 200, stream(messageEvents[:7]...), `the answer is incomplete, or cannot be read; its tokens are an estimate <a sh {"c":"ls"}>`},
		"refused": {
			chat, `{"prompt":"https://user:a-long-password-of-which-half-would-show@host"}`, 200, "",
			"tenure refused the request with status 400: prompt: a value does not pass; send the content itself, as text, an image or a document",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := watch(t, c.path, uncapped)
			w.status = c.status
			w.ask(c.request, c.answer)
			w.want("", "answer "+c.want)

			if got := w.steps[0].Usage; got != w.Count().Usage {
				t.Errorf("the step has %+v, and %+v was charged", got, w.Count().Usage)
			}
		})
	}
}

func TestARefusedRequestStillBringsItsResults(t *testing.T) {
	w := watch(t, chat, budget.Headroom{Tokens: 1, MicroUSD: 1})
	w.ask("{}", rounds["chat"].whole)
	w.ask(rounds["chat"].next, "{}")

	if got := w.lines(""); len(got) != 3 || got[1] != listed || !strings.Contains(got[2], "status 402: this launch has used the room") {
		t.Errorf("got %q", got)
	}
}

func TestCountingAndCompactingCallNothing(t *testing.T) {
	c := rounds["responses"]
	w := watch(t, responses+"/input_tokens", uncapped)
	w.ask("{}", "{}")
	w.ask("no JSON", "{}")

	w.path = responses + "/compact"
	w.ask("{}", c.whole)
	w.want("", "answer")
}

func TestFormsOfResults(t *testing.T) {
	const shell = `{"type":"shell_call","call_id":"a","action":{"commands":["ls"]}}`
	for _, c := range []struct{ call, result, want string }{
		{functionCall, `"function_call_output","output":"Chunk ID: 1\nWall time: 0 seconds\nProcess exited with code 3\nOutput:\nno"`,
			`sh {"c":"ls"} failed Chunk ID: 1 Wall time: 0 seconds Process exited with code 3 Output: no`},
		{functionCall, `"function_call_output","output":"Exit code: 0\nOutput:\nExit code: 1"`, `sh {"c":"ls"} made Exit code: 0 Output: Exit code: 1`},
		{functionCall, `"function_call_output","output":[{"type":"input_text","text":"See"},{"type":"input_image","image_url":"data:image/png;base64,AAAA"}]`,
			`sh {"c":"ls"} made See [input_image is not recorded]`},
		{`{"type":"custom_tool_call","call_id":"a","name":"apply_patch","input":"*** Begin"}`, `"custom_tool_call_output","output":"Done"`, `apply_patch "*** Begin" made Done`},
		{`{"type":"local_shell_call","call_id":"a","action":{"command":["ls"]}}`, `"local_shell_call_output","output":"x"`, `local_shell {"command":["ls"]} made x`},
		{shell, `"shell_call_output","output":[{"stdout":"x","stderr":"y","outcome":{"type":"exit","exit_code":0}}]`, `shell {"commands":["ls"]} made xy`},
		{shell, `"shell_call_output","output":[{"stdout":"x","outcome":{"type":"timeout"}}]`, `shell {"commands":["ls"]} failed x`},
		{`{"type":"function_call","call_id":"a","namespace":"mcp__x","name":"y"}`, `"function_call_output","output":""`, `mcp__x.y {} made`},
		{use, `"tool_result","is_error":true,"content":[{"type":"text","text":"No"},{"type":"image","source":{"type":"base64","data":"AAAA"}}]`,
			`sh {"c":"ls"} failed No [image is not recorded]`},
	} {
		w := watch(t, responses, uncapped)
		w.ask("{}", `{"output":[`+c.call+`]}`)
		w.ask(`{"input":[`+c.call+`,{"call_id":"a","type":`+c.result+`}]}`, "{}")
		w.want(events.StepOwnTool, "own_tool a "+c.want)
	}
}

// Agents take turns. They retry requests, discard answers, compact and call in parallel, and the endpoint may repeat its ids.
func TestEachResultIsRecordedOnceAndInOrder(t *testing.T) {
	type agent struct{ history, results, want []string }

	for seed := range uint64(30) {
		random := rand.New(rand.NewPCG(seed, 1))
		w := watch(t, responses, uncapped)
		agents := make([]agent, 3)
		var want []string

		for round := range 40 {
			n := random.IntN(len(agents))
			a := &agents[n]
			if a.history == nil || random.IntN(8) == 0 {
				a.history = []string{fmt.Sprintf(`{"role":"user","content":"summary %d"}`, round)}
			}
			a.history = append(a.history, a.results...)
			want = append(want, a.want...)
			request := `{"input":[` + strings.Join(a.history, ",") + `]}`

			for try := range 1 + random.IntN(2) {
				var calls, results []string
				a.want = nil
				for i := range random.IntN(4) {
					id := []string{fmt.Sprint("c", round, "-", try, "-", i), fmt.Sprint("c", i), "c"}[seed%3]
					input := fmt.Sprintf(`{"agent":%d,"command":%d}`, n, random.IntN(2))
					output := fmt.Sprint("out", random.IntN(2))

					calls = append(calls, fmt.Sprintf(`{"type":"function_call","call_id":%q,"name":"sh","arguments":%q}`, id, input))
					results = append(results, fmt.Sprintf(`{"type":"function_call_output","call_id":%q,"output":%q}`, id, output))
					a.want = append(a.want, fmt.Sprintf("own_tool %s sh %s made %s", id, input, output))
				}

				if seed%3 == 0 { // with ids of their own, parallel calls may end in any order
					random.Shuffle(len(results), func(i, j int) { results[i], results[j] = results[j], results[i] })
				}

				a.results = slices.Concat(calls, results)
				w.ask(request, `{"output":[`+strings.Join(calls, ",")+`]}`)
			}
		}

		if w.want(events.StepOwnTool, want...); t.Failed() {
			t.Fatal("seed", seed)
		}
	}
}

func TestAResultNeedsACallOfTheModel(t *testing.T) {
	c := rounds["anthropic"]
	w := watch(t, messages, uncapped)
	w.ask(c.next, "{}")
	w.want(events.StepOwnTool)

	// The step has what the model wrote, also if the agent repeats something else.
	w.ask("{}", c.whole)
	w.ask(strings.Replace(c.next, `"ls"`, `"true"`, 1), "{}")
	w.want(events.StepOwnTool, listed)
}

func TestCallsWithoutResultsAreForgotten(t *testing.T) {
	for count, input := range map[int]string{1025: "", 17: strings.Repeat("x", 1_000_000)} {
		w := watch(t, messages, uncapped)
		w.ask("{}", rounds["anthropic"].whole)
		for range count {
			w.ask("{}", `{"content":[{"type":"tool_use","id":"b","name":"sh","input":{"c":"`+input+`"}}]}`)
		}

		w.ask(rounds["anthropic"].next, "{}")
		if len(w.lines(events.StepGap)) == 0 || len(w.lines(events.StepOwnTool)) > 0 {
			t.Errorf("after %d calls, the first is still awaited, or no gap says that it is not", count)
		}
	}
}

func TestManyCallsOfAStreamedCompletion(t *testing.T) {
	var chunks []string
	for i := range 100 {
		chunks = append(chunks, fmt.Sprintf(`{"choices":[{"delta":{"tool_calls":[{"index":%d,"id":"c%[1]d","function":{"name":"sh"}}]}}]}`, i))
	}

	w := watch(t, chat, uncapped)
	w.ask("{}", stream(append(chunks, `{"choices":[{"finish_reason":"tool_calls"}]}`)...))
	if s := w.steps[0]; s.Calls != 100 || s.Error != "" {
		t.Errorf("got %d calls and %q", s.Calls, s.Error)
	}
}

// FuzzSteps: whatever is asked and answered, each request is one answer, and inputs are JSON.
func FuzzSteps(f *testing.F) {
	for _, c := range rounds {
		f.Add(c.next, c.whole)
		f.Add(c.next, c.streamed)
	}
	f.Add(`{"input":[{"type":"_call"},{"type":"x_output","output":{}},{"tool_calls":7}]}`, `{"message":{"tool_calls":[1,{}],"content":[[]]}}`)

	f.Fuzz(func(t *testing.T, asked, answered string) {
		for _, path := range []string{messages, responses, chat} {
			w := watch(t, path, uncapped)
			w.ask("{}", answered)
			w.ask(asked, answered)
			if got := w.lines(events.StepAnswer); len(got) != 2 {
				t.Errorf("got %q", got)
			}

			for _, step := range w.steps {
				if slices.ContainsFunc(step.Called, func(call modelproxy.Call) bool { return !json.Valid(call.Input) }) {
					t.Errorf("got %+v", step)
				}
			}
		}
	})
}

// BenchmarkRecording sends a history of 400 calls and 1.7 MB through a proxy that records and one that does not.
func BenchmarkRecording(b *testing.B) {
	result, _ := json.Marshal(strings.Repeat("ok  \tshop/internal/basket\t0.2s\n", 120))
	var history []string
	for i := range 400 {
		history = append(history, fmt.Sprintf(`{"role":"assistant","content":[{"type":"tool_use","id":"c%d","name":"sh","input":{"c":"go test"}}]},
			{"role":"user","content":[{"type":"tool_result","tool_use_id":"c%[1]d","content":%s}]}`, i, result))
	}
	request := `{"messages":[` + strings.Join(history, ",") + `]}`

	w := &watched{t: b, path: messages, status: http.StatusOK}
	proxies := []*modelproxy.Proxy{w.proxy(uncapped, nil), w.proxy(uncapped, func(modelproxy.Step) {})}
	var took [2]time.Duration
	for b.Loop() {
		for i, p := range proxies {
			w.Proxy = p
			began := time.Now()
			w.ask(request, rounds["anthropic"].streamed)
			took[i] += time.Since(began)
		}
	}

	b.ReportMetric(float64(took[1])/float64(took[0]), "recorded/plain")
}
