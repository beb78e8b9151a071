package model_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// scriptedModel answers as a language model would, from a script. The last answer is repeated.
type scriptedModel struct {
	answers []string // messages
	read    []string // the last message of each question
	last    []llm.ChatMessage
}

func (l *scriptedModel) RoundTrip(r *http.Request) (*http.Response, error) {
	var asked struct{ Messages []llm.ChatMessage }
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
		return nil, err
	}
	for _, m := range asked.Messages {
		for _, c := range m.Calls {
			if !strings.HasPrefix(c.Function.Arguments, "{") || !json.Valid([]byte(c.Function.Arguments)) {
				return nil, errors.New("a call without arguments")
			}
		}
	}
	l.last = asked.Messages
	l.read = append(l.read, asked.Messages[len(asked.Messages)-1].Content)
	if len(l.answers) == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	body := `{"choices":[{"message":` + l.answers[0] + `}]}`
	if l.answers[0] == "" {
		body = `{"choices":[]}`
	}
	if len(l.answers) > 1 {
		l.answers = l.answers[1:]
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewBufferString(body))}, nil
}

// asks answers calls of tools.
type asks struct {
	runnertest.Calls
	do     func(tool string, args json.RawMessage) (json.RawMessage, error)
	fenced func() bool
}

func (a asks) Call(_ context.Context, _, tool string, args json.RawMessage) (json.RawMessage, error) {
	return a.do(tool, args)
}

func (a asks) Fence() error {
	if a.fenced() {
		return runner.ErrFenced
	}
	return nil
}

// TestModel: a language model reads the turn, calls tools and reads what they answer, until it is done.
func TestModel(t *testing.T) {
	t.Parallel()
	const call = `{"tool_calls":[{"id":"1","function":{"name":"recall","arguments":"{\"query\":\"boat\"}"}}]}`
	moved := errors.New("moved")
	recall := tool.New("recall", "Searches.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	for _, c := range []struct {
		name    string
		answers []string
		result  string
		err     error
		read    string // by the model at last
		reply   string // "" for an error
		failure string
	}{
		{"at once", []string{`{"content":"Done."}`}, "", nil, `"seat":"writer"`, `{"text":"Done."}`, ""},
		{"with a tool", []string{call, `{"content":"Found."}`}, `{"hits":[]}`, nil, `{"hits":[]}`, `{"text":"Found."}`, ""},
		{"a refused call", []string{call, `{"content":"Well."}`}, "", moved, "error: moved", `{"text":"Well."}`, ""},
		{"the seat moved", []string{call, `{"content":"Well."}`}, "", runner.ErrFenced, `"seat":"writer"`, "", runner.ErrFenced.Error()},
		{"the seat moved after a call", []string{call, `{"content":"Well."}`}, `moved`, nil, `"seat":"writer"`, "", runner.ErrFenced.Error()},
		{"a tool that it is not offered", []string{strings.Replace(call, "recall", "forget", 1), `{"content":"Well."}`}, "", nil, "no tool forget", `{"text":"Well."}`, ""},
		{"with nothing", []string{`{"content":" "}`}, "", nil, "Your answer was empty", "", "neither text nor a call"},
		{"without a message at first", []string{call, "", "", `{"content":"Found."}`}, `{}`, nil, `{}`, `{"text":"Found."}`, ""},
		{"without a message", []string{call, ""}, `{}`, nil, `{}`, "", "answers without a message"},
		{"in circles", []string{call}, `{}`, nil, `{}`, "", "24 rounds"},
		{"silent", nil, "", nil, `"seat":"writer"`, "", "was not done within 1m0s"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				l := &scriptedModel{answers: c.answers}
				m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Model: "m", Client: http.Client{Transport: l}}}, Timeout: time.Minute}
				called := false
				does := func(tool string, args json.RawMessage) (json.RawMessage, error) {
					called = true
					if tool != "recall" || string(args) != `{"query":"boat"}` {
						t.Errorf("called %s with %s", tool, args)
					}
					return json.RawMessage(c.result), c.err
				}
				reply, err := m.Run(t.Context(), runner.Request{Seat: "writer", Tools: []tool.Tool{recall}}, asks{do: does, fenced: func() bool { return called && c.result == "moved" }})
				if last := l.read[len(l.read)-1]; !strings.Contains(last, c.read) {
					t.Errorf("it read %q last, want %q", last, c.read)
				}
				if string(reply.JSON) != c.reply || (err == nil) != (c.failure == "") || err != nil && !strings.Contains(err.Error(), c.failure) {
					t.Errorf("got %s, %v; want %s, %q", reply.JSON, err, c.reply, c.failure)
				}
			})
		})
	}
}

