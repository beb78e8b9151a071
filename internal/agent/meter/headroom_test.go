package meter_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const launching = `
company: {name: Acme, budget: {tokens: {day: 5000}}}
roles:
  - {handle: desk, runner: {exec: [sh]}, price: {input: 1, output: 1}, budget: {tokens: {day: 1000}, usd: {day: 1}}, allowance: {budget: 10%}}
  - {handle: dev, runner: {exec: [sh]}}
`

func TestRoomIsTheLeastThatIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, launching)
		party := address("a").Party.String()
		const counted = `{"input_tokens":30,"output_tokens":10,"micro_usd":1000}`
		for _, usage := range []string{"", counted, counted, ""} {
			m.LaunchCounted(t.Context(), "desk", "job.1", party, []byte(usage))
		}
		if got := m.used(t); got != (events.Usage{Input: 30, Output: 10, MicroUSD: 1000, Unreported: 1}) {
			t.Errorf("charged %+v", got)
		}

		for _, c := range []struct {
			seat, party string
			tokens, usd int64 // 0: an error
		}{
			{"desk", "", 960, 999_000},
			{"dev", "", 4960, budget.MaxAmount},
			{"desk", party, 60, 99_000},
			{"dev", party, 0, 0}, // it has no price
			{"gone", "", 0, 0},
		} {
			room, err := m.Headroom(t.Context(), c.seat, c.party)
			if room.Tokens != c.tokens || room.MicroUSD != c.usd || (err != nil) != (c.tokens == 0) {
				t.Errorf("%+v: got %+v, %v", c, room, err)
			}
		}
	})
}

func TestUnknownRoomIsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startWith(t, launching)
		c, _ := company.Parse("f", []byte(launching))
		behind := meter.New(r.store, r.fleet.Op, func() (company.Company, bool) { return c, true }, slog.New(slog.DiscardHandler))
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if behind.LaunchCorrected(ctx, "dev", "job.1", "", budget.Count{}) == nil {
			t.Error("a count that is not stored may be deleted")
		}

		if room, err := behind.Headroom(t.Context(), "dev", ""); err == nil || !room.Exhausted(events.Usage{}) {
			t.Errorf("got %+v, %v", room, err)
		}
	})
}

func TestTheNewestCountOfALaunchStands(t *testing.T) {
	for order, want := range map[string]int64{"w": 10, "wh": 90, "hw": 90, "Wh": 20, "hWw": 20, "whWf": 50, "fWhwf": 50} {
		synctest.Test(t, func(t *testing.T) {
			m := startWith(t, launching)
			for _, writer := range order {
				switch writer {
				case 'w': // the waiter
					m.LaunchPolled(t.Context(), "desk", "job.1", "", budget.Count{Usage: events.Usage{Input: 90}, Settled: events.Usage{Input: 10}, Version: 3})
				case 'h': // the holder, with the same count
					m.LaunchCounted(t.Context(), "desk", "job.1", "", []byte(`{"input_tokens":90,"version":3}`))
				case 'W': // a later poll
					m.LaunchPolled(t.Context(), "desk", "job.1", "", budget.Count{Settled: events.Usage{Input: 20}, Version: 4})
				case 'f': // the host's final count
					m.LaunchCorrected(t.Context(), "desk", "job.1", "", budget.Count{Usage: events.Usage{Input: 50}, Version: 6})
				}
			}

			if room, err := m.Headroom(t.Context(), "desk", ""); err != nil || room.Tokens != 1000-want {
				t.Errorf("%s: %+v is left, %v", order, room, err)
			}
		})
	}
}

func TestALaunchWithoutARequestCostsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, launching)
		ref := budget.JobRef{Seat: "desk", ID: "job-" + events.RowKey("setup fails")}
		launch := ref.ID + ".1.sb-a"
		m.Launched(t.Context(), "desk", launch, "")
		m.LaunchPolled(t.Context(), "desk", launch, "", budget.Count{})
		m.LaunchCounted(t.Context(), "desk", launch, "", []byte(`{"version":0}`))
		synctest.Wait()

		got, err := m.Statements(t.Context(), budget.Query{Jobs: []budget.JobRef{ref}})
		if err != nil {
			t.Fatal(err)
		}
		if want := (budget.JobUse{Launches: 1, Known: true}); got[0].Job != want {
			t.Errorf("got %+v, want %+v", got[0].Job, want)
		}
	})
}

func TestLaunchesOfAllSeatsHoldTheirParts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, `
company: {name: Acme, budget: {tokens: {day: 1200}}}
roles:
  - {handle: desk, concurrency: 2, runner: {sandbox: {}}, network: none, sandbox: {command: [a], model_provider: openai}}
  - {handle: dev, runner: {sandbox: {}}, network: none, sandbox: {command: [a], model_provider: openai}}
`)
		expect := func(seat, id string, used, upto int64, full bool) {
			t.Helper()
			count := budget.Count{Settled: events.Usage{Input: used}, Version: int(used)}
			_ = m.LaunchPolled(t.Context(), seat, id, "", count)

			part, err := m.LaunchPart(t.Context(), seat, id, count.Settled)
			if err != nil || part.Upto[budget.Tokens] != upto || part.Full != full {
				t.Errorf("after %d, %s got %+v, %v; want %d, %t", used, id, part, err, upto, full)
			}
		}

		expect("desk", "a", 0, 300, false)
		expect("desk", "b", 0, 300, false)
		expect("dev", "c", 0, 600, false)
		expect("dev", "c", 600, 600, false) // the others may have spent the rest

		m.LaunchOver("a")
		m.LaunchOver("b")
		expect("dev", "c", 600, 900, false)
		expect("dev", "c", 1199, 1200, false)
		expect("dev", "c", 1200, 1200, true)
	})
}

// An agent's turn ends once it has called run_sandbox, so its seat can have more launches than its concurrency.
func TestLaunchesBeyondTheConcurrencyGetAPart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startWith(t, `
company: {name: Acme}
roles:
  - {handle: dev, runner: {exec: [a]}, budget: {tokens: {day: 1200}}, network: none, sandbox: {command: [a], model_provider: openai}}
`)
		parts := map[string]int64{}
		for range 2 {
			for _, id := range []string{"a", "b", "c"} {
				part, err := m.LaunchPart(t.Context(), "dev", id, events.Usage{})
				if err != nil {
					t.Fatal(err)
				}
				parts[id] = part.Upto[budget.Tokens]
			}
		}

		if parts["a"] != 400 || parts["b"] != 400 || parts["c"] != 400 {
			t.Errorf("the parts are %v, want 400 each", parts)
		}
	})
}
