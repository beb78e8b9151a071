package budget_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

// busyLedger has seats with a daily and a monthly cap, each of which worked on every third of the 40 days up to noon.
func busyLedger(seats int) (*budget.Ledger, map[string][]budget.Cap) {
	ledger, caps := budget.NewLedger(time.UTC), map[string][]budget.Cap{}
	for day := range 40 {
		for n := day % 3; n < seats; n += 3 {
			seat := "agent-" + strconv.Itoa(n)
			caps[seat] = []budget.Cap{{Unit: budget.Turns, Window: budget.Day, Limit: 5}, {Unit: budget.Tokens, Window: budget.Month, Limit: 1000}}
			used := events.Usage{Turns: 1, Input: int64(n + day)}
			ledger.Apply(events.UsageCharged{Handle: seat, Attempt: strconv.Itoa(day), Number: 1, Total: used}, noon.AddDate(0, 0, day-39))
		}
	}
	return ledger, caps
}

func TestStatementsAgreeWithTheGaugesThatEnforceCaps(t *testing.T) {
	t.Parallel()
	ledger, caps := busyLedger(7)
	for _, w := range budget.Windows {
		for q, want := range map[*budget.Query]int{{Window: w}: 8, {Window: w, Seat: "agent-3"}: 1, {Window: w, Seat: "agent-3", Series: 2}: 2} {
			all, err := ledger.Answer(*q, caps, noon)
			if err != nil || len(all) != want {
				t.Fatalf("%+v: %d statements, %v; want %d", q, len(all), err, want)
			}
			for _, s := range all {
				gauges := slices.DeleteFunc(ledger.Gauges(s.Seat, caps[s.Seat], s.From), func(g budget.Gauge) bool { return g.Window != w })
				if used := ledger.Used(s.Seat, w, s.From); s.Used != used || !slices.Equal(s.Gauges, gauges) {
					t.Errorf("%+v: got %+v, want %+v and %+v", q, s, used, gauges)
				}
			}
		}
	}
}

func BenchmarkMonthOf10000Seats(b *testing.B) {
	ledger, caps := busyLedger(10_000)
	for b.Loop() {
		if _, err := ledger.Answer(budget.Query{Window: budget.Month}, caps, noon); err != nil {
			b.Fatal(err)
		}
	}
}
