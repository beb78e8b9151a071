package meter

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// maxExcused is how many of a party's retries are excused in a day. A message that keeps the model busy past every timeout looks like
// an outage, and must not get a stranger the seat's whole cap.
const maxExcused = 10

// Excuse takes a retry that no model answered off its party's allowance. The provider may have billed it, so the turn moves to a record
// of its own, where it still counts for the caps, and for what all anonymous parties may use together.
func (a *Attempt) Excuse() {
	if a == nil || a.work.Party.IsZero() || a.last().Total.Turns == 0 {
		return
	}

	retries := a.work.Party
	retries.ID += "+retries"
	hasRoom := false
	a.m.peek(0, func(l *budget.Ledger, _ company.Company, now time.Time) {
		excused, _ := l.UsedFor("", retries, budget.Day, now)
		hasRoom = excused.Turns < maxExcused
	})
	if !hasRoom {
		return
	}

	moved := &Attempt{m: a.m, record: events.UsageCharged{Handle: a.seat, Attempt: a.id + ".retry", WorkKey: a.last().WorkKey, Party: retries.String()}}
	moved.change(func() { moved.turns = 1 }) // first, so that a crash in between frees no room
	a.change(func() { a.turns = 0 })
}
