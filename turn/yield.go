package turn

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/support/timing"
	"github.com/seat-tenure/tenure/internal/work/lane"
)

// This file lets other conversations go first after a provider has interrupted a turn. The mailbox notes which mail
// yields. A lane then waits as a whole. Without lanes, the mailbox keeps each conversation in order itself.

// interrupt makes the seat or the attempt's conversation wait, as its WaitError asks.
func (a *attempt) interrupt() {
	b, wait := a.box, a.wait
	if !wait.alone {
		b.gate.waitFor(*wait)
	} else if wait.Until.IsZero() {
		wait.Until = time.Now().Add(aggregates.Backoff(a.cuts + 1))
	}
	if wait.alone {
		a.stalls(wait.Until)
	}
	if wait.alone || wait.yields {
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
	conversation := todo[0].mail.Conversation
	if len(b.yielding) == 0 || conversation == "" {
		return false
	}
	i := slices.IndexFunc(open, func(o events.OpenMail) bool {
		return b.yielding[o.Seq] == conversation && o.Seq < todo[0].seq && b.waits(o)
	})
	if i >= 0 {
		b.yield(todo, b.due[open[i].Seq])
	}
	return i >= 0
}

// forgetYielding drops the mail that is settled, or has failed since.
func (b *mailbox) forgetYielding(open []events.OpenMail) {
	maps.DeleteFunc(b.yielding, func(seq uint64, _ string) bool {
		o, is := aggregates.OpenMail(open, seq)
		return !is || lane.Failed(o)
	})
}
