package meter_test

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const document = `
company: {name: Acme}
roles:
  - {handle: desk, runner: {model: {prompt: Help.}}, budget: {tokens: {day: 1000B, month: 1000B}}}
  - {handle: program, runner: {exec: [sh]}}
`

// countingStore counts the meter's reads, for each of which it asks for the stream.
type countingStore struct {
	broker.Store
	reads atomic.Int64
}

func (s *countingStore) Stream(st events.Stream) broker.Stream {
	s.reads.Add(1)
	return s.Store.Stream(st)
}

type rig struct {
	*meter.Meter
	store *countingStore
	fleet *seattest.Fleet
	log   *seattest.Records
}

// start runs a meter.
func start(tb testing.TB) rig { return startWith(tb, document) }

func startWith(tb testing.TB, document string) rig {
	f, log := seattest.New(tb, 15*time.Second), &seattest.Records{}
	c, err := company.Parse("company.yaml", []byte(document))
	if err != nil {
		tb.Fatal(err)
	}
	f.Seats("desk")
	store := &countingStore{Store: f.Conn}
	m := meter.New(store, f.Op, func() (company.Company, bool) { return c, true }, log.Logger())
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(tb.Context()) })
	tb.Cleanup(running.Wait)
	return rig{m, store, f, log}
}

func (r rig) used(tb testing.TB) events.Usage {
	all, err := r.Statements(tb.Context(), budget.Query{Window: budget.Month})
	if err != nil {
		tb.Fatal(err)
	}
	return all[0].Used
}

var answer = &llm.TokenUsage{Reported: true, Input: 9, Output: 1}

func TestAStepTakesTwoRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := start(t)
		m.used(t)
		requests := func() int { return int(m.store.reads.Load()) + len(m.fleet.History(events.StreamUsage)) }
		before := requests()
		err := m.Admit(t.Context(), "desk")
		a, _ := m.Start(t.Context(), "desk", "")
		for step := 1; step <= 3; step++ {
			if err != nil || a.Step(t.Context()) != nil || requests()-before != 2*step {
				t.Fatalf("step %d began after %d requests: %v", step, requests()-before, err)
			}
			a.Answered(answer)
		}
	})
}

func TestWhatAttemptsCount(t *testing.T) {
	some, more := budget.Report{Input: 10, USD: 1, Priced: true}, budget.Report{Input: 25, USD: 3, Priced: true}
	type attempts = []func(*meter.Attempt)
	for name, c := range map[string]struct {
		attempts attempts
		want     events.Usage
	}{
		"no figures":         {attempts{func(*meter.Attempt) {}}, events.Usage{Unreported: 1}},
		"a rejected request": {attempts{func(a *meter.Attempt) { a.Answered(nil); a.Answered(answer) }}, events.Usage{Input: 9, Output: 1, Unpriced: 10}},
		"a stated cost":      {attempts{func(a *meter.Attempt) { a.Answered(&llm.TokenUsage{Reported: true, Input: 9, USD: 0.5}) }}, events.Usage{Input: 9, MicroUSD: 5e5}},
		"an absurd cost":     {attempts{func(a *meter.Attempt) { a.Answered(&llm.TokenUsage{Reported: true, Input: 9, USD: 1e30}) }}, events.Usage{Input: 9, Unpriced: 9}},
		"a sub-agent":        {attempts{func(a *meter.Attempt) { a.Unreported(); a.Totals("", some, true) }}, events.Usage{Input: 10, MicroUSD: 1e6, Unreported: 1}},
		"bad figures": {attempts{
			func(a *meter.Attempt) { a.Answered(&llm.TokenUsage{}); a.Answered(answer) },
			func(a *meter.Attempt) { a.Answered(&llm.TokenUsage{Reported: true, Input: -5}) },
			func(a *meter.Attempt) { a.Answered(&llm.TokenUsage{Reported: true, Output: 1e15}) },
		}, events.Usage{Input: 9, Output: 1, Unpriced: 10, Unreported: 3}},
		"zeroed totals": {attempts{
			func(a *meter.Attempt) { a.Provisional(budget.Report{Input: 4}); a.Totals("s", budget.Report{}, true) },
		}, events.Usage{Input: 4, Unpriced: 4, Unreported: 1}},
		"a resumed session": {attempts{
			func(a *meter.Attempt) { a.Provisional(budget.Report{Input: 4}); a.Totals("s", some, true) },
			func(a *meter.Attempt) { a.Totals("s", some, false) },
			func(a *meter.Attempt) { a.Totals("s", more, true); synctest.Wait(); a.Totals("s", more, true) },
			func(a *meter.Attempt) { a.Totals("another", more, true) },
		}, events.Usage{Input: 50, MicroUSD: 6e6}},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := start(t)
			for _, run := range c.attempts {
				m.used(t)
				a, _ := m.Start(t.Context(), "desk", "")
				run(a)
				a.End(t.Context())
				c.want.Turns++
			}
			if got := m.used(t); got != c.want {
				t.Errorf("%s: got %+v, want %+v", name, got, c.want)
			}
		})
	}
}

