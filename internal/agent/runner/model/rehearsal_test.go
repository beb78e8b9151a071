package model_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/turn"
)

// pastOnly is a memory with nothing but a conversation's past.
type pastOnly struct {
	turn.Memory
	past chatPast
}

func (m *pastOnly) Open(t *turn.Turn) { t.Recollection = &m.past }

// rehearsalOf returns a rehearsal with the tools recall and look, which note their calls in made.
func rehearsalOf(m runner.Runner, made *[]string) turn.Rehearsal {
	r := turn.Rehearsal{
		Runner: m, Memory: &pastOnly{}, Fence: func() error { return nil },
		Around: func(ctx context.Context, _ *turn.Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
			return next(ctx)
		},
	}
	for _, name := range []string{"recall", "look"} {
		r.Tools = append(r.Tools, tool.OfServer(tool.Tool{Name: name}, func(_ context.Context, args json.RawMessage) (json.RawMessage, error) {
			*made = append(*made, name+string(args))
			return json.RawMessage(`"new result"`), nil
		}))
	}
	return r
}

func rehearsedTurn() *turn.Turn {
	t := &turn.Turn{Request: runnertest.Request(), Run: "run", Began: time.Now()}
	t.Attempt = 1
	return t
}

func (l *scriptedModel) asModel() model.Model {
	return model.Model{Chat: &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Model: "m", Client: http.Client{Transport: l}}}, History: 100}
}

const callsRecall = `{"tool_calls":[{"id":"1","function":{"name":"recall","arguments":"{}"}}]}`

// It has no record to read or purge, although the history is too long.
func TestARehearsalReadsTheHistoryThatItIsGiven(t *testing.T) {
	t.Parallel()
	var made []string
	l := &scriptedModel{answers: []string{callsRecall, `{"content":"Done."}`}}
	r := rehearsalOf(l.asModel(), &made)
	earlier := r.Run(t.Context(), rehearsedTurn())
	if earlier.Err != nil || earlier.Exchange == nil || len(earlier.Steps) < 3 || len(made) != 1 {
		t.Fatalf("after the calls %q: %+v", made, earlier)
	}
	m := l.asModel()
	m.History = len(earlier.Exchange.Messages) // tokens for four of them
	r.Runner = m
	r.History = map[string]events.ExchangeKept{}
	for i := range 5 {
		x := *earlier.Exchange
		x.Began, x.Messages = time.Unix(int64(i), 0), []byte(strings.Replace(string(x.Messages), "Done.", fmt.Sprint("Old ", i), 1))
		r.History[fmt.Sprint("w", i)] = x
	}
	done := r.Run(t.Context(), rehearsedTurn())
	if read := fmt.Sprint(l.last); done.Err != nil || !strings.Contains(read, "Old 4") || strings.Contains(read, "Old 0") {
		t.Errorf("the model read %s: %v", read, done.Err)
	}
}

func TestAFencedRehearsalAsksNoMore(t *testing.T) {
	t.Parallel()
	var made []string
	l := &scriptedModel{answers: []string{callsRecall, `{"content":"Done."}`}}
	r := rehearsalOf(l.asModel(), &made)
	moved := errors.New("moved")
	r.Fence = func() error {
		if len(made) > 0 {
			return moved
		}
		return nil
	}
	if done := r.Run(t.Context(), rehearsedTurn()); !errors.Is(done.Err, moved) || len(l.read) != 1 {
		t.Errorf("after %d requests: %v", len(l.read), done.Err)
	}
}

// givenRound returns the steps of an answer with one call.
func givenRound(name, args string, outcome events.CallOutcome) []events.TurnStep {
	message := plainJSON(map[string]any{"role": "assistant", "tool_calls": []any{map[string]any{"id": "1", "function": map[string]string{"name": name, "arguments": args}}}})
	return []events.TurnStep{
		{Kind: events.StepAnswer, Calls: 1, Message: message},
		{Kind: events.StepCall, CallID: "1", Tool: name, Input: []byte(args), Output: plainJSON("old result of " + name + " " + string(outcome)), Outcome: string(outcome)},
	}
}

func TestGivenRoundsRepeatOnlyTheNamedCallsThatWereMade(t *testing.T) {
	t.Parallel()
	var made []string
	l := &scriptedModel{answers: []string{`{"content":"Asked."}`}}
	given := slices.Concat(givenRound("recall", `{"n":1}`, events.CallMade), givenRound("look", `{"n":2}`, events.CallMade), givenRound("recall", `{"n":3}`, events.CallRefused))
	r := rehearsalOf(l.asModel().Given(given, []string{"recall"}), &made)
	done := r.Run(t.Context(), rehearsedTurn())
	if done.Err != nil || done.Exchange == nil || len(l.read) > 0 || !slices.Equal(made, []string{`recall{"n":1}`}) {
		t.Fatalf("after %d requests and the calls %q: %+v", len(l.read), made, done)
	}
	for text, want := range map[string]bool{"new result": true, "old result of recall made": false, "old result of look made": true} {
		if strings.Contains(string(done.Reply.Messages), text) != want {
			t.Errorf("want %q: %t in %s", text, want, done.Reply.Messages)
		}
	}
	if !strings.Contains(string(given[1].Output), "old") {
		t.Errorf("the given step has become %+v", given[1])
	}
}

func TestGivenRoundsEndWithTheirAnswerUnlessTheyAreDamaged(t *testing.T) {
	t.Parallel()
	given := append(givenRound("look", `{}`, events.CallMade), events.TurnStep{Kind: events.StepAnswer, Text: "Found."})
	r := rehearsalOf(model.Model{}.Given(given, nil), new([]string))
	if done := r.Run(t.Context(), rehearsedTurn()); done.Err != nil || string(done.Reply.JSON) != `{"text":"Found."}` || done.Exchange != nil {
		t.Errorf("without a history: %+v", done)
	}
	given[1].CallID = "other"
	if done := r.Run(t.Context(), rehearsedTurn()); done.Err == nil {
		t.Errorf("with a result that has no call: %+v", done)
	}
}

func TestARehearsalWaitsOnlyForARateLimit(t *testing.T) {
	for status, waits := range map[int]bool{http.StatusTooManyRequests: true, http.StatusPaymentRequired: false, http.StatusServiceUnavailable: false} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			m := modelBehind(func(context.Context, string) *http.Response {
				if time.Since(began) < 20*time.Second {
					return runnertest.Response(status, `{"error":{"message":"No."}}`)
				}
				return nil
			})
			m.Timeout = 24 * time.Hour
			if _, err := m.Run(t.Context(), rehearsedTurn().Request, runnertest.Calls{}); err == nil {
				t.Fatalf("after %d, a live turn has waited in its first attempt", status)
			}
			if done := rehearsalOf(m, new([]string)).Run(t.Context(), rehearsedTurn()); (done.Err == nil) != waits {
				t.Errorf("after %d it ends with %v", status, done.Err)
			}
		})
	}
}
