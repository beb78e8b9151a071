package model_test

import (
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// TestModelIsCorrectedInEachProtocol: providers accept the conversation that follows an empty answer.
func TestModelIsCorrectedInEachProtocol(t *testing.T) {
	t.Parallel()
	for _, api := range modelAPIs {
		script := []modeltest.Answer{{Thinking: "Hm.", Calls: []modeltest.Call{{Name: "look"}}}, {Thinking: "Hm."}, {}, {Text: "Seen."}}
		server := modeltest.New(api, func(modeltest.Request) (a modeltest.Answer) { a, script = script[0], script[1:]; return a })
		does := func(string, json.RawMessage) (json.RawMessage, error) { return []byte(`{}`), nil }
		req := runner.Request{Tools: []tool.Tool{{Name: "look", Args: json.RawMessage(`{"type":"object"}`)}}}
		reply, err := model.Model{Chat: server.Chat("m"), Task: "Look."}.Run(t.Context(), req, asks{do: does, fenced: func() bool { return false }})
		if err != nil || reply.Did.Account != "Seen." || len(server.Refusals()) > 0 {
			t.Errorf("%s: %s, %v; refused: %q", api, reply.JSON, err, server.Refusals())
		}
	}
}

// TestModelRunsManyTurnsAtOnce: turns that share a Model and its tools do not mix.
func TestModelRunsManyTurnsAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := modeltest.New(llm.ChatCompletions, func(r modeltest.Request) modeltest.Answer {
			if r.Last().Role == llm.Tool {
				return modeltest.Answer{Text: "<think>Hm.</think>" + r.Last().Content}
			}
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__read"}, {Name: "shop__read"}}}
		})
		m := model.Model{Chat: server.Chat("m"), Task: "Read."}
		tools := []tool.Tool{{Name: "shop__read", Hints: []byte(`{}`), Args: json.RawMessage(`{"type":"object"}`)}}
		var turns sync.WaitGroup
		for i := range 100 {
			turns.Go(func() {
				does := func(string, json.RawMessage) (json.RawMessage, error) { return json.Marshal(i) }
				if reply, err := m.Run(t.Context(), runner.Request{Tools: tools}, asks{do: does, fenced: func() bool { return false }}); err != nil || reply.Did.Account != fmt.Sprint(i) {
					t.Errorf("turn %d: %s, %v", i, reply.JSON, err)
				}
			})
		}
		turns.Wait()
	})
}

// TestModelWaitsForASlowMachine: a role with a long timeout bears a longer silence.
func TestModelWaitsForASlowMachine(t *testing.T) {
	t.Parallel()
	for timeout, want := range map[time.Duration]time.Duration{0: 5 * time.Minute, 8 * time.Minute: 5 * time.Minute, time.Hour: 30 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			server := modeltest.New(llm.ChatCompletions, func(modeltest.Request) modeltest.Answer {
				return modeltest.Answer{Text: "Seen.", Fault: modeltest.Stalled}
			})
			began := time.Now()
			_, err := model.Model{Chat: server.Chat("m"), Task: "Look.", Timeout: timeout}.Run(t.Context(), runner.Request{}, asks{fenced: func() bool { return false }})
			if took := time.Since(began); err == nil || took != want {
				t.Errorf("with a timeout of %v: %v after %v, want a failure after %v", timeout, err, took, want)
			}
		})
	}
}
