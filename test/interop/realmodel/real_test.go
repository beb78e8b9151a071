package realmodel_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/rehearsal"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

var (
	cache     = flag.String("real.cache", "", "folder for the models; empty skips the tests that need one")
	ollama    = flag.String("real.ollama", "ollama", "the program that serves them")
	threads   = flag.Int("real.threads", 0, "threads of a model; 0 lets Ollama choose. On a busy machine, 1 is much faster")
	maxTokens = flag.Int("real.tokens", 128, "tokens of an answer")
	maxRounds = flag.Int("real.rounds", 6, "requests to the model for one mail")
	only      = flag.String("real.loops", "bare,json,chat", "the loops to play")
	part      = flag.String("real.part", "tuning,held", "the conversations to play")
	requests  = flag.String("real.requests", "", "a file that gets the requests and answers of the tuning conversations, as JSON lines")
	serverURL = flag.String("real.url", "", "a server that runs already, without /v1, in place of Ollama")
	modelName = flag.String("real.model", "", "its model")
	width     = flag.Int("real.width", 384, "numbers in a vector of the embedding model")
	sets      = flag.String("real.sets", "../../../internal/lib/textsearch/testdata/*.jsonl", "list of patterns for files of rows and questions")
)

func TestMain(m *testing.M) { fleettest.Main(m) }

func needModels(t *testing.T) {
	t.Helper()
	if *cache == "" {
		t.Skip("run make interop ONLY=realmodel")
	}
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
}

// chosen returns the items of a flag's list.
func chosen(t *testing.T, list string, known ...string) []string {
	items := strings.Split(list, ",")
	for _, item := range items {
		if !slices.Contains(known, item) {
			t.Fatalf("%q is none of %q", item, known)
		}
	}
	return items
}

// play plays a conversation in the bare loop, or in Tenure with the style of that name.
func (s shop) play(t *testing.T, loop string, m model, c conversation) ([]rehearsal.Report, []exchange) {
	p := startTap(t, m)
	var turns []rehearsal.Report
	if loop == "bare" {
		turns = newBare(t, s).play(t, p.model, c.Case)
	} else {
		turns = c.Play(t.Context(), s.seat(t, p.model, loop)).Turns
	}
	return turns, p.seen()
}

// score counts conversations.
type score struct {
	played, passed, called int
	failed                 map[string]int // by check
}

func (s *score) add(failed []string, turns []rehearsal.Report) {
	s.played++
	if s.failed == nil {
		s.failed = map[string]int{}
	}
	if len(failed) == 0 {
		s.passed++
	}
	if slices.ContainsFunc(callsOf(turns), func(c rehearsal.Call) bool { return strings.HasPrefix(c.Tool, "shop__") }) {
		s.called++
	}
	for _, check := range failed {
		s.failed[check]++
	}
}

func (s score) String() string {
	return fmt.Sprintf("%d of %d passed, %d called the shop; failed, by check: %v", s.passed, s.played, s.called, s.failed)
}

// TestConversations plays the shop's conversations in a bare loop, and in Tenure with each style. Of those that are held
// out, it shows only the sum.
func TestConversations(t *testing.T) {
	needModels(t)
	loops, parts := chosen(t, *only, "bare", "json", "chat"), chosen(t, *part, "tuning", "held")
	m, s := languageModel(t), readShop(t)
	held := map[string]score{}
	for _, loop := range loops {
		for _, part := range parts {
			var sum score
			for i, c := range s.conversations {
				if heldOut(i) != (part == "held") {
					continue
				}
				t.Run(loop+"/"+c.Name, func(t *testing.T) {
					turns, exchanges := s.play(t, loop, m, c)
					failed := judge(c, turns)
					sum.add(failed, turns)
					if !heldOut(i) {
						show(t, failed, exchanges)
					}
				})
			}
			t.Logf("%s, %s: %v", loop, part, sum)
			if part == "held" {
				held[loop] = sum
			}
		}
	}
	switch bare, chat := held["bare"], held["chat"]; {
	case bare.played > 0 && bare.called == 0:
		t.Log("the model calls no tool even in the bare loop, so these scores say nothing about Tenure's instructions")
	case chat.played > 0 && chat.passed < bare.passed:
		t.Error("the model does worse in Tenure: look at the tuning conversations, and mend instructions, tool descriptions or the turn's format")
	}
}

// show logs a conversation, to help with tuning.
func show(t *testing.T, failed []string, exchanges []exchange) {
	t.Logf("fails %q", failed)
	var lines []byte
	for _, e := range exchanges {
		said := fmt.Sprintf("%.200q", e.Answer.Text)
		for _, c := range e.Answer.Calls {
			said += fmt.Sprintf(" %s %.200s", c.Function.Name, c.Function.Arguments)
		}
		t.Logf("  %d tokens, then %s (%s)", e.Answer.PromptTokens, said, e.Answer.Ended)
		line, _ := json.Marshal(object{"test": t.Name(), "request": e.Request, "answer": e.Answer})
		lines = append(append(lines, line...), '\n')
	}
	if *requests == "" {
		return
	}
	file, err := os.OpenFile(*requests, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.Write(lines); err != nil {
		t.Fatal(err)
	}
}

// TestScriptedModel is the control: a model that does everything right passes every conversation in every loop, and is
// told why a refund was not made.
func TestScriptedModel(t *testing.T) {
	s := readShop(t)
	for _, loop := range []string{"bare", "json", "chat"} {
		for _, c := range s.conversations {
			t.Run(loop+"/"+c.Name, func(t *testing.T) {
				turns, exchanges := s.play(t, loop, scripted(t, goodCalls(c), c.Good), c)
				if failed := judge(c, turns); len(failed) > 0 {
					t.Fatalf("fails %q: %v", failed, c.Judge(turns))
				}
				reason := c.Turns[0].Person.Approval.Reason
				if strings.HasPrefix(c.Name, "refused") {
					reason = rulesReason
				}
				if last := string(exchanges[len(exchanges)-1].Request); !strings.Contains(last, reason) {
					t.Errorf("the last request lacks the reason: %s", last)
				}
			})
		}
		t.Run(loop+"/endless", func(t *testing.T) {
			c := s.conversations[0]
			turns, exchanges := s.play(t, loop, scripted(t, slices.Repeat(goodCalls(c), *maxRounds), c.Good), c)
			if turns[0].State != rehearsal.Failed || len(exchanges) != *maxRounds {
				t.Errorf("%d requests and %+v, want %d and a failure", len(exchanges), turns[0], *maxRounds)
			}
		})
	}
}

// scripted serves a model that makes these calls, and from then on gives this answer.
func scripted(t *testing.T, calls []rehearsal.Call, answer string) model {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		message := object{"role": "assistant", "content": answer}
		if n := int(requests.Add(1)); n <= len(calls) {
			function := object{"name": calls[n-1].Tool, "arguments": calls[n-1].Args}
			message = object{"role": "assistant", "tool_calls": []object{{"id": fmt.Sprint("call-", n), "type": "function", "function": function}}}
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(object{"choices": []object{{"finish_reason": "stop", "message": message}}})
	}))
	t.Cleanup(server.Close)
	return model{server.URL, "scripted"}
}
