package llm_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
)

var apis = []llm.API{llm.ChatCompletions, llm.Responses, llm.Anthropic}

// eachAPI runs a test for each protocol.
func eachAPI(t *testing.T, test func(*testing.T, llm.API)) {
	t.Parallel()
	for _, api := range apis {
		t.Run(string(api), func(t *testing.T) {
			t.Parallel()
			test(t, api)
		})
	}
}

// eachForm is eachAPI for a provider that streams, and for one that does not.
func eachForm(t *testing.T, script func(modeltest.Request) modeltest.Answer, test func(*testing.T, *modeltest.Server)) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		for _, plain := range []bool{false, true} {
			t.Run(fmt.Sprint("plain=", plain), func(t *testing.T) {
				s := modeltest.New(api, script)
				s.Key, s.NoStreams = "s3cret", plain
				test(t, s)
			})
		}
	})
}

func always(a modeltest.Answer) func(modeltest.Request) modeltest.Answer {
	return func(modeltest.Request) modeltest.Answer { return a }
}

func opening() []llm.ChatMessage {
	return []llm.ChatMessage{{Role: llm.System, Content: "Help."}, {Role: llm.User, Content: "Where is my order?"}}
}

var shopTools = []llm.Function{
	{Name: "order", Description: "Finds an order.", Parameters: json.RawMessage(`{"type":"object","properties":{"id":{"type":"integer"}}}`)},
	{Name: "hours", Description: "Says when we are open.", Parameters: json.RawMessage(`{"type":"object","properties":{}}`)},
}

// round has the model answer, and returns the conversation with that answer and a result for each of its calls.
func round(t *testing.T, chat *llm.Chat, said []llm.ChatMessage, images ...llm.Image) []llm.ChatMessage {
	t.Helper()
	m, err := chat.Answer(t.Context(), said, shopTools)
	if err != nil {
		t.Fatal(err)
	}
	said = append(slices.Clone(said), m)
	for _, call := range m.Calls {
		said = append(said, llm.ChatMessage{Role: llm.Tool, CallID: call.ID, Content: "result of " + call.Function.Arguments, Images: images})
	}
	return said
}

// stored returns a conversation as a job gives it back.
func stored(t *testing.T, said []llm.ChatMessage) (back []llm.ChatMessage) {
	t.Helper()
	text, err := json.Marshal(said)
	if err == nil {
		err = json.Unmarshal(text, &back)
	}
	if err != nil {
		t.Fatal(err)
	}
	return back
}

// lastRequest returns what s accepted last, and fails unless it has refused so many requests.
func lastRequest(t *testing.T, s *modeltest.Server, refusals int) modeltest.Request {
	t.Helper()
	all := s.Requests()
	if len(s.Refusals()) != refusals || len(all) == 0 {
		t.Fatalf("%d requests were accepted, and these refused: %q; want %d refused", len(all), s.Refusals(), refusals)
	}
	return all[len(all)-1]
}

// resultsIn checks that each result in a request belongs to its call, and returns their number.
func resultsIn(t *testing.T, r modeltest.Request) (n int) {
	t.Helper()
	var calls []llm.FunctionCall
	for _, m := range r.Messages {
		if calls = append(calls, m.Calls...); m.Role == llm.Tool {
			if m.CallID != calls[n].ID || !strings.HasPrefix(m.Content, "result of "+calls[n].Function.Arguments) {
				t.Errorf("the call %+v has the result %+v", calls[n], m)
			}
			n++
		}
	}
	return n
}

// thinksAndCalls is a model that makes two calls in each round.
func thinksAndCalls(r modeltest.Request) modeltest.Answer {
	n := len(r.Messages)
	return modeltest.Answer{
		Thinking: fmt.Sprintf("%s thinks <%d> …", r.Model, len(r.Thinking)), Text: "One moment.",
		Calls: []modeltest.Call{{Name: "order", Args: fmt.Sprintf(`{"id":%d}`, n)}, {Name: "hours"}},
	}
}

func TestContractText(t *testing.T) {
	const text = "Größe: 42 €,\n\n\"data: [DONE]\" and \"error\" 😀"
	eachForm(t, always(modeltest.Answer{Text: text, Thinking: "The floor is 310."}), func(t *testing.T, s *modeltest.Server) {
		m, err := s.Chat("m").Answer(t.Context(), opening(), nil)
		if err != nil || m.Role != llm.Assistant || m.Content != text || len(m.Calls) != 0 || *m.Usage != modeltest.Usage {
			t.Fatalf("got %+v with %+v, %v", m, m.Usage, err)
		}
		if r := lastRequest(t, s, 0); r.Model != "m" || r.System != "Help." || r.Last().Content != "Where is my order?" || r.Body["stream"] != true {
			t.Errorf("it read %+v", r)
		}
	})
}

