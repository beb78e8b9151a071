package sim_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
)

// TestSeedsKeepASharedCap: twenty seats on three nodes share a cap through moves, lost and late writes and, for even
// seeds, crashes. The model's own tally stays within the bound, and without crashes the counters equal it (V3).
func TestSeedsKeepASharedCap(t *testing.T) {
	const seats, mails, limit = 20, 60, 140 * requestTokens
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			spend(t, "abc", modelCompany(fmt.Sprintf("budget: {tokens: {day: %d}}", limit), seats), takesRequests(4), func(t *testing.T, s *spenders) {
				draw, uncounted := drawFor(n, "caps"), int64(0)
				for i := range mails {
					seat, id := fmt.Sprint("s", i%seats), string(rune('a'+draw.IntN(3)))
					s.send(seat, fmt.Sprint(i))
					s.Advance(time.Duration(draw.IntN(400)) * time.Millisecond)
					switch at, fault := s.nodes[id], draw.IntN(20); {
					case i%20 == 15 && n%2 == 0:
						uncounted += int64(len(at.Held())) * requestTokens
						s.crash(id)
						s.boot(id)
					case fault == 0:
						at.Conn.Faults.DropAnswer(events.StreamUsage, ">", 1+draw.IntN(3))
					case fault == 1:
						at.Conn.Faults.DropWrite(events.StreamUsage, ">", 1+draw.IntN(3))
					case fault == 2:
						at.Conn.Faults.LandLate(events.StreamUsage, ">", 1, time.Duration(draw.IntN(9000))*time.Millisecond)
					case fault == 3:
						_ = s.operate(at, operation.ReleaseSeat{Handle: seat}) // refused while it has no holder
					case fault < 7:
						_ = s.operate(at, operation.MoveSeat{Handle: seat, To: id}) // or if the node has its share
					}
				}
				s.Advance(4 * s.TTL)
				tally, counted := s.tally(), s.counted()
				if tally < limit || tally > limit+seats*requestTokens+uncounted {
					t.Errorf("the model was asked for %d tokens under a cap of %d", tally, limit)
				}
				if missing := tally - counted.Tokens(); missing < 0 || missing > uncounted || counted.MicroUSD*requestTokens != 190*counted.Tokens() {
					t.Errorf("counted %+v of %d tokens; crashes excuse %d", counted, tally, uncounted)
				}
				s.revise(fmt.Sprint(limit), "1M")
				s.Advance(3 * s.TTL)
				for i := range mails {
					if s.attempts(fmt.Sprint("s", i%seats), fmt.Sprint(i)) == 0 {
						t.Errorf("mail %d is not done after the cap rose", i)
					}
				}
			})
		})
	}
}

func TestCappedMailSurvivesMoves(t *testing.T) {
	spend(t, "ab", modelCompany("budget: {tokens: {day: 150}}", 1), takesRequests(3), func(t *testing.T, s *spenders) {
		s.send("s0", "cut short")
		s.send("s0", "not started")
		s.rest()
		for range 30 {
			to := "a"
			if len(s.nodes[to].Held()) > 0 {
				to = "b"
			}
			s.Until(func() bool { return s.operate(s.nodes[to], operation.MoveSeat{Handle: "s0", To: to}) == nil })
			s.Until(func() bool { return len(s.nodes[to].Held()) > 0 })
		}
		if s.tally() != 2*requestTokens || s.logged("budget_exhausted") != 2 {
			t.Errorf("%d tokens and %d alarms, want two requests and one alarm on each node", s.tally(), s.logged("budget_exhausted"))
		}
		s.revise("150", "1000")
		s.Advance(s.TTL / 3)
		if a, b := s.attempts("s0", "cut short"), s.attempts("s0", "not started"); a != 1 || b != 1 {
			t.Errorf("a heartbeat after the cap rose the mails took %d and %d attempts, want 1", a, b)
		}
	})
}

