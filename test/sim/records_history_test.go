package sim_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// earlier returns what a request has before its own turn.
func earlier(r modeltest.Request) string {
	_, since := turnOf(r)
	return textOf(r.Messages[:len(r.Messages)-len(since)-1])
}

// Each request repeats the history of the one before, also on another node, and memory does not say it again.
func TestThirtiethTurnReadsTheFirst(t *testing.T) {
	first := "my order is 4711. " + strings.Repeat("It is a long story. ", 300) + "The end."
	for _, api := range protocols {
		t.Run(string(api), func(t *testing.T) {
			inShop(t, api, "ab", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
				before := earlier(s.say("1", "chat:ada", "c", first))
				for i := 2; i <= 30; i++ {
					if i == 15 {
						s.kill(s.holder())
					}
					r := s.say(fmt.Sprint(i), "chat:ada", "c", fmt.Sprintf("about my order, look:item%d", i))
					line, _ := turnOf(r)
					if now := earlier(r); !strings.HasPrefix(now, before) || !strings.Contains(now, first) || strings.Contains(string(line.Memory), "my order") {
						t.Fatalf("turn %d reads:\n%s\nand in memory %s", i, now, line.Memory)
					}
					before = earlier(r)
				}
				if !strings.Contains(before, `look{"item":"item29"}`) || !strings.Contains(before, "in stock: item29") || !strings.Contains(before, "… cut") ||
					strings.Contains(before, `"memory"`) || strings.Contains(before, "I must") {
					t.Errorf("the last history is:\n%s", before)
				}
			})
		})
	}
}

func TestHistoryDropsHalfAtOnce(t *testing.T) {
	for _, top := range []string{"", "retention: {turns: 0}"} {
		inShop(t, llm.Anthropic, "a", top, ", runner: {model: {prompt: Help., history: 2000}}", doesCalls, func(t *testing.T, s *shopFleet) {
			before, breaks := earlier(s.say("1", "chat:ada", "c", "my order is 4711")), 0
			for i := 2; i <= 40; i++ {
				now := earlier(s.say(fmt.Sprint(i), "chat:ada", "c", fmt.Sprint("message ", i, strings.Repeat(" and so on", 15))))
				if !strings.HasPrefix(now, before) {
					breaks++
				}
				if before = now; len(now) > 2000*4+1000 || !strings.Contains(now, "4711") || i > 2 && !strings.Contains(now, fmt.Sprint("re: message ", i-1)) {
					t.Fatalf("%q: turn %d reads %d bytes:\n%s", top, i, len(now), now)
				}
			}
			stored, _ := s.records().Exchanges(t.Context(), "support", "sender:chat:ada", "c", nil)
			if breaks < 2 || breaks > 6 || len(stored) > 16 || (len(stored) == 0) != (top != "") || !strings.Contains(before, "left out") {
				t.Errorf("%q: the beginning changed %d times, and %d turns are read for each", top, breaks, len(stored))
			}
		})
	}
}

func TestHistoryOfZeroIsMemorysForm(t *testing.T) {
	inShop(t, llm.ChatCompletions, "a", "", ", runner: {model: {prompt: Help., history: 0}}", doesCalls, func(t *testing.T, s *shopFleet) {
		s.say("1", "chat:ada", "c", "my order is 4711")
		if r := s.say("2", "chat:ada", "c", "and?"); len(r.Messages) != 1 || !strings.Contains(r.Messages[0].Content, `"conversation":[{`) {
			t.Errorf("the model reads:\n%s", textOf(r.Messages))
		}
	})
}

func TestForgottenTurnLeavesTheHistory(t *testing.T) {
	script := func(r modeltest.Request) modeltest.Answer {
		if line, since := turnOf(r); line.Events[0].ID == "2" && len(since) == 0 {
			return modeltest.Answer{Calls: []modeltest.Call{{Name: "conversation"}}}
		}
		return doesCalls(r)
	}
	inShop(t, llm.Anthropic, "a", "", "", script, func(t *testing.T, s *shopFleet) {
		s.say("1", "chat:ada", "c", "my card is 4242")
		if read := textOf(s.say("2", "chat:ada", "c", "hello").Messages); strings.Count(read, "4242") < 3 {
			t.Fatalf("before it is forgotten the model reads:\n%s", read)
		}
		stored, _ := s.records().Exchanges(t.Context(), "support", "sender:chat:ada", "c", nil)
		key := turn.WorkKey([]string{"1"})
		if err := s.operate(s.holder(), operation.ForgetMemory{Handle: "support", Row: events.NewRowID(events.KindEpisode, key)}); err != nil {
			t.Fatal(err)
		}
		if left, _ := s.records().Exchanges(t.Context(), "support", "sender:chat:ada", "c", nil); len(left) != 1 {
			t.Errorf("%d turns are left of %d", len(left), len(stored))
		}
		w, _ := s.Op.TurnWrite(stored[key]) // as if the purge had failed
		if err := s.Op.AppendTurns(t.Context(), []events.Write{w}); err != nil {
			t.Fatal(err)
		}
		if read := textOf(s.say("3", "chat:ada", "c", "my card?").Messages); strings.Contains(read, "4242") || !strings.Contains(read, "re: hello") {
			t.Errorf("the model reads:\n%s", read)
		}
	})
}

