package budget_test

import (
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"
	_ "time/tzdata"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

var noon = time.Date(2026, 3, 4, 12, 0, 0, 0, time.UTC)

func Example() {
	ledger := budget.NewLedger(time.UTC)
	ledger.Apply(events.UsageCharged{Handle: "desk", Attempt: "a", Number: 1, Total: events.Usage{Input: 900, Output: 100}}, noon)
	gauges := ledger.Gauges("desk", []budget.Cap{{Window: budget.Day, Limit: 500}, {Window: budget.Week, Limit: 1000}}, noon)
	fmt.Println(budget.Binding(gauges).Why())
	// Output: the budget of desk is exhausted (cap: 1000 tokens a week); mail waits until it resets at 2026-03-09T00:00:00Z or is raised
}

func TestGroupedChargesCountForTheirSeat(t *testing.T) {
	ledger := budget.NewLedger(time.UTC)
	ledger.Apply(events.ChargesGrouped{Handle: "desk", Charges: []events.UsageCharged{
		{Attempt: "a", Number: 1, Total: events.Usage{Input: 5}},
		{Attempt: "b", Number: 1, Total: events.Usage{Input: 20}},
		{Attempt: "a", Number: 2, Total: events.Usage{Input: 7}},
	}}, noon)
	if used := ledger.Used("desk", budget.Day, noon); used.Input != 27 {
		t.Errorf("the seat has used %d tokens, want 27", used.Input)
	}
}

func TestWindows(t *testing.T) {
	for _, c := range []struct {
		zone     string
		window   budget.Window
		at, from string
		hours    time.Duration
	}{
		{"Europe/Berlin", budget.Day, "2026-10-25T22:59:59Z", "2026-10-25T00:00:00+02:00", 25},
		{"Europe/Berlin", budget.Week, "2027-01-03T22:59:59Z", "2026-12-28T00:00:00+01:00", 168},
		{"Asia/Kathmandu", budget.Month, "2028-01-31T18:15:00Z", "2028-02-01T00:00:00+05:45", 29 * 24},
		{"America/Havana", budget.Day, "2024-03-10T12:00:00Z", "2024-03-10T01:00:00-04:00", 23}, // no midnight
		{"America/Havana", budget.Day, "2024-11-03T12:00:00Z", "2024-11-03T00:00:00-04:00", 25}, // two
	} {
		zone, _ := time.LoadLocation(c.zone)
		at, _ := time.Parse(time.RFC3339, c.at)
		if from, until := c.window.Bounds(at, zone); from.Format(time.RFC3339) != c.from || until.Sub(from) != c.hours*time.Hour {
			t.Errorf("%+v: from %v until %v", c, from, until)
		}
	}
}

// TestLedgerCountsEachAttemptOnce: in any order, with any repeats and across midnight, the newest totals count.
func TestLedgerCountsEachAttemptOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ledger, newest := budget.NewLedger(time.UTC), map[string]events.UsageCharged{}
		for range rapid.IntRange(1, 40).Draw(t, "records") {
			e := events.UsageCharged{
				Handle: rapid.StringMatching("[ab]").Draw(t, "seat"), Attempt: rapid.StringMatching("[xyz]").Draw(t, "attempt"),
				Number: rapid.IntRange(1, 6).Draw(t, "number"), Total: events.Usage{MicroUSD: rapid.Int64Range(0, 99).Draw(t, "cost")},
			}
			ledger.Apply(e, noon.Add(time.Duration(rapid.IntRange(0, 48).Draw(t, "hour"))*time.Hour))
			if e.Number > newest[e.Handle+e.Attempt].Number {
				newest[e.Handle+e.Attempt] = e
			}
		}
		want := map[string]int64{}
		for _, e := range newest {
			want[e.Handle] += e.Total.MicroUSD
			want[""] += e.Total.MicroUSD
		}
		for seat, cost := range want {
			if got := ledger.Used(seat, budget.Week, noon).MicroUSD; got != cost {
				t.Errorf("%q: got %d, want %d", seat, got, cost)
			}
		}
	})
}

