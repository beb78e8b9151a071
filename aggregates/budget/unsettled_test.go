package budget_test

import (
	"maps"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

func TestALedgerKeepsTheChargesOfAttemptsWithoutFinalFigures(t *testing.T) {
	at := time.Date(2026, 3, 1, 9, 0, 0, 0, time.UTC)
	open := events.Usage{Input: 30, Unreported: 1}
	ledger := budget.NewLedger(time.UTC)
	charge := func(seat, attempt string, number int, total events.Usage) {
		ledger.Apply(events.UsageCharged{Handle: seat, Attempt: attempt, WorkKey: "k", Number: number, Total: total}, at)
	}
	expect := func(want map[string]events.Usage) {
		t.Helper()
		got, err := ledger.Answer(budget.Query{Work: []budget.WorkRef{{Seat: "desk", WorkKey: "k"}}}, nil, at)
		if err != nil || !maps.Equal(got[0].Unsettled, want) {
			t.Errorf("got %+v, %v; want %+v", got, err, want)
		}
	}

	charge("desk", budget.RunPrefix+"killed", 2, open)
	charge("desk", budget.RunPrefix+"killed", 1, events.Usage{Unreported: 1}) // a late copy
	charge("desk", budget.RunPrefix+"done", 1, open)
	charge("desk", budget.RunPrefix+"done", 2, events.Usage{Input: 40})
	charge("desk", "of no run", 1, open)
	charge("other", budget.RunPrefix+"elsewhere", 1, open)

	snapshot, err := ledger.Encode()
	if err != nil {
		t.Fatal(err)
	}
	ledger = budget.NewLedger(time.UTC)
	if err := ledger.Decode(snapshot); err != nil {
		t.Fatal(err)
	}

	at = at.AddDate(0, 0, budget.CountDays)
	charge("desk", "a later one", 1, open)
	expect(map[string]events.Usage{"killed": open})

	at = at.AddDate(0, 0, 1)
	charge("desk", "the last", 1, open)
	expect(nil)
}
