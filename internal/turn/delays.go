package turn

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// Delayed reports whether a seat on this node starts no turn for now: it is paused, or waits at a cap, at a rate limit or
// for its service. until is when that is expected to end, or zero if nobody knows.
func (x *Inboxes) Delayed(handle string) (until time.Time, delayed bool) {
	b := x.of(handle)
	if b == nil {
		return time.Time{}, false
	}
	if wait := b.gate.lasting(); wait != nil {
		if wait.Expected.After(wait.Until) {
			return wait.Expected, true
		}
		return wait.Until, true
	}

	return time.Time{}, b.gate.isPaused() || x.worker.serviceWait(handle) != nil
}

// lasting returns the seat's wait, or nil. A wait is renewed just after it has ended, so it counts for a second more.
func (g *gate) lasting() *runner.WaitError {
	if wait := g.wait.Load(); wait != nil && time.Since(wait.Until) < time.Second {
		return wait
	}
	return nil
}

// DelayedSeats lists the seats that are Delayed, in order.
func (x *Inboxes) DelayedSeats() []string {
	x.mu.Lock()
	seats := slices.Collect(maps.Keys(x.inbox))
	x.mu.Unlock()
	seats = slices.DeleteFunc(seats, func(handle string) bool { _, delayed := x.Delayed(handle); return !delayed })
	slices.Sort(seats)
	return seats
}

// NextWaiting reads the first message in a seat's inbox after a position, and returns its position, or
// events.ErrNotFound. The mail is nil unless it waits for a turn.
func (x *Inboxes) NextWaiting(ctx context.Context, handle string, after uint64) (_ *events.Mail, seq uint64, _ error) {
	b := x.of(handle)
	if b == nil {
		return nil, 0, events.ErrNotFound
	}
	msg, err := x.mail.Next(ctx, handle, events.Inbox, after+1)
	if err != nil {
		return nil, 0, err
	}
	c := b.main.cursor()
	o, open := aggregates.OpenMail(c.Open, msg.Seq)
	mail, unreadable := x.worker.decode(msg)
	if unreadable != nil || o.Running || msg.Seq <= c.Read && !open {
		return nil, msg.Seq, nil
	}
	if !x.worker.takes(mail.Type) {
		return nil, msg.Seq, nil
	}
	if _, done, err := x.worker.completion(ctx, mail); done || err != nil { // a repeat, or its reply is being posted
		return nil, msg.Seq, err
	}
	return &mail, msg.Seq, nil
}