func TestAttemptAcrossMidnight(t *testing.T) {
	ledger, tomorrow := budget.NewLedger(time.UTC), noon.Add(12*time.Hour)
	ledger.Apply(events.UsageCharged{Handle: "gone", Number: 1, Total: events.Usage{Input: 5, Unpriced: 5, Turns: 1, Unreported: 1}}, noon)
	ledger.Apply(events.UsageCharged{Handle: "gone", Number: 2, Total: events.Usage{Input: 7, MicroUSD: 9, Turns: 1}}, tomorrow)
	for at, want := range map[time.Time]events.Usage{noon: {Input: 5, Turns: 1}, tomorrow: {Input: 2, MicroUSD: 9}} {
		if got, err := ledger.Answer(budget.Query{At: &at}, nil, tomorrow); err != nil || len(got) != 2 || got[1].Seat != "gone" || got[1].Used != want {
			t.Errorf("%v: got %+v, %v; want %+v", at, got, err, want)
		}
	}
	if _, err := ledger.Answer(budget.Query{Window: budget.Month, At: &noon}, nil, noon.AddDate(0, 0, 98)); !errors.Is(err, budget.ErrExpired) {
		t.Errorf("a month whose first days have expired: %v", err)
	}
}

func TestTally(t *testing.T) {
	small, huge := budget.Tally{Price: &budget.Price{Input: 0.1}}, budget.Tally{}
	for range 10_000 {
		small.Add(budget.Report{Input: 1})
		huge.Add(budget.Report{USD: 1e9, Priced: true})
	}
	if small.Total().MicroUSD != 1000 || huge.Total().MicroUSD != budget.MaxAmount {
		t.Errorf("got %+v and %+v", small.Total(), huge.Total())
	}
}

func FuzzParseCharge(f *testing.F) {
	cases := map[string]bool{
		`{}`: true, `{"input_tokens":1e9,"cached_tokens":2.0,"usd":0.5}`: true, `{"usd":null}`: false,
		`{"input_tokens":-1}`: false, `{"output_tokens":1000000001}`: false, `{"output_tokens":1.5}`: false,
		`{"cached_tokens":1}`: false, `{"usd":"1"}`: false, `{"tokens":1}`: false, `[]`: false,
	}
	for args := range cases {
		f.Add(args)
	}
	f.Fuzz(func(t *testing.T, args string) {
		r, err := budget.ParseCharge([]byte(args))
		if valid, known := cases[args]; !r.Plausible() || known && valid != (err == nil) {
			t.Errorf("%s: got %+v, %v", args, r, err)
		}
	})
}

func TestEncodingKeepsTheWholeLedger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want, got := budget.NewLedger(time.UTC), budget.NewLedger(time.UTC)
		name := func() string { return rapid.StringMatching("[abc]").Draw(t, "name") }
		for i := range rapid.IntRange(0, 12).Draw(t, "records") {
			at, used := noon.Add(time.Duration(i)*9*time.Hour), events.Usage{Input: rapid.Int64Range(0, 9).Draw(t, "input")}
			want.Apply(events.UsageCharged{Handle: name(), Attempt: name(), Number: i + 1, Total: used, Session: name(), SessionTotal: used}, at)
			want.Apply(events.ChainExtended{Handle: name(), To: name(), Chain: name(), Mail: name(), Limit: 2}, at)
		}
		data, err := want.Encode()
		if err = errors.Join(err, got.Decode(data)); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v, %v; want %+v", got, err, want)
		}
		if budget.NewLedger(time.FixedZone("Other", 3600)).Decode(data) == nil {
			t.Error("a ledger took the days of another zone")
		}
	})
}

// TestCacheWrites: they are part of the input, so they change its price, and neither its count nor a stated cost.
func TestCacheWrites(t *testing.T) {
	for _, c := range []struct {
		report  budget.Report
		earlier events.Usage // of its session
		want    int64
	}{
		{budget.Report{Input: 100, Cached: 50, Written: 20}, events.Usage{}, 30*2 + 50 + 20*3},
		{budget.Report{Input: 100, Cached: 50, Written: 900}, events.Usage{}, 50 + 50*3},
		{budget.Report{Input: 100, Written: -5}, events.Usage{}, 200},
		{budget.Report{Input: 100, Written: 20, USD: 1, Priced: true}, events.Usage{}, 1e6},
		{budget.Report{Input: 300, Written: 60}, events.Usage{Input: 200}, 80*2 + 20*3},
	} {
		tally := budget.Tally{Price: &budget.Price{Input: 2, Cached: 1, Written: 3}}
		tally.Set(c.report.Since(c.earlier, true))
		if got := tally.Total(); got.MicroUSD != c.want || got.Input != 100 {
			t.Errorf("%+v: got %+v, want 100 tokens for %d", c.report, got, c.want)
		}
	}
}
