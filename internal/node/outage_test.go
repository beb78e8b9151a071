package node_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// claims counts the claims of leases of that kind in a history.
func claims(all []events.Recorded, kind events.LeaseKind) (n int) {
	for _, r := range all {
		if e, ok := r.Event.(events.LeaseClaimed); ok && e.Lease.Kind == kind {
			n++
		}
	}
	return n
}

// admitting counts the seats on which these nodes admit turns.
func admitting(nodes []*hosted) (n int) {
	for _, h := range nodes {
		n += h.held()
	}
	return n
}

// cutOff breaks the connections of all these nodes, or heals them.
func cutOff(nodes []*hosted, cut bool) {
	for _, h := range nodes {
		h.twin.Conn.Faults.CutOff(cut)
	}
}

// TestQuorumLostForAHeartbeatAndAHalf: no node reaches the log for one and a half
// heartbeats, while 200 seats (60 in short) are held on three of them. Meanwhile no turn is admitted
// anywhere; afterwards on every seat again, and none has changed its holder: no claim was
// made (A2, A3, P10).
func TestQuorumLostForAHeartbeatAndAHalf(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		seats := fleettest.Times(60, 200)
		f := newFleet(t)
		nodes := []*hosted{boot(t, f, "c", nil, nil), boot(t, f, "b", nil, nil)}
		nodes = append(nodes, boot(t, f, "a", fleettest.Echoes(seats, ""), nil)) // each takes its share
		awaitEven(t, 2*time.Minute, nodes, seats)
		before := claims(f.History(events.StreamFleet), events.KindSeat)
		detached := make([]int, len(nodes))
		for i, h := range nodes {
			detached[i] = h.logs.Count(`msg=seat_detached`)
		}

		cutOff(nodes, true)
		f.Advance(f.TTL/3 + f.TTL/6)
		if n := admitting(nodes); n > 0 {
			t.Errorf("turns are admitted on %d seats", n)
		}
		cutOff(nodes, false)
		took := f.Until(func() bool { return admitting(nodes) == seats })
		t.Logf("turns were admitted on all seats again %v after the outage", took)

		if now := claims(f.History(events.StreamFleet), events.KindSeat); now != before {
			t.Errorf("%d seats were claimed in the outage", now-before)
		}
		for i, h := range nodes {
			if h.logs.Count(`msg=seat_admission_stale`) == 0 || h.logs.Count(`msg=seat_admission_restored`) == 0 {
				t.Errorf("%s did not log both edges of admission", h.Config.Node.ID)
			}
			if n := h.logs.Count(`msg=seat_detached`) - detached[i]; n > 0 {
				t.Errorf("%s gave %d seats up", h.Config.Node.ID, n)
			}
		}
	})
}

// TestCase33BrokerRestarts: the broker is away again and again, at random intervals. A
// lease that changes afterwards is in each node's view within two seconds, or the view says
// that it is not current, and becomes so (case 33, docs/design/event-log.md).
func TestCase33BrokerRestarts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var nodes []*hosted
		for _, id := range []string{"a", "b"} {
			nodes = append(nodes, boot(t, f, id, fleettest.Echoes(4, ""), nil))
		}
		fleettest.Eventually(t, time.Minute, "all seats are held", func() bool { return admitting(nodes) == 4 })
		never := func(uint64) (time.Duration, bool) { return 0, false }
		var worst time.Duration
		marked := 0
		for i := range 50 {
			f.Advance(time.Duration(rand.IntN(5000)) * time.Millisecond)
			cutOff(nodes, true)
			f.Advance(time.Duration(rand.IntN(3000)) * time.Millisecond)
			cutOff(nodes, false)
			lease := events.Lease{Kind: events.KindWorker, ID: fmt.Sprintf("probe-%d", i)}
			tenure, err := f.Op.Claim(t.Context(), lease, commands.Claim{Preferred: "op", TTL: time.Minute, Protocol: seat.Protocol}, never)
			if err != nil {
				t.Fatal(err)
			}
			changed := time.Now()
			shows := func(h *hosted) bool { return h.Views.Copy(events.StreamFleet).Position >= tenure.Claimed }
			for _, h := range nodes {
				if took := f.Until(func() bool { return shows(h) || h.Views.Copy(events.StreamFleet).State != projections.CopyCurrent }); took > 2*time.Second {
					t.Errorf("%s's view lacked the lease for %v and was not marked", h.Config.Node.ID, took)
				}
				if !shows(h) {
					marked++
				}
				fleettest.Eventually(t, 30*time.Second, h.Config.Node.ID+"'s view shows the lease", func() bool { return shows(h) })
			}
			worst = max(worst, time.Since(changed))
		}
		t.Logf("a change was seen after %v at worst; %d views were marked meanwhile", worst, marked)
	})
}