func TestContractCalls(t *testing.T) {
	all := []modeltest.Call{{Name: "order", Args: `{"id":12345678901234567890,"note":"a \"b\" ü"}`}, {Name: "hours", Args: `{}`}, {Name: "order", Args: `{"id":2}`}}
	script := func(r modeltest.Request) modeltest.Answer {
		if len(r.Messages) == 1 {
			return modeltest.Answer{Calls: all[:1]}
		}
		return modeltest.Answer{Calls: all}
	}
	eachForm(t, script, func(t *testing.T, s *modeltest.Server) {
		said := round(t, s.Chat("m"), round(t, s.Chat("m"), opening()))
		var got []modeltest.Call
		for _, m := range said {
			for _, call := range m.Calls {
				got = append(got, modeltest.Call{Name: call.Function.Name, Args: call.Function.Arguments})
			}
		}
		if diff := cmp.Diff(slices.Concat(all[:1], all), got); diff != "" {
			t.Error(diff)
		}
		round(t, s.Chat("m"), said)
		if r := lastRequest(t, s, 0); len(r.Messages) != 7 || r.Last().Content != `result of {"id":2}` || !slices.Equal(r.Tools, []string{"order", "hours"}) {
			t.Errorf("it read %+v", r)
		}
	})
}

func TestContractReasoningSurvivesCallsAndResumes(t *testing.T) {
	eachForm(t, thinksAndCalls, func(t *testing.T, s *modeltest.Server) {
		said := round(t, s.Chat("m"), round(t, s.Chat("m"), opening()))
		said = append(stored(t, said), llm.ChatMessage{Role: llm.Assistant, Content: "Waiting."}, llm.ChatMessage{Role: llm.User, Content: "Approved."})
		round(t, s.Chat("m"), stored(t, round(t, s.Chat("m"), said)))
		r := lastRequest(t, s, 0)
		if want := []string{"m thinks <0> …", "m thinks <1> …", "m thinks <2> …"}; !slices.Equal(r.Thinking, want) || resultsIn(t, r) != 6 {
			t.Errorf("it read %+v, want the reasoning %q", r, want)
		}
	})
}

// TestContractEditedAnswer: the text and the calls of an answer count as its caller has left them.
func TestContractEditedAnswer(t *testing.T) {
	eachForm(t, thinksAndCalls, func(t *testing.T, s *modeltest.Server) {
		for _, edit := range []func(*llm.ChatMessage){
			func(m *llm.ChatMessage) { m.Calls[0].Function.Arguments = `{"shortened":"…"}` },
			func(m *llm.ChatMessage) { m.Content = "Edited." },
			func(m *llm.ChatMessage) { m.Calls = m.Calls[:1] },
		} {
			said := round(t, s.Chat("m"), opening())
			edit(&said[2])
			round(t, s.Chat("m"), said[:3+len(said[2].Calls)])
			if got := lastRequest(t, s, 0).Messages[1]; got.Content != said[2].Content || !slices.Equal(got.Calls, said[2].Calls) {
				t.Errorf("it read %+v, want %+v", got, said[2])
			}
		}
	})
}

func TestContractEmptyAnswerGoesBack(t *testing.T) {
	eachForm(t, always(modeltest.Answer{Thinking: "Hm."}), func(t *testing.T, s *modeltest.Server) {
		round(t, s.Chat("m"), append(round(t, s.Chat("m"), opening()), llm.ChatMessage{Role: llm.User, Content: "Well?"}))
		if got := lastRequest(t, s, 0).Last().Content; got != "Well?" {
			t.Errorf("it read %q", got)
		}
	})
}

// TestContractChangeOfModel: each model reads all calls and results, and only its own reasoning.
func TestContractChangeOfModel(t *testing.T) {
	eachAPI(t, func(t *testing.T, from llm.API) {
		for _, to := range append(slices.Clone(apis), "", "the same provider") {
			first := modeltest.New(from, thinksAndCalls)
			second := first
			if to != "the same provider" {
				second = modeltest.New(to, thinksAndCalls)
			}
			said := round(t, second.Chat("b"), round(t, second.Chat("b"), round(t, first.Chat("a"), opening())))
			if r := lastRequest(t, second, 0); !slices.Equal(r.Thinking, []string{"b thinks <0> …"}) || resultsIn(t, r) != 4 {
				t.Errorf("%s read %+v", to, r)
			}
			round(t, first.Chat("a"), stored(t, said))
			if r := lastRequest(t, first, 0); !slices.Equal(r.Thinking, []string{"a thinks <0> …"}) || resultsIn(t, r) != 6 {
				t.Errorf("after %s, it read %+v", to, r)
			}
		}
	})
}

