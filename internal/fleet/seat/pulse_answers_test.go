package seat_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// writeOnly is an event log whose streams have leaders, while its meta group may have none.
type writeOnly struct {
	broker.Store
	now *atomic.Bool
}

func (s writeOnly) Stream(st events.Stream) broker.Stream {
	return writeOnlyStream{s.Store.Stream(st), s.now}
}

type writeOnlyStream struct {
	broker.Stream
	now *atomic.Bool
}

func (s writeOnlyStream) Get(ctx context.Context, seq uint64) (events.Message, error) {
	if s.now.Load() {
		return events.Message{}, events.ErrUnavailable
	}
	return s.Stream.Get(ctx, seq)
}

func (s writeOnlyStream) Last(ctx context.Context, filter string) (events.Message, error) {
	if s.now.Load() {
		return events.Message{}, events.ErrUnavailable
	}
	return s.Stream.Last(ctx, filter)
}

func TestAPulseWhoseAnswerIsLostGoesOnWithoutARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var electing atomic.Bool
		f, _, _, c := pulsing(t, func(cfg *seattest.Config) {
			if cfg.ID == "c" {
				cfg.Store = func(s broker.Store) broker.Store { return writeOnly{s, &electing} }
			}
		})
		electing.Store(true)
		c.Conn.Faults.DropAnswer(events.StreamFleet, f.Subjects.Renewal(events.PulseLease("c")), 1)
		f.Advance(3 * time.Second)
		electing.Store(false)

		f.Advance(10 * time.Second)
		noSeatMoved(t, f)
	})
}

func TestANodeThatOnlyHearsOfItsRevocationDoesNotRenewOverIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var electing atomic.Bool
		f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
			if cfg.ID == "c" {
				cfg.Store = func(s broker.Store) broker.Store { return writeOnly{s, &electing} }
			}
		})
		electing.Store(true)
		cutOff(true, c)
		f.Until(func() bool { return takenOver(t, a, b, c) })
		cutOff(false, c)

		f.Advance(3 * time.Second)
		if admitted(c, "quick-c") {
			t.Error("VIOLATION: the revoked pulse is fresh again")
		}
		electing.Store(false)
	})
}

// asking keeps what the host tells its claims about revocations.
type asking struct {
	seat.Leases
	revoked *atomic.Value
}

func (a asking) ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed {
	a.revoked.Store(cs[0].Claim.Revoked)
	return a.Leases.ClaimEach(ctx, cs, unseen)
}

// A claim decides on the log's newest tenure, which the view may not have yet.
func TestARevocationDoesNotFreeTheTenuresOfTheNextPulse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told atomic.Value
		f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
			cfg.Leases = func(l seat.Leases) seat.Leases { return asking{l, &told} }
		})
		cutOff(true, c)
		f.Until(func() bool { return takenOver(t, a, b, c) })

		revoked := told.Load().(commands.Revocations)
		if got := []uint64{revoked("c", 1), revoked("c", 2), revoked("a", 1)}; !slices.Equal(got, []uint64{named(f, "pulse-revoked")[0].Seq, 0, 0}) {
			t.Errorf("the revocations are at %v", got)
		}
	})
}

func TestANodeWhosePulseCouldNotBeReleasedCountsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var patient atomic.Bool
		f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
			if cfg.ID == "c" {
				cfg.Quick = func(handle string) bool { return !patient.Load() && isQuick(handle) }
			}
		})
		c.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Tenure(events.PulseLease("c")), 1, errors.New("no"))
		patient.Store(true)
		f.Advance(time.Minute)

		if got := len(named(f, "pulse-released")); got != 1 {
			t.Errorf("%d pulses were released", got)
		}
		holds(f, []*seattest.Node{a, b, c}, 2, 2, 2)
	})
}

func TestAPulseIsNotReleasedWhileAQuickSeatMayHavePrograms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stuck atomic.Bool
		f, _, _, c := pulsing(t, withDown(func(*seattest.Node, string) error {
			if stuck.Load() {
				return errors.New("a program will not end")
			}
			return nil
		}))
		stuck.Store(true)
		c.Stop()
		stuck.Store(false)

		if got := named(f, "pulse-released"); len(got) > 0 {
			t.Errorf("released: %+v", got)
		}
	})
}

// withDown gives each seat a part that goes down by that function.
func withDown(down func(n *seattest.Node, handle string) error) func(*seattest.Config) {
	return func(cfg *seattest.Config) {
		cfg.Parts = func(n *seattest.Node) []component.Part {
			return []component.Part{seattest.Part{OnDown: func(_ context.Context, handle string, _ component.Mode) error { return down(n, handle) }}}
		}
	}
}
