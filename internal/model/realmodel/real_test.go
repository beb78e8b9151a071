package realmodel_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/process/fleettest"
)

var (
	tenure    = flag.String("real.tenure", "", "path of the program; empty skips the tests that need a model")
	cache     = flag.String("real.cache", "", "folder for the models")
	ollama    = flag.String("real.ollama", "ollama", "the program that serves them")
	threads   = flag.Int("real.threads", 0, "threads of a model; 0 lets Ollama choose")
	maxTokens = flag.Int("real.tokens", 128, "tokens of an answer")
	serverURL = flag.String("real.url", "", "a server that runs already, without /v1, in place of Ollama")
	modelName = flag.String("real.model", "", "its model")
	width     = flag.Int("real.width", 384, "numbers in a vector of the embedding model")
	sets      = flag.String("real.sets", "../../../recall/testdata/*.jsonl", "list of patterns for files of rows and questions")
)

func TestMain(m *testing.M) { fleettest.Main(m) }

func needModels(t *testing.T) {
	t.Helper()
	if *tenure == "" {
		t.Skip("run make real-model")
	}
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
}

var loops = []struct {
	name string
	play func(*testing.T, model, *shop, conversation) []string
}{{"bare", playBare}, {"tenure", playTenure}}

// score counts conversations.
type score struct {
	played, passed, called int
	failed                 map[string]int // by check
}

func (s *score) add(failed []string, log []shopCall) {
	if s.played++; s.failed == nil {
		s.failed = map[string]int{}
	}
	if len(failed) == 0 {
		s.passed++
	}
	if len(log) > 0 {
		s.called++
	}
	for _, check := range failed {
		s.failed[check]++
	}
}

func (s score) String() string {
	text := fmt.Sprintf("%d of %d passed, %d called the shop; by check:", s.passed, s.played, s.called)
	for _, check := range checks {
		text += fmt.Sprintf(" %s %d", check, s.played-s.failed[check])
	}
	return text
}

// TestConversations plays the shop's conversations in a bare loop and in Tenure. Of those that are held out, it shows
// only the sum.
func TestConversations(t *testing.T) {
	needModels(t)
	m, all := languageModel(t, ""), readCases(t)
	var tuning, held [2]score
	for l, loop := range loops {
		for i, c := range all.Conversations {
			t.Run(loop.name+"/"+c.Name, func(t *testing.T) {
				s := &shop{orders: all.Orders}
				replies := loop.play(t, m, s, c)
				failed := judge(c, all.Orders, s.calls(), replies)
				if heldOut(i) {
					held[l].add(failed, s.calls())
					return
				}
				tuning[l].add(failed, s.calls())
				t.Logf("fails %q with the calls %v and the replies %.300q", failed, s.calls(), replies)
			})
		}
	}
	for l, loop := range loops {
		t.Logf("%-6s for tuning: %v", loop.name, tuning[l])
		t.Logf("%-6s held out:   %v", loop.name, held[l])
	}
	switch {
	case tuning[0].called+held[0].called == 0:
		t.Log("the model calls no tool even in the bare loop, so these scores say nothing about Tenure's instructions")
	case held[1].passed < held[0].passed:
		t.Error("the model does worse in Tenure: look at the other conversations, and mend instructions, tool descriptions or the turn's format")
	}
}

// TestScriptedModel is the control: a model that does everything right passes every conversation in both loops.
func TestScriptedModel(t *testing.T) {
	needModels(t)
	all := readCases(t)
	for _, loop := range loops {
		for _, c := range all.Conversations {
			t.Run(loop.name+"/"+c.Name, func(t *testing.T) {
				s := &shop{orders: all.Orders}
				replies := loop.play(t, scripted(t, goodCalls(c, all.Orders), c.Good), s, c)
				if failed := judge(c, all.Orders, s.calls(), replies); len(failed) > 0 {
					t.Errorf("fails %q with the calls %v and the replies %q", failed, s.calls(), replies)
				}
			})
		}
	}
}

// scripted serves a model that makes these calls, and from then on gives this answer.
func scripted(t *testing.T, calls []shopCall, answer string) model {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		message := object{"role": "assistant", "content": answer}
		if n := int(requests.Add(1)); n <= len(calls) {
			args, _ := json.Marshal(calls[n-1])
			function := object{"name": "shop__" + calls[n-1].Tool, "arguments": string(args)}
			message = object{"role": "assistant", "tool_calls": []object{{"id": fmt.Sprint("call-", n), "type": "function", "function": function}}}
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(object{"choices": []object{{"finish_reason": "stop", "message": message}}})
	}))
	t.Cleanup(server.Close)
	return model{server.URL, "scripted"}
}

// TestProtocols has a real server stream a call and then an answer in each protocol. It tests the wire and not the model,
// which is shown the call to make.
func TestProtocols(t *testing.T) {
	needModels(t)
	m, all := languageModel(t, `{"name": "shop__get_order", "arguments": {"order": "B-22"}}`), readCases(t)
	const prompt = "Look the order up, and say in one sentence where it is."
	for _, api := range []string{"openai-chat", "openai-responses", "anthropic"} {
		t.Run(api, func(t *testing.T) {
			s := &shop{orders: all.Orders}
			n := startNode(t, m, api, prompt, s, object{"seat_tools": []string{}, "approve": []string{}, "tools": object{"shop": []string{"get_order"}}})
			reply, ok := n.write("mail", "Where is order B-22?")
			if !ok || strings.TrimSpace(reply) == "" || !slices.Contains(s.calls(), shopCall{Tool: "get_order", Order: "B-22"}) {
				t.Error("want the order looked up, and a reply")
			}
			t.Logf("calls %v, reply %q", s.calls(), reply)
		})
	}
}