func TestContractForeignCalls(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		said := opening()
		for i, ids := range [][]string{{"functions.order:0", strings.Repeat("x", 70)}, {"call_0", "call_0", ""}, {"call_0"}} {
			m, results := llm.ChatMessage{Role: llm.Assistant}, []llm.ChatMessage(nil)
			for j, id := range ids {
				call := llm.FunctionCall{ID: id}
				call.Function.Name, call.Function.Arguments = "shop.order", fmt.Sprintf(`{"id":%d}`, 10*i+j)
				m.Calls, results = append(m.Calls, call), append(results, llm.ChatMessage{Role: llm.Tool, CallID: id, Content: "result of " + call.Function.Arguments})
			}
			said = append(append(said, m), results...)
		}
		s := modeltest.New(api, always(modeltest.Answer{Text: "Done."}))
		round(t, s.Chat("m"), said)
		if r := lastRequest(t, s, 0); resultsIn(t, r) != 6 || said[2].Calls[0].ID != "functions.order:0" {
			t.Errorf("it read %+v; the caller has %+v", r, said)
		}
	})
}

// class names all that a caller can tell of an error.
func class(err error) string {
	var names []string
	add := func(name string, is bool) {
		if is {
			names = append(names, name)
		}
	}
	if later, is := errors.AsType[*llm.LaterError](err); is {
		add("later", true)
		add("limited", later.Limited)
		add("refused", later.Refused)
		add(later.After.String(), later.After > 0)
	}
	add("credit", errors.Is(err, llm.ErrNoCredit))
	add("overflow", errors.Is(err, llm.ErrContextLength))
	add("declined", errors.Is(err, llm.ErrDeclined))
	add("bad", errors.Is(err, llm.ErrBadRequest))
	add("aborted", errors.Is(err, llm.ErrAborted))
	add("other", err != nil && names == nil)
	return strings.Join(names, " ")
}

func TestContractFailures(t *testing.T) {
	script := func(r modeltest.Request) modeltest.Answer {
		return modeltest.Answer{Text: "The refund of forty euros is not possible.", Fault: modeltest.Fault(r.Model)}
	}
	eachForm(t, script, func(t *testing.T, s *modeltest.Server) {
		unknown := &llm.TokenUsage{}
		for fault, want := range map[modeltest.Fault]struct {
			class string
			usage *llm.TokenUsage
		}{
			modeltest.Overflow: {"overflow bad", nil}, modeltest.RateLimit: {"later limited 20s", nil},
			modeltest.NoCredit: {"later limited credit", nil}, modeltest.Down: {"later", nil},
			modeltest.Declined: {"declined", &modeltest.Usage}, modeltest.TooLong: {"other", &modeltest.Usage},
			modeltest.Broken: {"later", unknown}, modeltest.Ended: {"later", unknown}, modeltest.Stalled: {"later", unknown},
			modeltest.Failed: {"later", unknown},
		} {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				before := len(s.Requests())
				said := append(opening(), llm.ChatMessage{Role: llm.User, Content: "Look.", Images: []llm.Image{photo}})
				m, err := s.Chat(string(fault)).Answer(ctx, said, shopTools)
				if class(err) != want.class || m.Content != "" || !cmp.Equal(m.Usage, want.usage) || len(s.Requests()) != before+1 {
					t.Errorf("%s: got %q with %+v, and %q: %v; want %+v", fault, m.Content, m.Usage, class(err), err, want)
				}
			})
		}
		chat := s.Chat("m")
		chat.Key = func() string { return "another" }
		if _, err := chat.Answer(t.Context(), opening(), nil); class(err) != "later refused" {
			t.Errorf("with a wrong key: %q: %v", class(err), err)
		}
	})
}

// TestContractBrokenConnections has the faults of a stream on a real connection.
func TestContractBrokenConnections(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		for _, fault := range []modeltest.Fault{modeltest.Broken, modeltest.Ended, modeltest.Failed, modeltest.Stalled} {
			server := httptest.NewServer(modeltest.New(api, always(modeltest.Answer{Text: "The refund of forty euros is not possible.", Fault: fault})))
			chat := llm.Chat{API: api, Endpoint: llm.Endpoint{URL: server.URL + "/v1", Model: "m"}}
			if fault == modeltest.Stalled {
				chat.Stall = 50 * time.Millisecond
			}
			m, err := chat.Answer(t.Context(), opening(), nil)
			if class(err) != "later" || m.Content != "" || strings.Contains(err.Error(), "sent nothing for 50ms") != (fault == modeltest.Stalled) {
				t.Errorf("%s: got %q, %v", fault, m.Content, err)
			}
			server.Close()
		}
	})
}