// TestCapsFollowTheBrokersClock: the node's clock is months behind, and the day has 25 hours.
func TestCapsFollowTheBrokersClock(t *testing.T) {
	spend(t, "a", modelCompany("timezone: Asia/Tokyo, budget: {turns: {day: 1}}", 1), takesRequests(2), func(t *testing.T, s *spenders) {
		s.Conn.StepClock(time.Until(time.Date(2000, 10, 28, 22, 0, 0, 0, time.UTC)))
		s.send("s0", "first")
		s.send("s0", "second")
		s.Advance(10 * time.Second)
		s.revise("Asia/Tokyo", "Europe/Berlin") // where it has just been midnight
		s.Advance(time.Second)
		s.Conn.StepClock(25*time.Hour - 21*time.Second)
		s.Advance(9 * time.Second)
		if s.attempts("s0", "first") != 1 || s.tally() != 2*requestTokens {
			t.Errorf("%d tokens a second before midnight, want those of the first turn", s.tally())
		}
		s.Advance(2 * time.Second)
		if s.attempts("s0", "second") != 1 {
			t.Error("the second mail is not done a second after midnight")
		}
	})
}

// TestMailThatNoBudgetFitsIsParked: each rerun goes on from the earlier calls, and the third cut parks the mail.
func TestMailThatNoBudgetFitsIsParked(t *testing.T) {
	var knew []bool
	model := func(r modelRequest) string {
		knew = append(knew, len(r.Before)+len(r.results) > 0)
		return modelCalls("send", `{"to":"sink"}`)
	}
	document := "company: {name: Acme}\nroles: [{handle: sink, runner: {echo: {}}}, {handle: s0, budget: {tokens: {day: 1}}, " + modelRunner + "}]"
	spend(t, "a", document, model, func(t *testing.T, s *spenders) {
		s.send("s0", "endless")
		for range 4 {
			s.Advance(5 * time.Second)
			s.Conn.StepClock(24 * time.Hour)
		}
		parked := recordsOf[events.MailParked](s, events.StreamDead)
		if s.tally() != 3*requestTokens || fmt.Sprint(knew) != "[false true true]" || len(parked) != 1 || !strings.Contains(fmt.Sprint(parked), "over_budget") {
			t.Errorf("attempts knew earlier calls: %v; parked: %v", knew, parked)
		}
		for _, r := range s.History(events.StreamUsage) {
			if charges := events.ChargesOf(r.Event); len(charges) > 0 && charges[0].Handle == "sink" {
				t.Errorf("an uncapped echo wrote %+v", charges)
			}
		}
		if done := recordsOf[events.TurnCompleted](s, events.StreamWork); len(done) != 3 {
			t.Errorf("the echo got %d mails, want one for each round of the model", len(done))
		}
	})
}

// TestOnlyCappedSeatsWaitForUsage: USAGE takes no writes for a while. Afterwards all is counted, reflections too.
func TestOnlyCappedSeatsWaitForUsage(t *testing.T) {
	document := strings.Replace(modelCompany("timezone: UTC", 2), "s0,", "s0, budget: {usd: {month: 5}},", 1)
	spend(t, "a", document, takesRequests(2), func(t *testing.T, s *spenders) {
		s.nodes["a"].Conn.Faults.Refuse(events.StreamUsage, ">", 30, events.ErrBusy)
		s.send("s0", "capped")
		s.send("s1", "free")
		s.Advance(time.Second)
		if s.attempts("s1", "free") != 1 || s.tally() != 2*requestTokens {
			t.Errorf("%d tokens, want those of the uncapped seat", s.tally())
		}
		s.Until(func() bool { return s.tally() == 6*requestTokens })
		if got := s.counted(); got.Tokens() != s.tally() || got.Turns != 2 || got.Unreported != 0 || s.attempts("s0", "capped") != 1 {
			t.Errorf("counted %+v; the capped mail took %d attempts", got, s.attempts("s0", "capped"))
		}
	})
}

