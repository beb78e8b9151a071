package turn

import (
	"context"
	"iter"
	"maps"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// This file lets other conversations go first after a turn has failed, or a provider has interrupted it. The mailbox notes which
// mail yields. A lane then waits as a whole. Without lanes, the mailbox keeps each conversation in order itself.

// interrupt makes the seat or the attempt's conversation wait, as its WaitError asks.
func (a *attempt) interrupt() {
	b, wait := a.box, a.wait
	if !wait.Alone {
		b.gate.waitFor(*wait)
	} else if wait.Until.IsZero() {
		wait.Until = time.Now().Add(aggregates.Backoff(a.cuts + 1))
	}
	if wait.Alone {
		a.stalls(wait.Until)
	}
	if wait.Alone || wait.Yields {
		b.yield(a.todo, wait.Until)
	}
}

// yield makes the triggers wait until a time, and then go behind unread mail.
func (b *mailbox) yield(todo []trigger, until time.Time) {
	if b.yielding == nil {
		b.yielding = map[uint64]string{}
	}
	for _, t := range todo {
		b.yielding[t.seq], b.due[t.seq] = t.mail.Conversation, until
	}
}

// yieldsUntil returns until when the mail of a run's mailbox yields, or the zero time.
func (b *mailbox) yieldsUntil() (until time.Time) {
	for seq := range b.yielding {
		until = timing.Later(until, b.due[seq])
	}
	return until
}

// noteFailed makes inbox mail that has failed yield. It reads that mail once in a tenure, to learn its conversation.
func (b *mailbox) noteFailed(ctx context.Context) error {
	if b.m.Box != events.Inbox {
		return nil
	}

	for _, o := range b.cursor().Open {
		if _, noted := b.yielding[o.Seq]; noted || !lane.Failed(o) {
			continue
		}

		msg, there, err := b.reread(ctx, o.Seq)
		if err != nil {
			return err
		}
		if there { // else it is looked after when it is due
			mail, _ := events.DecodeMail(b.worker.Subjects, msg) // unreadable mail has no conversation
			b.yield([]trigger{{o.Seq, mail}}, b.due[o.Seq])
		}
	}

	return nil
}

// waitingMail lists the open mail that waits for a turn, and from when. Inbox mail that yields is due no sooner than the
// earlier mail of its conversation, which then runs first because of its position.
func (b *mailbox) waitingMail() iter.Seq2[events.OpenMail, time.Time] {
	return func(each func(events.OpenMail, time.Time) bool) {
		latest := map[string]time.Time{}
		for _, o := range b.cursor().Open {
			if !b.waits(o) {
				continue
			}

			due := b.due[o.Seq]
			if conversation := b.yielding[o.Seq]; conversation != "" && b.m.Box == events.Inbox {
				due = timing.Later(due, latest[conversation])
				latest[conversation] = due
			}
			if !each(o, due) {
				return
			}
		}
	}
}

// behindYielding makes the triggers yield if earlier mail of their conversation does, and reports whether some does. That
// mail is then tried early.
func (b *mailbox) behindYielding(todo []trigger, open []events.OpenMail) bool {
	seq, found := b.yieldingBefore(todo[0].mail.Conversation, todo[0].seq, open)
	if found {
		first, _ := aggregates.OpenMail(open, seq)
		b.due[seq] = b.hasten(first, b.due[seq])
		b.yield(todo, time.Now())
	}

	return found
}

// yieldingBefore returns the position of the first mail of a conversation that yields, if that lies before seq.
func (b *mailbox) yieldingBefore(conversation string, seq uint64, open []events.OpenMail) (_ uint64, found bool) {
	if len(b.yielding) == 0 || conversation == "" {
		return 0, false
	}

	for _, o := range open {
		if b.yielding[o.Seq] == conversation && o.Seq < seq && b.waits(o) {
			return o.Seq, true
		}
	}
	return 0, false
}

// forgetYielding drops the mail that is settled.
func (b *mailbox) forgetYielding(open []events.OpenMail) {
	maps.DeleteFunc(b.yielding, func(seq uint64, _ string) bool {
		_, is := aggregates.OpenMail(open, seq)
		return !is
	})
}
