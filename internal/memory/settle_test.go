package memory_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// countedReads counts the messages that are asked for one by one.
type countedReads struct {
	broker.Store
	n *atomic.Int32
}

func (c countedReads) Stream(st events.Stream) broker.Stream {
	return countedStream{c.Store.Stream(st), c.n}
}

type countedStream struct {
	broker.Stream
	n *atomic.Int32
}

func (c countedStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	c.n.Add(1)
	return c.Stream.Next(ctx, filter, from)
}

// A broker that is slow already must not be asked for all that the tenure has written.
func TestASlowWriteRereadsOnlyWhatFollowsIt(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		var reads atomic.Int32
		a := deskOf(t, f, "a")
		a.Rows = broker.NewMemories(countedReads{a.conn, &reads})
		a.up()
		const quick, slow = 40, 3
		for i := range quick + slow {
			if i == quick {
				reads.Store(0)
				a.conn.Faults.Delay(4 * time.Second)
			}
			a.says("skill", args(`{"name":"deploy","body":"version %d","reason":"better"}`, i+1), "")
		}
		f.Advance(time.Minute)
		if n := reads.Load(); n > 2*slow {
			t.Errorf("%d reads after %d slow writes", n, slow)
		}
		a.conn.Faults.Delay(0)
		a.down(component.Voluntary)
		deskOf(t, f, "b").up().says("skill", `{"name":"deploy"}`, args("version %d", quick+slow))
	})
}

func TestSettleIsRefusedWithoutTheMemory(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		if err := deskOf(t, f, "a").Settle(t.Context(), "dev"); !errcode.Is(err, errcode.HolderUnavailable) {
			t.Errorf("got %v", err)
		}
	})
}
