package broker

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Pulses reads and prunes the nodes' pulses.
type Pulses struct {
	Store Store
	Clock *LogClock // of FLEET
}

// Follow hands over the newest events of all pulses, and then each new one, until ctx ends or the log fails. They are hints, so
// one that cannot be read is left out. The log clock learns of each as it arrives, which is what makes a takeover prompt.
func (p Pulses) Follow(ctx context.Context, fn func(events.Recorded)) error {
	fleet := p.Store.Stream(events.StreamFleet)
	filter := p.Store.Subjects().Families(events.KindPulse)
	hand := func(batch []events.Message, _ bool) error {
		for _, m := range batch {
			if r, err := events.Decode(p.Store.Subjects(), m); err == nil {
				p.Clock.Observe(m.Seq, p.Clock.now())
				fn(r)
			}
		}
		return nil
	}

	from := p.Clock.Head() + 1
	newest, err := fleet.LastPerSubject(ctx, filter)
	if err != nil {
		return err
	}
	_ = hand(newest, false)

	return fleet.Follow(ctx, from, []string{filter}, hand)
}

// Prune deletes the renewals of a pulse below a position.
func (p Pulses) Prune(ctx context.Context, pulse events.Lease, below uint64) error {
	return p.Store.Stream(events.StreamFleet).Purge(ctx, p.Store.Subjects().Renewal(pulse), below)
}

// Expect says that the log should answer within that time. Unless answered is called by then, the server is pinged, and each
// ping gets only as long. So a node without a server of its own leaves a frozen one before its pulse lapses.
func (p Pulses) Expect(within time.Duration) (answered func()) {
	j, remote := p.Store.(*JetStream)
	if !remote {
		return func() {}
	}
	j.conn.pingFor.Store(int64(min(within, quickPingFor)))
	late := time.AfterFunc(within, j.conn.suspect)

	return func() {
		late.Stop()
		j.conn.pingFor.Store(0)
	}
}
