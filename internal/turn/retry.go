package turn

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

// This file decides when failed mail is tried again. Its backoff grows to half an hour, and its conversation waits behind it.
// So it is tried early when that conversation gets new mail, and when a revision or a new holder may have mended the cause.
// An early attempt does not count, and does not move the next regular one. Otherwise a busy conversation would use up the
// attempts within a short outage, or keep a bad message from ever being parked.

// hasten returns the time of an early attempt on open mail, or due if it gets none. An early attempt has one message only.
func (b *mailbox) hasten(o events.OpenMail, due time.Time) time.Time {
	now := time.Now()
	if !due.After(now) || !lane.Failed(o) || o.Attempts < lane.SinglyAfter {
		return due
	}

	if b.early == nil {
		b.early = map[uint64]time.Time{}
	}
	b.early[o.Seq] = due

	return now
}

// retryAt returns when mail is tried again whose attempt has just failed.
func (b *mailbox) retryAt(o events.OpenMail, now time.Time) time.Time {
	if regular, early := b.early[o.Seq]; early {
		delete(b.early, o.Seq)
		return regular
	}

	return now.Add(aggregates.Backoff(o.Attempts))
}

// pause returns how long the attempt's mail will wait, now that it has failed.
func (a *attempt) pause() time.Duration {
	if regular, early := a.box.early[a.todo[0].seq]; early {
		return max(time.Until(regular), 0).Round(time.Second)
	}

	return aggregates.Backoff(a.turn.Attempt)
}

// hastenAll ends the waits of all mail that has failed or was interrupted. What is still a reason to wait shows again at the
// next attempt.
func (b *inbox) hastenAll() {
	now := time.Now()
	sooner := func(box *mailbox, o events.OpenMail, due time.Time) time.Time {
		if o.Interrupted {
			return earlier(due, now)
		}
		return box.hasten(o, due)
	}

	for _, box := range b.foreground() {
		for _, o := range box.cursor().Open {
			if due, known := box.due[o.Seq]; known {
				box.due[o.Seq] = sooner(box, o, due)
			}
		}
	}

	if l := b.lanes.Load(); l != nil {
		l.table.HastenAll(now, func(m *lane.Mail) time.Time { return sooner(l.boxOf(m), m.OpenMail, m.Due) })
	}
	if wait := b.gate.wait.Load(); wait != nil && !wait.Capped && wait.Until.After(now) { // a cap is asked again by itself
		shorter := *wait
		shorter.Until = now
		b.gate.wait.CompareAndSwap(wait, &shorter)
	}
}
