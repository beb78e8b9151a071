package meter

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Headroom returns what the seat's caps, the company's and the party's allowance leave for a launch. It reserves
// nothing; LaunchPart does. It returns an error if the room is unknown.
func (m *Meter) Headroom(ctx context.Context, seat, party string) (budget.Headroom, error) {
	c, _ := m.company()
	role, found := c.Role(seat)
	if !found {
		return budget.Headroom{}, unknown(fmt.Errorf("the company has no seat %q any more", seat))
	}

	work := Work{Party: allowance.Parse(party)} // not Begun, so that the turn on the result still has room
	room := budget.Headroom{Tokens: budget.MaxAmount, MicroUSD: budget.MaxAmount, Price: role.Price}
	if !m.capped(seat, stepCap) && !m.capped(work.Party.Seat, stepCap) {
		return room, nil
	}

	room.Divided = m.capped(seat, stepCap)

	var refused *allowance.Refusal
	read := func(l *budget.Ledger, c company.Company, now time.Time) {
		refused = m.overAllowance(l, c, now, work, seat, events.Usage{}, stepCap)
		room.Tokens = m.left(l, c, now, work, seat, budget.Tokens)
		room.MicroUSD = m.left(l, c, now, work, seat, budget.USD)
		room.Rationed = m.overAllowance(l, c, now, work, seat, events.Usage{Input: budget.MaxAmount, MicroUSD: budget.MaxAmount}, stepCap) != nil
	}
	err := throughElection(ctx, func(ctx context.Context) error {
		if err := m.sync(ctx, read); err != nil {
			return unknown(err)
		}
		return nil
	})
	switch {
	case err != nil:
		return budget.Headroom{}, err
	case room.MicroUSD < budget.MaxAmount && room.Price == nil: // the cap of the seat that the party wrote to
		return budget.Headroom{}, fmt.Errorf("a usd cap covers this work, and %s has no price; write price: into that role", seat)
	}

	m.report(refused)

	return room, nil
}

// left returns the largest amount of a unit that the caps and the allowances admit. The caller holds mu.
func (m *Meter) left(l *budget.Ledger, c company.Company, now time.Time, w Work, seat string, unit budget.Unit) int64 {
	most := budget.Left(gaugesOf(l, c, seat, now), unit)
	if w.Party.IsZero() {
		return most
	}

	// A bisection, so that the rules of allowances stay in one place.
	ofUnit := func(limit budget.Cap) bool { return limit.Unit == unit }
	var admitted int64
	for admitted < most {
		amount := (admitted + most + 1) / 2
		if m.overAllowance(l, c, now, w, seat, events.Usage{Input: amount, MicroUSD: amount}, ofUnit) == nil {
			admitted = amount
		} else {
			most = amount - 1
		}
	}

	return admitted
}

// LaunchCounted charges what the model proxy of a launch that has ended has counted: a budget.Count in JSON. Without one,
// the launch counts as unreported. Repeats add nothing.
func (m *Meter) LaunchCounted(ctx context.Context, seat, id, party string, usage []byte) {
	var count *budget.Count
	record := id + ".usage"
	if json.Unmarshal(usage, &count) != nil || count == nil {
		count = &budget.Count{Usage: events.Usage{Unreported: 1}}
		record = id + ".unknown" // so that it displaces no figures that come before or after it
	}

	number, total := count.Ended()
	if total == (events.Usage{}) { // an attempt stores only changes, and this launch's cost would stay unknown
		m.outbox.put(events.UsageCharged{Handle: seat, Attempt: record, Party: party, Number: number}, false)
		return
	}

	a := m.newAttempt(seat, "")
	a.change(func() {
		a.record.Attempt = record
		a.record.Party = party
		a.record.Number = number - 1 // change adds one
		a.tally.AddTotal(total)
	})
	a.End(ctx)
}

// LaunchBroke counts a launch without a model proxy as unreported, if a cap of tokens or dollars covers its seat.
func (m *Meter) LaunchBroke(ctx context.Context, seat, id, party string) {
	if m.capped(seat, stepCap) {
		m.LaunchCounted(ctx, seat, id, party, nil)
	}
}

// LaunchPolled charges the count of a launch that may still run. It does not wait for the broker, and never fails.
func (m *Meter) LaunchPolled(_ context.Context, seat, id, party string, count budget.Count) error {
	number, total := count.Running()
	m.outbox.put(events.UsageCharged{Handle: seat, Attempt: id + ".usage", Party: party, Number: number, Total: total}, false)

	return nil
}

// LaunchCorrected stores the final count of a launch.
func (m *Meter) LaunchCorrected(ctx context.Context, seat, id, party string, count budget.Count) error {
	number, total := count.Ended()
	m.outbox.put(events.UsageCharged{Handle: seat, Attempt: id + ".usage", Party: party, Number: number, Total: total}, true)
	_, err := m.outbox.flush(ctx)

	return err
}
