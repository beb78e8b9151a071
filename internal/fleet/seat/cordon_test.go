package seat_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// said is what the log has last from that node about itself.
func said(f *seattest.Fleet, node string) (facts events.NodeFacts) {
	for _, r := range f.History(events.StreamFleet) {
		switch e := r.Event.(type) {
		case events.LeaseClaimed:
			if e.Lease == events.NodeLease(node) {
				facts = *e.Node
			}
		case events.NodeReported:
			if e.Lease == events.NodeLease(node) {
				facts = e.Node
			}
		}
	}
	return facts
}

// TestCordonIsToldAgain proves that the fleet learns of a cordon, and of its end, although the
// report of it failed (P6).
func TestCordonIsToldAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		a := f.Start(seattest.Config{ID: "a"})
		f.Until(func() bool { return a.Host.Ready() == nil })
		for _, on := range []bool{true, false} {
			// The sweep that the cordon wakes may report it first.
			a.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Tenure(events.NodeLease("a")), 3, errors.New("not now"))
			if err := a.Host.Cordon(t.Context(), on); err == nil {
				t.Error("the first report of the cordon succeeded")
			}
			f.Until(func() bool { return said(f, "a").Cordoned == on })
		}
	})
}

// TestStopIsToldAgain proves that a node which stops says so although its first report of it failed: the others
// must not count it while its last turns end (P13).
func TestStopIsToldAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		a := f.Start(seattest.Config{ID: "a", Gates: make(longTurns)})
		holds(f, []*seattest.Node{a}, 1)
		a.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Tenure(events.NodeLease("a")), 1, errors.New("not now"))
		go a.Stop()
		f.Advance(ttl)
		if len(a.Host.Held()) != 1 || !said(f, "a").Draining {
			t.Errorf("with %v left, the node says %+v", a.Host.Held(), said(f, "a"))
		}
	})
}

// gatedLeases holds up what a test waits with.
type gatedLeases struct {
	seat.Leases
	claim  func(events.Lease)
	report func(events.NodeFacts)
}

func (g gatedLeases) Claim(ctx context.Context, l events.Lease, c commands.Claim, unseen commands.Unseen) (commands.Tenure, error) {
	if g.claim != nil {
		g.claim(l)
	}
	return g.Leases.Claim(ctx, l, c, unseen)
}

func (g gatedLeases) Report(ctx context.Context, t commands.Tenure, facts events.NodeFacts) (commands.Tenure, error) {
	if g.report != nil {
		g.report(facts)
	}
	return g.Leases.Report(ctx, t, facts)
}

// TestCordonDuringTheClaim proves that the fleet learns of a cordon that comes while the node claims
// its presence, when the facts that the claim carries are already chosen (P6).
func TestCordonDuringTheClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		claiming, cordoned := make(chan struct{}), make(chan struct{})
		a := f.Start(seattest.Config{ID: "a", Leases: func(s seat.Leases) seat.Leases {
			return gatedLeases{Leases: s, claim: func(events.Lease) {
				close(claiming)
				<-cordoned
			}}
		}})
		<-claiming
		if err := a.Host.Cordon(t.Context(), true); err != nil {
			t.Error(err)
		}
		close(cordoned)
		f.Until(func() bool { return a.Host.Ready() == nil && said(f, "a").Cordoned })
	})
}

// TestNewestReportIsStoredLast proves that a slow report does not replace what a later one says.
func TestNewestReportIsStoredLast(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		a := f.Start(seattest.Config{ID: "a", Leases: func(s seat.Leases) seat.Leases {
			return gatedLeases{Leases: s, report: func(said events.NodeFacts) {
				if said.Cordoned {
					time.Sleep(2 * time.Second)
				}
			}}
		}})
		f.Until(func() bool { return a.Host.Ready() == nil })
		slow := make(chan error)
		go func() { slow <- a.Host.Cordon(t.Context(), true) }()
		synctest.Wait()
		if err := errors.Join(a.Host.Cordon(t.Context(), false), <-slow); err != nil {
			t.Error(err)
		}
		if said(f, "a").Cordoned {
			t.Error("the fleet believes that the node is cordoned, and it is not")
		}
	})
}