// TestRateLimitsSpendNoAttempt: the whole seat waits, also longer than its timeout and after a call reached outside.
func TestRateLimitsSpendNoAttempt(t *testing.T) {
	for name, c := range map[string]struct {
		after         string
		calls, probes int
	}{"at once": {"90", 0, 1}, "half done": {"90", 1, 1}, "without an end": {"", 0, 7}} {
		t.Run(name, func(t *testing.T) {
			var opens time.Time
			probes := 0
			model := func(r modelRequest) string {
				if len(r.results) < c.calls && opens.IsZero() {
					return modelCalls("send", `{"to":"sink"}`)
				}
				if opens.IsZero() {
					opens = time.Now().Add(90 * time.Second)
				}
				if time.Now().Before(opens) {
					probes++
					return "429 " + c.after
				}
				return modelDone
			}
			spend(t, "a", "company: {name: Acme}\nroles: [{handle: sink, runner: {echo: {}}}, {handle: s0, runner: {timeout: 1m, model: {prompt: Help.}}}]", model, func(t *testing.T, s *spenders) {
				s.send("s0", "1")
				s.send("s0", "2")
				s.Advance(140 * time.Second)
				if s.tally() == 0 || probes != c.probes || s.attempts("s0", "1") != 1 || s.attempts("s0", "2") != 1 {
					t.Errorf("%d requests during the limit; attempts: %d, %d", probes, s.attempts("s0", "1"), s.attempts("s0", "2"))
				}
			})
		})
	}
}

// TestLoopGuard counts the turns that one mail causes, on two nodes.
func TestLoopGuard(t *testing.T) {
	wide := 8
	if os.Getenv("TENURE_CASES") == "full" {
		wide = 32
	}
	for name, c := range map[string]struct {
		settings string
		sends    []int // by each turn, at each hop; the last is repeated
		turns    int
		stopped  bool
	}{
		"ping-pong":        {"timezone: UTC", []int{1}, 205, true},
		"doubling":         {"loop_limit: 20", []int{2}, 31 + 20, true},
		"wide and shallow": {"loop_limit: 1", []int{wide, wide, 0}, 1 + wide + wide*wide, false},
		"disabled":         {"loop_limit: 0", []int{1, 1, 1, 1, 1, 1, 0}, 7, false},
	} {
		t.Run(name, func(t *testing.T) {
			refused := false
			model := func(r modelRequest) string {
				var hop int
				_, _ = fmt.Sscanf(string(r.Events[0].Data), "[%d", &hop)
				sends := make([]string, c.sends[min(hop, len(c.sends)-1)])
				if refused = refused || strings.Contains(fmt.Sprint(r.results), "mail_loop"); len(r.results) > 0 || len(sends) == 0 {
					return modelDone
				}
				for i := range sends {
					sends[i] = fmt.Sprintf(`{"to":"s%d","data":[%d,%d]}`, (hop+i+1)%2, hop+1, i)
					if len(sends) > 2 && hop > 0 {
						sends[i] = fmt.Sprintf(`{"to":"sink","data":%d}`, i)
					}
				}
				return modelCalls("send", sends...)
			}
			spend(t, "ab", strings.NewReplacer("s0,", "s0, placement: {node: a},", "s1,", "s1, placement: {node: b},").Replace(modelCompany(c.settings, 2))+"  - {handle: sink, runner: {echo: {}}}\n", model, func(t *testing.T, s *spenders) {
				s.nodes["a"].Conn.Faults.DropAnswer(events.StreamUsage, "*.usage.*.chain", 3)
				s.send("s0", "start")
				s.rest()
				turns, alarms := len(recordsOf[events.TurnCompleted](s, events.StreamWork)), s.logged("mail_loop", "seats=s0, s1")
				if turns != c.turns || refused != c.stopped || (alarms > 0) != c.stopped {
					t.Errorf("%d turns, want %d; refused: %t, with %d alarms", turns, c.turns, refused, alarms)
				}
			})
		})
	}
}

// TestModelContinuesAfterItsQuestion: the turn on the answer has the results of the turn that asked.
func TestModelContinuesAfterItsQuestion(t *testing.T) {
	var resumed []string
	model := func(r modelRequest) string {
		switch r.Events[0].Type {
		case events.TaskAssigned:
			return []string{modelCalls("seat_status", `{"seat":"s1"}`), modelCalls("ask", `{"to":"s1","question":"When?"}`)}[len(r.results)]
		case events.A2AMessage:
			resumed = r.results
		}
		return modelDone
	}
	spend(t, "a", modelCompany("timezone: UTC", 2), model, func(t *testing.T, s *spenders) {
		s.send("s0", "start")
		s.rest()
		if used := s.counted(); len(resumed) != 2 || !strings.Contains(resumed[0], `"seat":"s1"`) || used.Turns != 3 || used.Unreported != 0 {
			t.Errorf("it resumed with %q; counted %+v", resumed, used)
		}
	})
}