// Customers write into shared conversations while the seat moves and its memory is divided anew.
func TestSeedsKeepHistoriesWithinScopes(t *testing.T) {
	codes := regexp.MustCompile(`code-\d`)
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			draw := drawFor(n, "scopes")
			inShop(t, protocols[n%3], "ab", "", styleFor(n)+", concurrency: 3, memory: {scope: seat}", doesCalls, func(t *testing.T, s *shopFleet) {
				for _, customer := range "123" { // each reads the others' here, and repeats only its own
					s.say("shared"+string(customer), "chat:"+string(customer), "lobby", "code-"+string(customer))
				}
				s.revise("scope: seat", "scope: sender")
				s.Advance(time.Second)
				shared := len(s.endpoint.Requests())
				for i := range 24 {
					customer := fmt.Sprint(1 + draw.IntN(3))
					s.write(fmt.Sprint(i), "chat:"+customer, []string{"", "lobby", "lobby", "hall"}[draw.IntN(4)], "look:code-"+customer)
					s.Advance(time.Duration(draw.IntN(300)) * time.Millisecond)
					if draw.IntN(8) == 0 {
						_ = s.operate(s.nodes["a"], operation.MoveSeat{Handle: "support", To: string(rune('a' + draw.IntN(2)))}) // refused if it is there
					}
				}
				for i := range 24 {
					s.await(fmt.Sprint(i))
				}
				if own := earlier(s.say("last", "chat:1", "lobby", "code-1")); !strings.Contains(own, "re: code-1") {
					t.Errorf("a customer's own history is:\n%s", own)
				}
				for _, r := range s.endpoint.Requests()[shared:] {
					if read := textOf(r.Messages); len(slices.Compact(codes.FindAllString(read, -1))) != 1 {
						t.Fatalf("one request has:\n%s", read)
					}
				}
			})
		})
	}
}

// The work that waited is read once, in full and in its place, and later turns read it short.
func TestHistoryAroundAnApproval(t *testing.T) {
	script := func(r modeltest.Request) modeltest.Answer {
		if line, _ := turnOf(r); line.Events[0].Type == events.JobFinished {
			return modeltest.Answer{Text: "It is sent."}
		}
		return doesCalls(r)
	}
	for _, api := range protocols {
		inShop(t, api, "a", "", ", supervisor: ada, approve: [send]", script, func(t *testing.T, s *shopFleet) {
			s.say("1", "chat:bo", "c", "first")
			s.say("2", "chat:bo", "c", "look:second send:")
			s.say("3", "chat:bo", "c", "third")
			next := s.await("2").Next
			id := strings.TrimSuffix(next, ".finished")
			if err := s.operate(s.holder(), operation.DecideJob{ID: id, Verb: "approve", Admin: true}); err != nil {
				t.Fatal(err)
			}
			s.await(next)
			all := s.endpoint.Requests()
			order := regexp.MustCompile(`re: first|in stock: second|Waiting for|re: third|… cut|It is sent`)
			if got := order.FindAllString(earlier(all[len(all)-1]), -1); fmt.Sprint(got) != "[re: first in stock: second Waiting for re: third]" {
				t.Errorf("%s: the resumed turn reads %q", api, got)
			}
			got := order.FindAllString(earlier(s.say("4", "chat:bo", "c", "thanks")), -1)
			if fmt.Sprint(got) != "[re: first in stock: second … cut Waiting for re: third It is sent]" {
				t.Errorf("%s: the next turn reads %q", api, got)
			}
			if approved, _ := s.attemptsAt(next)[0].Step(events.StepCall); !approved.Approved || approved.Tool != "send" {
				t.Errorf("%s: the approved call is on record as %+v", api, approved)
			}
		})
	}
}

func TestHistoryYieldsToASmallContext(t *testing.T) {
	script := func(r modeltest.Request) modeltest.Answer {
		if len(textOf(r.Messages)) > 9000 {
			return modeltest.Answer{Fault: modeltest.Overflow}
		}
		return doesCalls(r)
	}
	inShop(t, llm.ChatCompletions, "a", "", "", script, func(t *testing.T, s *shopFleet) {
		var r modeltest.Request
		for i := range 12 {
			r = s.say(fmt.Sprint(i), "chat:ada", "c", fmt.Sprint("message ", i, strings.Repeat(" and so on", 60)))
		}
		if read := textOf(r.Messages); !strings.Contains(read, "re: message 10") || strings.Contains(read, "shortened") {
			t.Errorf("the model reads:\n%s", read)
		}
	})
}

// The test logs the share of all bytes sent in 30 turns, each with one call, that repeat the beginning of the
// request before. A request counts in the order in which caches read it: tools, instructions, messages.
func TestHistoryRepeatsMoreThanMemory(t *testing.T) {
	share := func(history string) (percent float64) {
		inShop(t, llm.ChatCompletions, "a", "", ", runner: {model: {prompt: Help."+history+"}}", doesCalls, func(_ *testing.T, s *shopFleet) {
			for i := range 30 {
				s.say(fmt.Sprint(i), "chat:ada", "c", fmt.Sprintf("look:item%d Where is my order %d? %s", i, i, strings.Repeat("I need it soon. ", 12)))
			}
			var before []byte
			var sent, repeated int
			for _, r := range s.endpoint.Requests() {
				request, _ := json.Marshal([]any{r.Body["tools"], r.Body["messages"]})
				for i := 0; i < min(len(before), len(request)) && before[i] == request[i]; i++ {
					repeated++
				}
				before, sent = request, sent+len(request)
			}
			percent = 100 * float64(repeated) / float64(sent)
			t.Logf("%.1f %% of %d bytes repeat, and %d do not%s", percent, sent, sent-repeated, history)
		})
		return percent
	}
	if with, without := min(share(""), share(", style: chat")), share(", history: 0"); with <= without {
		t.Errorf("%.0f %% repeat with a history, and %.0f %% without", with, without)
	}
}
