package channel

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/preview"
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
	DelayOf(handle, conversation string, seq uint64) preview.Delay
	NextWaiting(ctx context.Context, handle string, after uint64) (_ *events.Mail, seq uint64, _ error)
	Stalled(long time.Duration) []events.Mail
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
	var stalls stalls
	for delays := map[string]*delay{}; retry.Sleep(ctx, delayTick); {
		r.tellOfStalls(ctx, &stalls, inboxes.Stalled(longDelay))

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
		if m != nil && r.awaited(*m) {
			key := waiterOf(*m)
			notice := r.delayNotice(seat, *m, m.ChainAt(seq), fence)
			notice.CapResets = capResets(inboxes.DelayOf(seat, m.Conversation, seq))
			if !d.told[key] && !r.notify(ctx, notice) {
				return
			}
			d.told[key] = true
		}
		d.read = seq
	}
}

// capResets returns when the budget resets that causes a delay, or the zero time. A provider's rate limit has no Why.
func capResets(d preview.Delay) time.Time {
	if d.For != preview.ForCap || d.Why == "" {
		return time.Time{}
	}

	return d.Until
}

// awaited reports whether somebody waits for the answer to m. Nobody does in the place where a schedule or a hook posts.
func (r *Router) awaited(m events.Mail) bool { return r.Received(m.ID) || r.Received(m.Sender) }

func waiterOf(m events.Mail) string { return cmp.Or(m.Conversation, m.Baggage.ReplyTo) }

func (r *Router) delayNotice(seat string, m events.Mail, chain string, fence func() error) Post {
	return Post{
		Seat: seat, Kind: KindDelayed, ID: m.ID, To: m.Baggage.ReplyTo, Conversation: m.Conversation, OwedSince: m.Time,
		Fence: fence, erased: r.erased(chain),
	}
}

// stalls has the conversations that wait long while their seats serve others.
type stalls struct {
	waiting atomic.Pointer[map[waiter]events.Mail] // with the first mail of each; the fences of notices read it
	told    map[waiter]bool
}

type waiter struct{ seat, key string }

// tellOfStalls sends one notice to each conversation of that mail. What fails is tried again at the next tick.
func (r *Router) tellOfStalls(ctx context.Context, s *stalls, mail []events.Mail) {
	ctx, cancel := context.WithTimeout(ctx, delayedWait)
	defer cancel()

	waiting := map[waiter]events.Mail{}
	for _, m := range slices.Backward(mail) {
		if r.awaited(m) {
			waiting[waiter{m.Handle, waiterOf(m)}] = m
		}
	}
	s.waiting.Store(&waiting)

	told := map[waiter]bool{}
	for w, m := range waiting {
		fence := func() error {
			if _, waits := (*s.waiting.Load())[w]; !waits {
				return errNotDelayed
			}
			return nil
		}
		told[w] = s.told[w] || r.notify(ctx, r.delayNotice(w.seat, m, m.Baggage.Chain, fence))
	}
	s.told = told
}