func TestClaimsInOneRecordAreJudgedInTheirOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, strings.Replace(document, "tokens: {day: 1000B, month: 1000B}", "turns: {day: 5}", 1))
		m.used(t)
		m.fleet.Conn.Faults.Slow(events.StreamUsage, ">", 1, 100*time.Millisecond) // the others queue behind the first
		var admitted atomic.Int64
		var starting sync.WaitGroup
		for range 12 {
			starting.Go(func() {
				if _, err := m.Start(t.Context(), "desk", ""); err == nil {
					admitted.Add(1)
				}
			})
			synctest.Wait()
		}
		starting.Wait()
		grouped := slices.ContainsFunc(m.fleet.History(events.StreamUsage), func(r events.Recorded) bool { return len(events.ChargesOf(r.Event)) == 11 })
		if used := m.used(t); admitted.Load() != 5 || used.Turns != 5 || !grouped {
			t.Errorf("%d attempts were admitted and %d counted, want 5; one record has the claims that waited: %t", admitted.Load(), used.Turns, grouped)
		}
	})
}

func TestLaunchesCountOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := start(t)
		for range 2 {
			for id, usage := range map[string]string{"job.1": `{"usd":2}`, "job.2": `{"usd":-2}`, "job.3": ""} {
				m.Launched(t.Context(), "program", id, "")
				m.LaunchUsed(t.Context(), "program", id, "", []byte(usage))
			}
		}
		if got := m.used(t); got != (events.Usage{MicroUSD: 2e6, Turns: 3, Unreported: 1}) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestTheLoopsOfEveryRunnerAreStoppedByDefault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := start(t)
		sent := map[string]int{}
		send := m.Guard(func(_ context.Context, mail events.Mail) error { sent[mail.Source]++; return nil })
		for hop := 1; hop <= 210; hop++ {
			for _, seat := range []string{"program", "desk", "desk"} { // the last is a rerun
				err := send(t.Context(), events.Mail{Source: seat, Handle: seat, ID: fmt.Sprint(hop), Baggage: events.Baggage{Chain: seat, Hops: hop}})
				if err != nil && !errcode.Is(err, errcode.MailLoop) {
					t.Fatal(err)
				}
			}
		}
		if sent["desk"] != 2*204 || sent["program"] != 204 || m.log.Count("mail_loop") != 2 {
			t.Errorf("sent %v and logged\n%s", sent, m.log)
		}
	})
}

// BenchmarkCharges shows that checking a cap and reading usage cost the same however many charges there are, and what
// a node's start costs.
func BenchmarkCharges(b *testing.B) {
	for _, charges := range []int{10_000, 100_000} {
		store := natstest.R1(b).Store(0)
		leveltest.Raise(b, store)
		shell := commands.New(broker.NewLog(store), store.Subjects(), "op:00000000")
		batch := make([]events.Event, 500)
		for i := 0; i < charges; i += len(batch) {
			for j := range batch {
				batch[j] = events.UsageCharged{Handle: "desk", Attempt: fmt.Sprint(i + j), Number: 1, Total: events.Usage{Input: 1}}
			}
			if _, err := shell.RecordUsage(b.Context(), batch...); err != nil {
				b.Fatal(err)
			}
		}
		c, _ := company.Parse("company.yaml", []byte(document))
		boot := func(b *testing.B, snapshot string) (m rig, stop func()) {
			ctx, cancel := context.WithTimeout(b.Context(), 10*time.Minute)
			m.Meter = meter.New(store, shell, func() (company.Company, bool) { return c, true }, slog.New(slog.DiscardHandler))
			m.Snapshot = snapshot
			var running sync.WaitGroup
			running.Go(func() { _ = m.Run(ctx) })
			for m.Admit(ctx, "desk") != nil { // until it has read the stream
				if ctx.Err() != nil {
					b.Fatal(ctx.Err())
				}
			}
			return m, func() { cancel(); running.Wait() }
		}
		snapshot := filepath.Join(b.TempDir(), "usage")
		_, stop := boot(b, snapshot)
		stop()
		m, stop := boot(b, snapshot)
		b.Cleanup(stop)
		b.Run(fmt.Sprint("check/", charges), func(b *testing.B) {
			for b.Loop() {
				if err := m.Admit(b.Context(), "desk"); err != nil {
					b.Fatal(err)
				}
			}
		})
		b.Run(fmt.Sprint("usage/", charges), func(b *testing.B) {
			for b.Loop() {
				m.used(b)
			}
		})
		for name, file := range map[string]string{"start/": "", "restart/": snapshot} {
			b.Run(fmt.Sprint(name, charges), func(b *testing.B) {
				for b.Loop() {
					_, stop := boot(b, file)
					stop()
				}
			})
		}
	}
}
