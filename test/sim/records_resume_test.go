package sim_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const (
	tenOrders       = "order:1 order:2 order:3 order:4 order:5 order:6 order:7 order:8 order:9 order:10"
	momentsOfOrders = 4*10 + 2 // before and after each request and each call
)

var protocols = []llm.API{llm.ChatCompletions, llm.Responses, llm.Anthropic}

// atMoment has something happen to the node at the nth moment of its requests and calls, from 1.
func (s *shopFleet) atMoment(nth int, happen func(n *nodetest.Node)) {
	var moments atomic.Int64
	s.at = func(n *nodetest.Node, _ string) {
		if moments.Add(1) == int64(nth) {
			happen(n)
		}
	}
}

func repeated(sold []string) bool {
	return len(slices.Compact(slices.Sorted(slices.Values(sold)))) < len(sold)
}

// A turn of ten steps is killed at each moment in turn.
func TestModelResumesAfterEachStep(t *testing.T) {
	for moment := 1; moment <= momentsOfOrders; moment++ {
		if testing.Short() && moment > 4 && moment < momentsOfOrders-5 {
			continue
		}
		t.Run(fmt.Sprint(moment), func(t *testing.T) {
			inShop(t, protocols[moment%3], "ab", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
				s.atMoment(moment, s.kill)
				s.write("m", "chat:ada", "c", tenOrders)
				c, last := s.awaitDecided("m", s.unsold)
				sold := s.sales()
				requests := len(s.endpoint.Requests())
				more := [...]int{1, 0, 1, 1}[moment%4]    // an unknown call costs its answer
				unknown := moment%4 == 3 || moment%4 == 0 // between the call's row and its result

				resumed := c.Attempts == 2 && requests <= 11+more && (c.Next != "") == unknown
				if last.Outcome != events.OutcomeDone || !resumed || repeated(sold) || len(sold) != 10 {
					t.Errorf("%s after %d attempts and %d requests, of which 11 are needed; the shop sold %v", c.Outcome, c.Attempts, requests, sold)
				}
			})
		})
	}
}

// breakHolders has holders killed, or cut off from all but TURNS's delayed writes, at up to three of the first moments.
// Steps of former holders land late, while their successors work, and some steps are lost.
func (s *shopFleet) breakHolders(draw *rand.Rand, first int64) (faults int, late time.Duration) {
	planned := map[int64]int{}
	for range 3 {
		planned[1+draw.Int64N(first)] = draw.IntN(4)
	}
	late = time.Duration(10+draw.IntN(15)) * time.Second

	var moments atomic.Int64
	s.at = func(n *nodetest.Node, _ string) {
		switch fault, now := planned[moments.Add(1)]; {
		case !now:
		case fault == 0:
			s.kill(n)
		case fault == 1:
			n.Conn.Faults.DropAnswer(events.StreamTurns, ">", 2)
		default: // it loses its lease within this step, and its steps land late
			n.Conn.Faults.DropWrite(events.StreamFleet, ">", 1000)
			n.Conn.Faults.LandLate(events.StreamTurns, ">", 1000, late)
			_ = pass(s.t.Context(), late)
		}
	}

	return len(planned), late
}

// unsoldAfter is unsold for a person who looks only once what former holders had under way has landed.
func (s *shopFleet) unsoldAfter(late time.Duration) func(events.JobRecorded) bool {
	return func(j events.JobRecorded) bool {
		s.Advance(late)
		return s.unsold(j)
	}
}

func TestSeedsResumeBesideAFormerHolder(t *testing.T) {
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) {
			inShop(t, protocols[n%3], "abcd", "", styleFor(n)+", when_broken: again", doesCalls, func(t *testing.T, s *shopFleet) {
				faults, late := s.breakHolders(drawFor(n, "resume"), momentsOfOrders)
				s.write("m", "chat:ada", "c", tenOrders)
				_, c := s.awaitDecided("m", s.unsoldAfter(late))
				all := s.endpoint.Requests()
				unknown := strings.Count(textOf(all[len(all)-1].Messages), "the call may have been made") // approved calls, which this model does not repeat
				if sold := s.sales(); c.Outcome != events.OutcomeDone || repeated(sold) || len(sold)+unknown < 10 {
					t.Errorf("%s: %s; the shop sold %v", c.Outcome, c.Why, sold)
				}
				if requests := len(all); requests > 11+3*faults {
					t.Errorf("%d requests, of which 11 are needed, after %d faults", requests, faults)
				}
				s.Advance(2 * late)
				history := textOf(s.say("next", "chat:ada", "c", "thanks").Messages)
				if strings.Count(history, "assistant: re: "+tenOrders) != 1 {
					t.Errorf("the next turn reads:\n%s", history)
				}
			})
		})
	}
}