func TestContractCallThatWasCutOff(t *testing.T) {
	cut := modeltest.Answer{Fault: modeltest.TooLong, Calls: []modeltest.Call{{Name: "hours"}, {Name: "order", Args: `{"only":{"id":1}}`}}}
	eachForm(t, always(cut), func(t *testing.T, s *modeltest.Server) {
		said := round(t, s.Chat("m"), opening())
		if calls := said[2].Calls; len(calls) != 2 || calls[0].Function.Arguments != "{}" || json.Valid([]byte(calls[1].Function.Arguments)) {
			t.Errorf("got %+v, want a last call that cannot be made", calls)
		}
		round(t, s.Chat("m"), said)
		lastRequest(t, s, 0)
	})
}

var photo = llm.Image{MediaType: "image/png", Data: "aGVsbG8="}

func TestContractImages(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		s := modeltest.New(api, thinksAndCalls)
		round(t, s.Chat("m"), stored(t, round(t, s.Chat("m"), opening(), photo, llm.Image{MediaType: "image/svg+xml", Data: "PHN2Zz4="})))
		r := lastRequest(t, s, 0)
		if got := slices.Concat(r.Messages[2].Images, r.Messages[3].Images); !slices.Equal(got, []llm.Image{photo, photo}) || !strings.Contains(r.Last().Content, "1 of 2 images left out") {
			t.Errorf("it read %+v", r.Messages)
		}

		s = modeltest.New(api, thinksAndCalls)
		s.NoImages = true
		said := round(t, s.Chat("m"), opening(), photo)
		round(t, s.Chat("m"), round(t, s.Chat("m"), said))
		r = lastRequest(t, s, 1)
		if len(r.Thinking) != 2 || !strings.Contains(r.Messages[2].Content, "you cannot see") || len(said[3].Images) != 1 {
			t.Errorf("it read %+v", r)
		}
	})
}

func TestContractOptionsAndHeaders(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		s := modeltest.New(api, always(modeltest.Answer{Text: "Done."}))
		chat := s.Chat("other")
		chat.Header = map[string][]string{"x-title": {"Shop"}}
		chat.Options = map[string]any{
			"temperature": 0.5, "tool_choice": json.RawMessage(`"auto"`), "stream_options": nil, "store": json.RawMessage("null"),
			"model": "x", "messages": nil, "input": "x", "system": "x", "instructions": "x", "tools": []any{}, "stream": false,
		}
		round(t, chat.Of("m"), opening())
		r := lastRequest(t, s, 0)
		_, stores := r.Body["store"]
		if r.Model != "m" || r.System != "Help." || len(r.Tools) != 2 || r.Body["stream"] != true || r.Header.Get("X-Title") != "Shop" ||
			r.Body["temperature"] != 0.5 || r.Body["tool_choice"] != "auto" || r.Body["stream_options"] != nil || stores {
			t.Errorf("it read %+v", r)
		}
		if _, err := chat.Answer(t.Context(), opening(), nil); err != nil {
			t.Errorf("without tools: %v", err)
		}
	})
}

func TestContractAlternativesAtTheTopOfASchema(t *testing.T) {
	eachAPI(t, func(t *testing.T, api llm.API) {
		const either = `{"$defs":{"byURL":{"properties":{"url":{"type":"string"}}}},"oneOf":[{"properties":{"id":{"type":"integer"}}},{"$ref":"#/$defs/byURL"}]}`
		s := modeltest.New(api, always(modeltest.Answer{Text: "Done."}))
		m, err := s.Chat("m").Answer(t.Context(), opening(), append(slices.Clone(shopTools), llm.Function{Name: "page", Parameters: json.RawMessage(either)}))
		if err != nil || m.Omitted != nil {
			t.Fatalf("left out %q: %v", m.Omitted, err)
		}
		tools, _ := json.Marshal(s.Requests()[0].Body["tools"])
		if !strings.Contains(string(tools), `"properties":{"id":{"type":"integer"},"url":{"type":"string"}}`) || !strings.Contains(string(tools), `\"oneOf\"`) {
			t.Errorf("it was offered %s", tools)
		}
	})
}
