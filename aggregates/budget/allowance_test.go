package budget_test

import (
	"errors"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

func TestWhatPartiesSpent(t *testing.T) {
	const ada, bob, user = "sender:desk:ada", "address:desk:bob", "user:desk:42"
	written, ledger := budget.NewLedger(time.UTC), budget.NewLedger(time.UTC)
	first, last := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC), time.Date(2026, 3, 31, 12, 0, 0, 0, time.UTC)
	charge := func(at time.Time, seat, attempt string, number int, party string, tokens int64) {
		written.Apply(events.UsageCharged{Handle: seat, Attempt: attempt, Number: number, Party: party, Total: events.Usage{Input: tokens}}, at)
	}
	charge(first, "desk", "a", 1, ada, 1)
	charge(last, "desk", "b", 1, ada, 5)
	charge(last, "desk", "b", 2, ada, 10) // which replaces the 5
	charge(last, "billing", "c", 1, ada, 100)
	charge(last, "desk", "d", 1, bob, 1000)
	charge(last, "desk", "e", 1, user, 10_000)
	charge(last, "desk", "f", 1, "", 100_000)
	data, err := written.Encode()
	if err = errors.Join(err, ledger.Decode(data)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		seat, party string
		window      budget.Window
		own, pool   int64
	}{
		{"desk", ada, budget.Day, 110, 1010},
		{"desk", ada, budget.Month, 111, 1011},
		{"billing", ada, budget.Day, 100, 100},
		{"", ada, budget.Day, 110, 1110},
		{"desk", user, budget.Day, 10_000, 0},
		{"desk", "", budget.Day, 0, 0},
	} {
		if own, pool := ledger.UsedFor(c.seat, allowance.Parse(c.party), c.window, last); own.Input != c.own || pool.Input != c.pool {
			t.Errorf("%+v: got %d and %d", c, own.Input, pool.Input)
		}
	}
	ledger.Apply(events.UsageCharged{Handle: "desk", Attempt: "g", Number: 1}, first.AddDate(0, 0, 32))
	if own, _ := ledger.UsedFor("desk", allowance.Parse(ada), budget.Day, first); own.Input != 0 {
		t.Error("a party is remembered for longer than a month")
	}
}
