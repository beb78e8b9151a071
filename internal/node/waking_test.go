package node_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// logHook calls before ahead of each record of the node log.
type logHook struct {
	slog.Handler
	before func(slog.Record)
}

func (l logHook) Handle(ctx context.Context, r slog.Record) error {
	l.before(r)
	return l.Handler.Handle(ctx, r)
}

func (l logHook) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHook{l.Handler.WithAttrs(attrs), l.before}
}

// If such a tenure were recorded as awake, the next to open the memory would miss its takeover, and raise an alarm.
func TestASeatThatLeavesBeforeItsReportHasSlept(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		f := newFleet(t)
		handle := fleettest.SeatName(0)
		proceed := make(chan struct{})
		pause := func(r slog.Record) {
			if r.Message == "seat_attached" {
				<-proceed
			}
		}
		h := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Log = slog.New(logHook{g.Log.Handler(), pause}) })
		f.Until(func() bool { return h.Host().Asleep(handle) })

		if err := h.Host().GiveBack(t.Context(), handle, 0); err != nil {
			t.Error(err)
		}
		synctest.Wait()
		close(proceed)
		f.Until(func() bool { return h.logs.Count("seat_attached") == 2 })

		for _, r := range f.History(events.StreamFleet) {
			if e, is := r.Event.(events.SeatEstablished); is && !e.Asleep {
				t.Errorf("tenure %d is recorded as awake", e.Epoch)
			}
		}

		if err := h.Host().Awake(t.Context(), handle); err != nil {
			t.Fatal(err)
		}
		if h.logs.Count("memory_stream_swapped") > 0 {
			t.Error("the memory is said to be swapped")
		}
	})
}

// wakingInAnOutage returns a node that cannot reach the broker, and has begun to wake its only seat.
func wakingInAnOutage(t *testing.T) (_ *seattest.Fleet, _ *hosted, handle string) {
	f := newFleet(t)
	handle = fleettest.SeatName(0)
	h := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
	f.Until(func() bool { return h.Host().Asleep(handle) })
	f.Advance(time.Second)

	h.twin.Conn.Faults.CutOff(true)
	h.Host().Rouse(handle) // as a query of its memory does
	synctest.Wait()

	return f, h, handle
}

// An outage that is shorter than the lease costs no seat (A2).
func TestASeatThatWakesInAnOutageIsKept(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		f, h, handle := wakingInAnOutage(t)
		f.Advance(f.TTL / 2)
		h.twin.Conn.Faults.CutOff(false)
		f.Advance(f.TTL)

		if n := len(f.Tenures(handle)); n != 1 {
			t.Errorf("the seat has had %d tenures, and was released for %v", n, f.Reasons(handle))
		}
		if h.logs.Count("seat_woke") != 1 {
			t.Error("the seat has not woken after the outage")
		}
	})
}

func TestAHurryDoesNotWaitForASeatToWake(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		f, h, _ := wakingInAnOutage(t)
		defer h.twin.Conn.Faults.CutOff(false)

		h.Host().Hurry(t.Context())
		f.Advance(time.Second)
		if h.logs.Count("seat_detached.*reason=drain") != 1 {
			t.Error("the seat is still up")
		}
	})
}
