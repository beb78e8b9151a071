package turn

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// DelayOf returns what this node knows to keep the mail at seq, which is the first of its conversation, from its turn.
// seq is 0 for mail that resumes a job.
func (x *Inboxes) DelayOf(handle, conversation string, seq uint64) preview.Delay {
	b := x.of(handle)
	if b == nil {
		return preview.Delay{}
	}

	own := b.gate.delayOf(lane.KeyOf(conversation, seq), seq)
	if own.For == preview.ForCall {
		return own
	}
	if wait := x.worker.serviceWait(handle); wait != nil {
		return preview.Delay{For: preview.ForService, Why: wait.Why}
	}

	// A provider's error may quote a customer. It is left to the cursor, whose texts an erasure masks.
	switch wait := b.gate.lasting(); {
	case wait == nil:
		return own
	case wait.Yields:
		return preview.Delay{For: preview.ForCap, Until: wait.Until}
	case wait.Capped:
		return preview.Delay{For: preview.ForCap, Until: wait.Expected, Why: wait.Why}
	default: // its Until is only when to ask again
		return preview.Delay{For: preview.ForFault, Why: wait.Why}
	}
}

// delayOf returns the wait of one conversation.
func (g *gate) delayOf(key lane.Key, seq uint64) preview.Delay {
	g.mu.Lock()
	defer g.mu.Unlock()

	now := time.Now()
	for first, w := range g.awaiting {
		if w.lane == key && (seq == 0 || seq == first) && w.Until.After(now) {
			return w.Delay
		}
	}
	if until := g.stalled[seq].until; until.After(now) {
		return preview.Delay{For: preview.ForProvider, Until: until}
	}

	return preview.Delay{}
}
