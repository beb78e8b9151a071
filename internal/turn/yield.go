package turn

import (
	"maps"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// This file lets other conversations go first after a provider has interrupted a turn. The mailbox notes which mail
// yields. A lane then waits as a whole. Without lanes, the mailbox keeps each conversation in order itself.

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

// behindYielding makes the triggers wait if earlier mail of their conversation yields, and reports whether some does. They
// become due together with that mail, which then runs first because of its position.
func (b *mailbox) behindYielding(todo []trigger, open []events.OpenMail) bool {
	earlier, found := b.yieldingBefore(todo[0].mail.Conversation, todo[0].seq, open)
	if found {
		b.yield(todo, b.due[earlier])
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

// forgetYielding drops the mail that is settled, or has failed since.
func (b *mailbox) forgetYielding(open []events.OpenMail) {
	maps.DeleteFunc(b.yielding, func(seq uint64, _ string) bool {
		o, is := aggregates.OpenMail(open, seq)
		return !is || lane.Failed(o)
	})
}