// The former holder's last round lands between the second attempt's resume and the third's.
func TestLateStepsDoNotJoinAResumedAttempt(t *testing.T) {
	inShop(t, llm.Anthropic, "abc", "", "", repeatsCalls, func(t *testing.T, s *shopFleet) {
		var moments atomic.Int64
		s.at = func(n *nodetest.Node, _ string) {
			switch moments.Add(1) {
			case 12: // after the third call
				n.Conn.Faults.LandLate(events.StreamTurns, ">", 1000, 40*time.Second)
			case 13:
				s.kill(n)
			case 24: // the second attempt has repeated the third call, and has made two more
				_ = pass(t.Context(), 40*time.Second)
				s.kill(n)
			}
		}
		s.write("m", "chat:ada", "c", tenOrders)
		c, all := s.await("m"), s.attemptsAt("m")
		if sold := s.sales(); c.Attempts != 3 || len(all) != 3 || len(sold) != 10 || repeated(sold) {
			t.Fatalf("%d attempts, %d records; the shop sold %v", c.Attempts, len(all), sold)
		}
		second, _ := all[1].Step(events.StepResumed)
		third, _ := all[2].Step(events.StepResumed)
		if len(steps.Resume(all[:1], "").Steps) != 6 || second.Taken != 4 || third.Taken != 10 || third.From != all[1].Run {
			t.Errorf("the first attempt has %d steps, of which the second took %d; the third took %d", len(steps.Resume(all[:1], "").Steps), second.Taken, third.Taken)
		}
	})
}

func TestWhatIsNotResumed(t *testing.T) {
	for second, want := range map[string]int{"look:small": 6, "look:missing": 6, "look:huge": 2, "look:key": 2, "scratch:file": 2} {
		t.Run(second, func(t *testing.T) {
			inShop(t, llm.Responses, "ab", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
				var requests atomic.Int64
				s.at = func(n *nodetest.Node, what string) {
					if what == "before the request" && requests.Add(1) == 4 {
						s.kill(n)
					}
				}
				s.write("m", "chat:ada", "c", "order:1 "+second+" order:3")
				s.await("m")
				all := s.attemptsAt("m")
				resumed, _ := all[len(all)-1].Step(events.StepResumed)
				if sold := slices.DeleteFunc(s.sales(), func(item string) bool { return item == "file" }); resumed.Taken != want || fmt.Sprint(sold) != "[1 3]" {
					t.Errorf("took %d steps, want %d; the shop sold %v", resumed.Taken, want, sold)
				}
				for _, r := range s.History(events.StreamTurns) {
					if strings.Contains(fmt.Sprintf("%s", r.Event), shopKey) {
						t.Errorf("the key is on record at %d", r.Seq)
					}
				}
			})
		})
	}
}

// The ids of mail count equal calls. Those of the steps that were taken over count too.
func TestResumedTurnSendsEqualMailTwice(t *testing.T) {
	inShop(t, llm.ChatCompletions, "ab", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
		s.atMoment(3, s.kill) // before the second request
		s.write("m", "chat:ada", "c", "send: send:")
		s.await("m")
		ids := map[string]bool{}
		for _, a := range s.attemptsAt("m") {
			for _, step := range a.Steps {
				if step.Kind == events.StepCall {
					ids[string(step.Output)] = true
				}
			}
		}
		if len(ids) != 2 {
			t.Errorf("the two calls returned %v", ids)
		}
	})
}

func TestFailedTurnsResumeUnlessHopeless(t *testing.T) {
	const keys = ", when_broken: again, runner: {model: {prompt: Help.}, timeout: 10s}"
	for name, c := range map[string]struct {
		fault   modeltest.Answer
		times   int64
		resumes string
	}{
		"an outage":          {modeltest.Answer{Fault: modeltest.Down}, 4, "[false true]"},
		"no answer in words": {modeltest.Answer{Text: " "}, 3, "[false false]"},
		"an answer cut off":  {modeltest.Answer{Text: "So", Fault: modeltest.TooLong}, 2, "[false true false]"},
	} {
		t.Run(name, func(t *testing.T) {
			var faults atomic.Int64
			script := func(r modeltest.Request) modeltest.Answer {
				if answer := doesCalls(r); len(answer.Calls) > 0 || faults.Add(1) > c.times {
					return answer
				}
				return c.fault
			}
			inShop(t, llm.ChatCompletions, "a", "", keys, script, func(t *testing.T, s *shopFleet) {
				s.say("m", "chat:ada", "c", "order:1")
				var resumes []bool
				for _, a := range s.attemptsAt("m") {
					_, resumed := a.Step(events.StepResumed)
					resumes = append(resumes, resumed)
				}
				if fmt.Sprint(resumes) != c.resumes || len(s.sales()) != 1 {
					t.Errorf("attempts resumed: %v, want %s; the shop sold %v", resumes, c.resumes, s.sales())
				}
			})
		})
	}
}

