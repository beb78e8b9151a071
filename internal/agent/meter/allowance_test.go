package meter_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const allowing = `
company: {name: Acme}
roles:
  - {handle: desk, runner: {model: {prompt: Help.}}, concurrency: 100, budget: {turns: {day: 100}, tokens: {day: 1M}}, allowance: {budget: 10%, anonymous: 30%}}
  - {handle: billing, runner: {model: {prompt: Help.}}}
  - {handle: program, runner: {exec: [sh]}}
  - {handle: priced, runner: {model: {prompt: Help.}}, price: {input: 10, output: 10}, budget: {usd: {day: 10}, turns: {day: 10}}, allowance: {budget: 10%}}
`

func address(id string) meter.Work {
	return meter.Work{Party: allowance.Party{Kind: allowance.Address, Seat: "desk", ID: id}}
}

func overAllowance(err error) bool {
	noRoom, is := errors.AsType[*meter.NoRoomError](err)
	return is && noRoom.Allowance != nil
}

// burst starts 50 turns at once, and returns how many were admitted.
func (r rig) burst(t *testing.T, seat string, w meter.Work) int {
	r.used(t)
	var admitted atomic.Int64
	var all sync.WaitGroup
	for range 50 {
		all.Go(func() {
			a, err := r.StartFor(t.Context(), seat, "", w)
			if err == nil {
				admitted.Add(1)
				_ = a.Step(t.Context())
				a.Answered(answer)
				r.used(t)
				a.End(t.Context())
			} else if !overAllowance(err) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	return int(admitted.Load())
}

func TestPartiesGetTheirShareOfTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, allowing)
		begun, user := address("a"), address("a")
		begun.Begun, user.Party.Kind = true, allowance.User
		for i, c := range []struct {
			seat string
			meter.Work
			want int
		}{
			{"desk", address("a"), 10},
			{"desk", begun, 5},
			{"billing", address("b"), 10}, // which has no cap of its own
			{"desk", address("b"), 0},
			{"desk", address("c"), 10},
			{"desk", address("d"), 5}, // then anonymous parties have used 30 of the desk's turns
			{"desk", user, 10},
			{"desk", meter.Work{}, 50},
		} {
			if got := m.burst(t, c.seat, c.Work); got != c.want {
				t.Errorf("burst %d: %d turns started, want %d", i, got, c.want)
			}
		}
		if n := m.Pending(); n != 0 {
			t.Errorf("%d attempts that have ended still count", n)
		}
		reports := 0
		m.Report = func(*allowance.Refusal) { reports++ }
		if m.Allows(address("a").Party) == nil || m.Allows(allowance.Party{Kind: allowance.User, Seat: "desk", ID: "new"}) != nil {
			t.Error("Allows disagrees with the turns")
		}
		if reports != 1 {
			t.Errorf("one refusal is reported %d times", reports)
		}
	})
}

func TestLargeRequestsCountBeforeTheyAreSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, allowing)
		m.used(t)
		expect := func(id string, tokens int) (*meter.Attempt, error) {
			a, err := m.StartFor(t.Context(), "desk", "", address(id))
			if err != nil {
				t.Fatal(err)
			}
			return a, a.Expect(4 * tokens)
		}
		large, err := expect("a", 100_001)
		if used := large.End(t.Context()); !overAllowance(err) || used.Unreported != 0 {
			t.Errorf("more than the whole allowance got %v, and used %+v", err, used)
		}
		first, err := expect("a", 60_000)
		if _, second := expect("a", 60_000); err != nil || !overAllowance(second) {
			t.Errorf("two requests at once got %v and %v", err, second)
		}
		first.End(t.Context())
		if _, err := expect("a", 60_000); err != nil {
			t.Errorf("a request that was never sent still counts: %v", err)
		}

		long, _ := expect("b", 1)
		steps := 0
		for err = long.Step(t.Context()); err == nil && steps < 10; err = long.Step(t.Context()) {
			long.Answered(&llm.TokenUsage{Reported: true, Input: 50_000})
			steps++
		}
		if steps != 3 || !overAllowance(err) {
			t.Errorf("a turn took %d steps and ended with %v, want one and a half allowances", steps, err)
		}
	})
}

func TestWhichRequestsFitAnAllowance(t *testing.T) {
	paying := meter.Work{Party: allowance.Party{Kind: allowance.Address, Seat: "priced", ID: "a"}}
	for name, c := range map[string]struct {
		seat    string
		work    meter.Work
		tokens  int
		refused bool
	}{
		"in the party's last turn": {"priced", paying, 90_000, false},
		"too dear":                 {"priced", paying, 110_000, true},
		"of a colleague":           {"billing", address("a"), 110_000, true},
		"of a program":             {"program", address("a"), 110_000, false}, // it may send a model none of it
		"of no party":              {"desk", meter.Work{}, 110_000, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := startWith(t, allowing)
			m.used(t)
			reported := false
			m.Report = func(*allowance.Refusal) { reported = true }
			a, err := m.StartFor(t.Context(), c.seat, "", c.work)
			if err != nil {
				t.Fatal(err)
			}
			defer a.End(t.Context())
			if err := a.Expect(4 * c.tokens); (err != nil) != c.refused || reported != c.refused {
				t.Errorf("a request %s gets %v, and is reported: %t", name, err, reported)
			}
		})
	}
	if err := meter.From(t.Context()).Expect(1 << 30); err != nil {
		t.Errorf("without a meter: %v", err)
	}
}

func TestAnAnsweredRequestCountsOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, allowing)
		m.used(t)
		a, _ := m.StartFor(t.Context(), "desk", "", address("a"))
		defer a.End(t.Context())
		err := a.Expect(4 * 60_000)
		a.Answered(&llm.TokenUsage{Reported: true, Input: 60_000})
		synctest.Wait()
		m.used(t)
		if err := errors.Join(err, a.Expect(4*30_000)); err != nil {
			t.Errorf("90,000 of 100,000 tokens: %v", err)
		}
	})
}

func TestAnUnknownAllowanceAdmitsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := company.Parse("company.yaml", []byte(allowing))
		if err != nil {
			t.Fatal(err)
		}
		f := seattest.New(t, 15*time.Second)
		unread := meter.New(f.Conn, f.Op, func() (company.Company, bool) { return c, true }, slog.New(slog.DiscardHandler))
		for writesTo, waits := range map[string]bool{"desk": true, "billing": false} { // only the desk has caps
			_, err := unread.StartFor(t.Context(), "billing", "", meter.Work{Party: allowance.Party{Kind: allowance.Address, Seat: writesTo, ID: "a"}})
			if (err != nil) != waits || overAllowance(err) {
				t.Errorf("a customer of %s gets %v", writesTo, err)
			}
		}
	})
}

func TestLaunchesUseTheirPartysAllowance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, allowing)
		often, large := address("a").Party, address("b").Party
		for i := range 10 {
			m.Launched(t.Context(), "desk", fmt.Sprint("job.", i), often.String())
		}
		m.LaunchUsed(t.Context(), "desk", "job.10", large.String(), []byte(`{"input_tokens":100000}`))
		if m.used(t); m.Allows(often) == nil || m.Allows(large) == nil {
			t.Errorf("they are refused with %v and %v", m.Allows(often), m.Allows(large))
		}
	})
}

func TestStrangersGetMoreOfASeatThatNobodyElseUses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, "company: {name: Acme}\nroles: [{handle: desk, runner: {model: {prompt: Help.}}, concurrency: 100, budget: {turns: {day: 100}}, allowance: {budget: 50%}}]")
		if got := m.burst(t, "desk", address("a")) + m.burst(t, "desk", address("b")); got != 95 {
			t.Errorf("%d turns started", got)
		}
	})
}

func TestAnAttemptThatTheCapRefusesLeavesNothingPending(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, allowing)
		m.burst(t, "desk", meter.Work{})
		m.burst(t, "desk", meter.Work{})
		if _, err := m.StartFor(t.Context(), "desk", "", address("a")); err == nil || overAllowance(err) || m.Pending() > 0 {
			t.Errorf("got %v, with %d pending", err, m.Pending())
		}
	})
}

func TestUnservedTurnCountsOnlyIfItMayHaveBeenBilled(t *testing.T) {
	for name, c := range map[string]struct {
		usage             *llm.TokenUsage
		turns, unreported int64
	}{"refused": {nil, 0, 0}, "dropped": {&llm.TokenUsage{}, 1, 1}, "answered": {answer, 1, 0}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startWith(t, allowing)
				r.used(t) // waits until the meter has read the stream
				a, err := r.StartFor(t.Context(), "desk", "", address("ada"))
				if err != nil {
					t.Fatal(err)
				}
				_ = a.Step(t.Context())
				a.Answered(c.usage)
				a.Unserved()
				a.End(t.Context())
				if used := r.used(t); used.Turns != c.turns || used.Unreported != c.unreported {
					t.Errorf("used %+v", used)
				}
				if left := int64(r.burst(t, "desk", address("ada"))); left != 10-c.turns {
					t.Errorf("her allowance had %d turns left", left)
				}
			})
		})
	}
}

// hanging is a provider that never answers, and the calls of a turn that makes none.
type hanging struct{ runnertest.Calls }

func (hanging) RoundTrip(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestSomeRetriesAtAProviderThatHangsCountForAllButTheirParty(t *testing.T) {
	for attempts, left := range map[int]int{1: 9, 11: 9, 13: 7} {
		synctest.Test(t, func(t *testing.T) {
			r := startWith(t, allowing)
			model := model.Model{Chat: modeltest.New("", nil).Chat("m"), Timeout: 2 * time.Second}
			model.Chat.Client.Transport = hanging{}

			for n := range attempts {
				r.used(t) // waits until the meter has read the stream
				a, err := r.StartFor(t.Context(), "desk", "", address("ada"))
				if err != nil {
					t.Fatal(err)
				}
				_, _ = model.Run(a.Into(t.Context()), runner.Request{Attempt: n + 1}, hanging{})
				a.End(t.Context())
			}

			if used := r.used(t); used.Turns != int64(attempts) {
				t.Errorf("after %d attempts the seat has used %+v", attempts, used)
			}
			if got := r.burst(t, "desk", address("ada")); got != left {
				t.Errorf("after %d attempts she had %d turns left, want %d", attempts, got, left)
			}
			if others := r.burst(t, "desk", address("bo")) + r.burst(t, "desk", address("cy")); attempts+left+others != 30 {
				t.Errorf("after %d attempts other strangers got %d turns", attempts, others)
			}
		})
	}
}
