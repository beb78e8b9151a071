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

	"github.com/seat-tenure/tenure/process/fleettest"
)

var (
	tenure    = flag.String("real.tenure", "", "path of the program; empty skips the tests that need a model")
	cache     = flag.String("real.cache", "", "folder for the models")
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

// A loop plays a conversation, and returns the replies.
type loop struct {
	name string
	play func(*testing.T, *tap, *shop, conversation) []string
}

func chosenLoops(t *testing.T) (loops []loop) {
	for _, name := range chosen(t, *only, "bare", "json", "chat") {
		var tools json.RawMessage
		if name == "bare" {
			tools = offeredTools(t)
		}
		loops = append(loops, loop{name, func(t *testing.T, p *tap, s *shop, c conversation) []string {
			switch name {
			case "bare":
				return playBare(t, tools, p, s, c)
			case "json": // the default, which releases without the key have too
				return playTenure(t, "", p, s, c)
			}
			return playTenure(t, name, p, s, c)
		}})
	}
	return loops
}

func (l loop) run(t *testing.T, m model, c conversation) (outcome, []exchange) {
	p, s := startTap(t, m), newShop(t)
	replies := l.play(t, p, s, c)
	return outcome{p.asked(), s.calls(), replies}, p.seen()
}

// score counts conversations.
type score struct {
	played, passed, called int
	failed                 map[string]int // by check
}

func (s *score) add(failed []string, asked []shopCall) {
	if s.played++; s.failed == nil {
		s.failed = map[string]int{}
	}
	if len(failed) == 0 {
		s.passed++
	}
	if len(asked) > 0 {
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

// TestConversations plays the shop's conversations in a bare loop, and in Tenure with each style. Of those that are held
// out, it shows only the sum.
func TestConversations(t *testing.T) {
	needModels(t)
	loops, parts := chosenLoops(t), chosen(t, *part, "tuning", "held")
	m := languageModel(t)
	_, all := readCases(t)
	held := map[string]score{}
	for _, l := range loops {
		for _, part := range parts {
			var sum score
			for i, c := range all {
				if heldOut(i) != (part == "held") {
					continue
				}
				t.Run(l.name+"/"+c.Name, func(t *testing.T) {
					got, exchanges := l.run(t, m, c)
					failed := judge(c, got)
					if sum.add(failed, got.asked); !heldOut(i) {
						show(t, failed, got, exchanges)
					}
				})
			}
			if t.Logf("%s, %s: %v", l.name, part, sum); part == "held" {
				held[l.name] = sum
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

// show logs a conversation for whoever tunes.
func show(t *testing.T, failed []string, got outcome, exchanges []exchange) {
	t.Logf("fails %q with the shop's log %v and the replies %.300q", failed, got.made, got.replies)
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
	needModels(t)
	_, all := readCases(t)
	for _, l := range chosenLoops(t) {
		for _, c := range all {
			t.Run(l.name+"/"+c.Name, func(t *testing.T) {
				got, exchanges := l.run(t, scripted(t, goodCalls(c), c.Good), c)
				if failed := judge(c, got); len(failed) > 0 {
					t.Fatalf("fails %q with %+v", failed, got)
				}
				last := string(exchanges[len(exchanges)-1].Request)
				if !strings.Contains(last, c.Denied) || c.Refused && !strings.Contains(last, rulesReason) {
					t.Errorf("the last request lacks the reason: %s", last)
				}
			})
		}
		t.Run(l.name+"/endless", func(t *testing.T) {
			calls := slices.Repeat([]shopCall{{Tool: "get_order", Order: "B-22"}}, *maxRounds)
			got, exchanges := l.run(t, scripted(t, calls, "At last."), all[0])
			if len(got.replies) > 0 || len(exchanges) != *maxRounds {
				t.Errorf("%d requests and the replies %q, want %d and none", len(exchanges), got.replies, *maxRounds)
			}
		})
	}
}

// scripted serves a model that makes these calls, and from then on gives this answer.
func scripted(t *testing.T, calls []shopCall, answer string) model {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		message := object{"role": "assistant", "content": answer}
		if n := int(requests.Add(1)); n <= len(calls) {
			function := object{"name": "shop__" + calls[n-1].Tool, "arguments": string(calls[n-1].args())}
			message = object{"role": "assistant", "tool_calls": []object{{"id": fmt.Sprint("call-", n), "type": "function", "function": function}}}
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(object{"choices": []object{{"finish_reason": "stop", "message": message}}})
	}))
	t.Cleanup(server.Close)
	return model{server.URL, "scripted"}
}

// TestProtocols has a real server stream a call and then an answer in each protocol.
func TestProtocols(t *testing.T) {
	needModels(t)
	m := languageModel(t)
	const prompt = "Look the order up, and say in one sentence where it is."
	for _, api := range []string{"openai-chat", "openai-responses", "anthropic"} {
		t.Run(api, func(t *testing.T) {
			s := newShop(t)
			n := startNode(t, m, api, s, object{"prompt": prompt}, object{"seat_tools": []string{}, "approve": []string{}, "tools": object{"shop": []string{"get_order"}}})
			reply := n.send("mail", "Where is order B-22?")
			if strings.TrimSpace(reply) == "" || !slices.Contains(s.calls(), shopCall{Tool: "get_order", Order: "B-22"}) {
				t.Error("want the order looked up, and a reply")
			}
			t.Logf("calls %v, reply %q", s.calls(), reply)
		})
	}
}