func TestTurnsGoOnWithoutTheStream(t *testing.T) {
	inShop(t, llm.Anthropic, "a", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
		s.say("1", "chat:ada", "c", "my name is Ada")
		s.holder().Conn.Faults.Refuse(events.StreamTurns, ">", 1_000_000, events.ErrUnavailable)
		began := time.Now()
		s.say("2", "chat:ada", "c", tenOrders)
		history := textOf(s.say("3", "chat:ada", "c", "and?").Messages)
		if took := time.Since(began); took > 6*time.Second || !strings.Contains(history, "my name is Ada") || !strings.Contains(history, "re: "+tenOrders) {
			t.Errorf("two turns took %v, and the last read:\n%s", took, history)
		}
		if n := s.logged("turn_record_stalled"); n != 1 {
			t.Errorf("%d warnings, want 1", n)
		}
	})
}

// A call whose result reached its step and not its row is unknown.
func TestCallRowsWinOverSteps(t *testing.T) {
	inShop(t, llm.ChatCompletions, "ab", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
		var moments atomic.Int64
		s.at = func(n *nodetest.Node, _ string) {
			switch moments.Add(1) {
			case 4: // after the call
				n.Conn.Faults.DropWrite(events.StreamMemories, ">", 1000)
			case 5:
				s.kill(n)
			}
		}
		line, since := turnOf(s.say("m", "chat:ada", "c", "order:1"))
		if len(since) != 2 || len(line.Before) != 1 || line.Before[0].Outcome != events.CallUnknown {
			t.Errorf("before is %+v, and the model has read:\n%s", line.Before, textOf(since))
		}
	})
}

// dieBefore has a turn's node die at a write to a stream, which is not stored.
func (s *shopFleet) dieBefore(st events.Stream, id, text string) {
	first := s.holder()
	_ = first.Up().Host().Awake(context.Background(), first.Held()...) // so that the fault meets the turn, and not the takeover
	first.Conn.Faults.DropWrite(st, ">", 1000)
	s.write(id, "chat:bo", "c", text)
	s.Advance(2 * time.Second)
	s.kill(first)
}

// The step of a call that suspends is stored before its job is.
func TestSuspendingCallIsNotResumed(t *testing.T) {
	inShop(t, llm.ChatCompletions, "ab", "", ", supervisor: ada, approve: [send]", doesCalls, func(t *testing.T, s *shopFleet) {
		s.dieBefore(events.StreamMemories, "m", "look:1 send:")
		if c := s.await("m"); c.Next == "" || c.Attempts != 2 || len(s.endpoint.Requests()) != 3 {
			t.Errorf("%d requests, and %+v", len(s.endpoint.Requests()), c)
		}
	})
}

// A turn that was remembered and not completed takes its stored answer. Without one, it does not find itself in its history.
func TestRememberedTurnResumes(t *testing.T) {
	for top, want := range map[string]int{"": 1, "retention: {turns: 0}": 2} {
		inShop(t, llm.ChatCompletions, "ab", top, "", doesCalls, func(t *testing.T, s *shopFleet) {
			s.dieBefore(events.StreamWork, "m", "hello")
			c, all := s.await("m"), s.endpoint.Requests()
			if read := textOf(all[len(all)-1].Messages); c.Attempts != 2 || len(all) != want || strings.Contains(read, "re: hello") {
				t.Errorf("%q: %d attempts and %d requests; the last reads:\n%s", top, c.Attempts, len(all), read)
			}
		})
	}
}

func TestOtherMailWithTheSameIDIsNotResumed(t *testing.T) {
	inShop(t, llm.ChatCompletions, "a", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
		s.say("m", "chat:ada", "c", "hello")
		s.Conn.StepClock(8 * 24 * time.Hour) // its completion expires
		s.say("between", "chat:ada", "other", "hello")
		s.say("m", "chat:ada", "c", "goodbye")
		if c := s.await("m"); !strings.Contains(string(c.Reply), "re: goodbye") {
			t.Errorf("the reply is %s", c.Reply)
		}
	})
}

// A former holder's turn ends after its successor has completed the work.
func TestFormerHolderKeepsOutOfTheHistory(t *testing.T) {
	inShop(t, llm.ChatCompletions, "ab", "", "", doesCalls, func(t *testing.T, s *shopFleet) {
		s.atMoment(6, func(n *nodetest.Node) {
			n.Conn.Faults.DropWrite(events.StreamFleet, ">", 1000)
			_ = pass(t.Context(), 25*time.Second)
		})
		s.write("m", "chat:ada", "c", "order:1")
		s.Advance(40 * time.Second)
		end, _ := s.attemptsAt("m")[0].End()
		if read := textOf(s.say("next", "chat:ada", "c", "and?").Messages); end.Outcome != "fenced" || !strings.Contains(read, "assistant: re: order:1") {
			t.Errorf("the former holder ended with %+v, and the next turn reads:\n%s", end, read)
		}
	})
}
