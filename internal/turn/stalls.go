package turn

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// A stall is the wait of one conversation while its seat serves others.
type stall struct {
	mail         events.Mail // the first that waits, without its data
	since, until time.Time   // until is when it is expected to end
}

// stalls notes that the attempt's conversation waits. Several waits of the same mail count as one.
func (a *attempt) stalls(until time.Time) {
	if a.due != nil { // its customer knows of the job
		return
	}

	g := a.box.gate
	g.mu.Lock()
	defer g.mu.Unlock()

	first := a.todo[0]
	s, known := g.stalled[first.seq]
	if !known {
		s = stall{mail: first.mail, since: time.Now()}
		s.mail.Data = nil
	}
	s.until = until

	if g.stalled == nil {
		g.stalled = map[uint64]stall{}
	}
	g.stalled[first.seq] = s
}

// endStall notes that the mail at seq waits no longer.
func (g *gate) endStall(seq uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.stalled, seq)
}

// Stalled returns the mail whose conversation has waited for that long, or is expected to, while its seat is not Delayed. It
// waits because of an earlier tenure, or for its provider. The mail of each seat is in order, and has no data.
func (x *Inboxes) Stalled(long time.Duration) (mail []events.Mail) {
	x.mu.Lock()
	all := slices.Collect(maps.Values(x.inbox))
	x.mu.Unlock()

	for _, b := range all {
		found := b.stalled(long)
		if len(found) == 0 {
			continue
		}
		if _, delayed := x.Delayed(b.main.seat()); !delayed {
			mail = append(mail, found...)
		}
	}

	return mail
}

func (b *inbox) stalled(long time.Duration) (mail []events.Mail) {
	open := b.main.cursor().Open
	g := b.gate
	g.mu.Lock()
	defer g.mu.Unlock()

	for _, seq := range slices.Sorted(maps.Keys(g.stalled)) {
		s := g.stalled[seq]
		o, isOpen := aggregates.OpenMail(open, seq)
		runs := o.Running && o.RanAt == b.main.m.Tenure.Epoch

		switch {
		case !isOpen:
			delete(g.stalled, seq)
		case !runs && s.until.Sub(s.since) >= long && time.Since(s.since) >= stallGrace:
			mail = append(mail, s.mail)
		}
	}

	return mail
}

// stallGrace spares the customer a notice if a former holder lives, and its call returns in the usual time.
const stallGrace = 20 * time.Second