// TestModelAsksLast: of the calls that a model makes at once, the question that ends the turn is made last. The model
// reads the results in the order of its calls.
func TestModelAsksLast(t *testing.T) {
	t.Parallel()
	l := &scriptedModel{answers: []string{`{"tool_calls":[{"id":"1","function":{"name":"ask"}},{"id":"2","function":{"name":"recall"}},{"id":"3","function":{"name":"send"}}]}`, `{"content":"Done."}`}}
	m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Model: "m", Client: http.Client{Transport: l}}}}
	var called []string
	does := func(tool string, _ json.RawMessage) (json.RawMessage, error) {
		called = append(called, tool)
		return json.RawMessage(`"from ` + tool + `"`), nil
	}
	tools := []tool.Tool{{Name: "ask"}, {Name: "recall"}, {Name: "send"}}
	if _, err := m.Run(t.Context(), runner.Request{Seat: "writer", Tools: tools}, asks{do: does, fenced: func() bool { return false }}); err != nil || !slices.Equal(called, []string{"recall", "send", "ask"}) || l.read[1] != `"from send"` {
		t.Errorf("it called %q and read %q, %v", called, l.read, err)
	}
}

// TestModelGoesOnAfterOddArguments: what a model writes instead of a JSON object is not in the conversation that its
// endpoint reads next.
func TestModelGoesOnAfterOddArguments(t *testing.T) {
	t.Parallel()
	for _, args := range []string{``, `null`, `[1]`, `"boat"`, `{"query":`, `{"query":1} {}`} {
		written, _ := json.Marshal(args)
		l := &scriptedModel{answers: []string{`{"tool_calls":[{"id":"1","function":{"name":"recall","arguments":` + string(written) + `}}]}`, `{"content":"Done."}`}}
		m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Model: "m", Client: http.Client{Transport: l}}}}
		refuses := func(string, json.RawMessage) (json.RawMessage, error) { return nil, errors.New("write them again") }
		reply, err := m.Run(t.Context(), runner.Request{Seat: "writer", Tools: []tool.Tool{{Name: "recall"}}, Attempt: 1}, asks{do: refuses, fenced: func() bool { return false }})
		if err != nil || string(reply.JSON) != `{"text":"Done."}` {
			t.Errorf("after %s: %s, %v", args, reply.JSON, err)
		}
	}
}

// TestReviewer: a reviewer has the model mend its answer, and an answer that it refuses fails the turn.
func TestReviewer(t *testing.T) {
	t.Parallel()
	verdict := func(says, why string) string {
		args, _ := json.Marshal(`{"verdict":"` + says + `","why":"` + why + `"}`)
		return `{"tool_calls":[{"id":"1","function":{"name":"verdict","arguments":` + string(args) + `}}]}`
	}
	const draft, final = `{"content":"Monday"}`, `{"content":"Tuesday"}`
	for name, c := range map[string]struct {
		answers []string
		want    string // "" for an error,
		fails   string // this one
	}{
		"it will do":         {[]string{draft, verdict("done", "")}, `{"text":"Monday"}`, ""},
		"it is mended":       {[]string{draft, verdict("again", "Look at the calendar."), final, verdict("done", "")}, `{"text":"Tuesday"}`, ""},
		"it cannot be":       {[]string{draft, verdict("failed", "There is no calendar.")}, "", "refuses the answer of the model m: There is no calendar."},
		"it is never enough": {[]string{draft, verdict("again", "No."), draft, verdict("again", "No."), draft, verdict("again", "No."), draft, verdict("again", "Never.")}, "", "Never."},
		"no verdict":         {[]string{draft, `{"content":"Nice."}`}, "", "gave no verdict: Nice."},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := &scriptedModel{answers: c.answers}
			m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Model: "m", Client: http.Client{Transport: l}}}, Review: "Days must be right."}
			reply, err := m.Run(t.Context(), runner.Request{Seat: "writer"}, asks{fenced: func() bool { return false }})
			if string(reply.JSON) != c.want || (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) {
				t.Errorf("%s: got %s, %v; want %s %s", name, reply.JSON, err, c.want, c.fails)
			}
			if name == "it is mended" && !strings.Contains(l.read[2], "A reviewer objects: Look at the calendar.") {
				t.Errorf("the model read %q", l.read)
			}
		})
	}
}

