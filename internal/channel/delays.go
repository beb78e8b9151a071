package channel

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

const (
	longDelay   = time.Minute // a shorter wait is not worth a message
	delayTick   = 2 * time.Second
	delayReads  = 64 // of one seat in one tick
	delayedWait = 10 * time.Second
	maxTold     = 4096 // conversations that a seat tells of one wait
)

// Inboxes is what a node knows about the mail of its seats; *turn.Inboxes is one.
type Inboxes interface {
	DelayedSeats() []string
	Delayed(handle string) (until time.Time, delayed bool)
	NextWaiting(ctx context.Context, handle string, after uint64) (_ *events.Mail, seq uint64, _ error)
}

var errNotDelayed = errors.New("the seat works again, or has moved")

// A delay is one wait of one seat.
type delay struct {
	since time.Time
	read  uint64          // the position in the inbox up to which senders were told
	told  map[string]bool // by conversation
}

// isLong reports whether the wait has been long, or will be.
func (d *delay) isLong(until, now time.Time) bool {
	return now.Sub(d.since) >= longDelay || until.Sub(now) >= longDelay
}

// TellOfDelays sends a notice to each conversation whose mail waits long for a seat on this node, until ctx ends. The
// notice has the id of the conversation's first waiting mail, so the seat's next holder does not repeat it.
func (r *Router) TellOfDelays(ctx context.Context, inboxes Inboxes) error {
	for delays := map[string]*delay{}; retry.Sleep(ctx, delayTick); {
		before := delays
		delays = map[string]*delay{}
		for _, seat := range inboxes.DelayedSeats() {
			d := cmp.Or(before[seat], &delay{since: time.Now(), told: map[string]bool{}})
			delays[seat] = d
			if until, _ := inboxes.Delayed(seat); d.isLong(until, time.Now()) {
				r.tell(ctx, inboxes, seat, d)
			}
		}
	}
	return nil
}

// tell reads on in a seat's inbox. What fails is tried again at the next tick.
func (r *Router) tell(ctx context.Context, inboxes Inboxes, seat string, d *delay) {
	ctx, cancel := context.WithTimeout(ctx, delayedWait)
	defer cancel()
	fence := func() error {
		if _, delayed := inboxes.Delayed(seat); !delayed {
			return errNotDelayed
		}
		return nil
	}
	for i := 0; i < delayReads && len(d.told) < maxTold; i++ {
		m, seq, err := inboxes.NextWaiting(ctx, seat, d.read)
		if err != nil {
			return
		}
		// Nobody waits in the place where a schedule or a hook posts.
		if m != nil && (r.Received(m.ID) || r.Received(m.Sender)) {
			key := cmp.Or(m.Conversation, m.Baggage.ReplyTo)
			p := Post{Seat: seat, Kind: KindDelayed, ID: m.ID, To: m.Baggage.ReplyTo, Conversation: m.Conversation, Fence: fence}
			p.erased = r.erased(m.ChainAt(seq))
			if !d.told[key] && !r.notify(ctx, p) {
				return
			}
			d.told[key] = true
		}
		d.read = seq
	}
}
