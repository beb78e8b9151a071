package meter_test

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const roundTrip = 10 * time.Millisecond

// nodes runs the meters of two nodes, for a company with that budget and the seats a and b.
func nodes(t *testing.T, caps, runner string) (meters [2]rig) {
	f := seattest.New(t, 15*time.Second)
	f.Seats("a", "b")
	leveltest.Raise(t, f.Conn)
	c, err := company.Parse("", []byte("company: {name: Acme, budget: "+caps+"}\nroles: [{handle: a, concurrency: 1000, runner: "+runner+"}, {handle: b, runner: {exec: [sh]}}]"))
	if err != nil {
		t.Fatal(err)
	}
	for i, node := range []string{"one", "two"} {
		conn := f.Conn.Peer()
		shell := commands.New(seattest.NewLog(conn), conn.Subjects(), f.Boot(node))
		m := meter.New(conn, shell, func() (company.Company, bool) { return c, true }, slog.New(slog.DiscardHandler))
		var running sync.WaitGroup
		running.Go(func() { _ = m.Run(t.Context()) })
		t.Cleanup(func() {
			running.Wait()
			conn.Faults.Settle()
			_ = conn.Close()
		})
		meters[i] = rig{Meter: m}
		meters[i].used(t)
		conn.Faults.Delay(roundTrip)
	}
	return meters
}

func atOnce(n int, do func(i int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

func TestTurnsBindExactlyAcrossNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		meters := nodes(t, "{turns: {day: 41}}", "{exec: [sh]}")
		var started atomic.Int64
		atOnce(200, func(i int) {
			if a, err := meters[i%2].Start(t.Context(), []string{"a", "b"}[i%2], ""); err == nil {
				started.Add(1)
				a.End(t.Context())
			}
		})
		meters[0].used(t)
		if counted := meters[1].used(t).Turns; started.Load() != 41 || counted != 41 {
			t.Errorf("%d turns started, and %d are counted", started.Load(), counted)
		}
	})
}

// ask runs a turn of two steps, and reports how many it took.
func ask(t *testing.T, m rig) (steps int64) {
	if m.Admit(t.Context(), "a") != nil {
		return 0
	}
	a, err := m.Start(t.Context(), "a", "")
	for ; err == nil && steps < 2 && a.Step(t.Context()) == nil; steps++ {
		<-time.After(roundTrip)
		a.Answered(answer)
	}
	a.End(t.Context())
	return steps
}

func TestTurnsFarFromACapShareRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 1M}}", "{model: {prompt: Help.}}")[0]
		ask(t, m)
		began := time.Now()
		atOnce(1000, func(int) { ask(t, m) })
		if trips, used := time.Since(began)/roundTrip, m.used(t).Tokens(); trips > 40 || used != 1001*20 {
			t.Errorf("1,000 turns took %d round trips, and %d tokens are counted", trips, used)
		}
	})
}

// TestStepsStopAtACapWithoutReserve: the steps are held to the cap even if the seat has started too many turns.
func TestStepsStopAtACapWithoutReserve(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{tokens: {day: 705}}", "{model: {prompt: Help.}}")[0]
		var steps atomic.Int64
		if atOnce(200, func(int) { steps.Add(ask(t, m)) }); steps.Load() != 71 {
			t.Errorf("%d steps of 10 tokens", steps.Load())
		}
	})
}

func TestAgentsThatRunTogetherGetPartsOfTheDollars(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := nodes(t, "{usd: {day: 13}}", "{agent: claude-code, prompt: Help.}")[0]
		begin := func() *meter.Attempt {
			a, err := m.Start(t.Context(), "a", "")
			if err != nil || a.Step(t.Context()) != nil {
				t.Fatal("the agent does not start: ", err)
			}
			return a
		}
		first := begin()
		if got := first.Dollars(); got != 13e6 || first.Crowded() {
			t.Errorf("the first agent gets %d", got)
		}
		first.Totals("", budget.Report{Input: 1, USD: 3, Priced: true}, true)
		first.Finished()
		first.End(t.Context())
		m.used(t)
		var parts []int64
		for _, ok := m.Reserve("a"); ok; _, ok = m.Reserve("a") {
			a := begin()
			if parts = append(parts, a.Dollars()); !a.Crowded() {
				t.Error("a part of the dollars counts as all of them")
			}
		}
		if len(parts) != 3 || parts[0] != 3333333 || parts[2] != 3333333 {
			t.Errorf("10 dollars are left, a turn takes 3, and the agents get %v", parts)
		}
	})
}