// away is an endpoint that is not available until then.
type away struct {
	until  time.Time
	status int // that it answers with; 0: it does not answer
	model  *scriptedModel
}

func (a away) RoundTrip(r *http.Request) (*http.Response, error) {
	if time.Now().Before(a.until) && len(a.model.read) > 0 {
		if a.status != 0 {
			return &http.Response{StatusCode: a.status, Body: http.NoBody}, nil
		}
		return nil, errors.New("connection refused")
	}
	return a.model.RoundTrip(r)
}

// TestModelWaitsForItsEndpoint: a turn in which the model has called a tool is not given up because the
// endpoint is away for a while, and a later attempt waits from the beginning. The first attempts say at once
// what is wrong, and so do all if the endpoint refuses the URL, the key or the model.
func TestModelWaitsForItsEndpoint(t *testing.T) {
	t.Parallel()
	const call = `{"tool_calls":[{"id":"1","function":{"name":"recall","arguments":"{}"}}]}`
	recall := tool.New("recall", "Searches.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	for _, c := range []struct {
		name    string
		answers []string
		asked   []string // by earlier turns
		attempt int
		status  int
		fails   bool
	}{
		{"after a call", []string{call, `{"content":"Done."}`}, nil, 1, 0, false},
		{"refused after a call", []string{call, `{"content":"Done."}`}, nil, 1, 401, false},
		{"at once", []string{`{"content":"Done."}`}, []string{"x"}, 2, 0, true},
		{"at a later attempt", []string{`{"content":"Done."}`}, []string{"x"}, 3, 0, false},
		{"busy", []string{`{"content":"Done."}`}, []string{"x"}, 3, 429, false},
		{"broken", []string{`{"content":"Done."}`}, []string{"x"}, 3, 503, false},
		{"a wrong key", []string{`{"content":"Done."}`}, []string{"x"}, 3, 401, true},
		{"a wrong URL", []string{`{"content":"Done."}`}, []string{"x"}, 3, 404, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				endpoint := away{time.Now().Add(5 * time.Minute), c.status, &scriptedModel{answers: c.answers, read: c.asked}}
				m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}}
				does := func(string, json.RawMessage) (json.RawMessage, error) { return json.RawMessage(`{}`), nil }
				reply, err := m.Run(t.Context(), runner.Request{Seat: "writer", Attempt: c.attempt, Tools: []tool.Tool{recall}}, asks{do: does, fenced: func() bool { return false }})
				if c.fails != (err != nil) || !c.fails && string(reply.JSON) != `{"text":"Done."}` {
					t.Errorf("got %s, %v", reply.JSON, err)
				}
			})
		})
	}
}

// TestAKeyThatIsRevokedInMidTurn makes the mail run again, knowing its calls, instead of failing at the timeout.
func TestAKeyThatIsRevokedInMidTurn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		recall := tool.New("recall", "Searches.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
		endpoint := away{time.Now().Add(time.Hour), 401, &scriptedModel{answers: []string{`{"tool_calls":[{"id":"1","function":{"name":"recall","arguments":"{}"}}]}`}}}
		m := model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: endpoint}}}}
		does := func(string, json.RawMessage) (json.RawMessage, error) { return json.RawMessage(`{}`), nil }
		_, err := m.Run(t.Context(), runner.Request{Seat: "writer", Attempt: 1, Tools: []tool.Tool{recall}}, asks{do: does, fenced: func() bool { return false }})
		if !errors.As(err, new(*runner.WaitError)) || !strings.Contains(err.Error(), "401") {
			t.Errorf("got %v", err)
		}
	})
}
