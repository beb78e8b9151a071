package node_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// claimPresence takes the presence of a node that does nothing, as builds did that said less of themselves.
func claimPresence(t *testing.T, f *seattest.Fleet, id, role string) (*commands.Shell, commands.Tenure) {
	t.Helper()
	shell := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot(id))
	presence, err := shell.Claim(t.Context(), events.NodeLease(id), commands.Claim{
		TTL: f.TTL, Protocol: seat.Protocol, Node: &events.NodeFacts{Roles: []string{role}},
	}, func(uint64) (time.Duration, bool) { return 0, false })
	if err != nil {
		t.Fatal(err)
	}
	return shell, presence
}

// silentMember keeps the presence of a node that does nothing else until the test ends.
func silentMember(t *testing.T, f *seattest.Fleet, id, role string) {
	t.Helper()
	shell, presence := claimPresence(t, f, id, role)
	ctx, end := context.WithCancel(context.WithoutCancel(t.Context()))
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(f.TTL / 3):
			}
			if r := shell.Renew(ctx, []commands.Tenure{presence})[0]; r.Err == nil {
				presence = r.Tenure
			}
		}
	})
	t.Cleanup(func() { end(); renewing.Wait() })
}

// TestRegistrarsShare proves that nodes which share out a company's mailboxes register
// all of them (U1): also the share of a member that has a presence and registers
// nothing.
func TestRegistrarsShare(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats = 60
		f := newFleet(t)
		silentMember(t, f, "z", "ingest")
		nodes := []*hosted{boot(t, f, "a", nil, nil), boot(t, f, "b", nil, nil)}
		f.Advance(time.Minute) // by then each of the three is in the others' views
		nodes[0].apply(t, fleettest.Echoes(seats, ""))
		awaitShares(t, time.Minute, nodes, seats/2, seats/2)
		for _, h := range nodes {
			if n := h.logs.Count("msg=seat_mailbox_unregistered"); n > 0 {
				t.Errorf("%s could not register %d mailboxes", h.Config.Node.ID, n)
			}
		}
		err := nodes[0].Views.View(func(r projections.View) error {
			z, found, err := r.Node("z")
			if !found || z.Holder == nil {
				t.Error("the silent member has no presence: it had no share")
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	})
}

// TestRegistrarsStartTogether has the shares change while mailboxes are registered in several batches.
func TestRegistrarsStartTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats = 450
		f := newFleet(t)
		nodes := []*hosted{boot(t, f, "a", nil, nil)}
		nodes[0].apply(t, fleettest.Echoes(seats, ""))
		nodes = append(nodes, boot(t, f, "b", nil, nil))

		awaitShares(t, 2*time.Minute, nodes, seats/2, seats/2)
		for _, h := range nodes {
			if n := h.logs.Count("msg=seat_mailbox_unregistered"); n > 0 {
				t.Errorf("%s could not register %d mailboxes", h.Config.Node.ID, n)
			}
		}
	})
}

// TestTheDeadHaveNoShare proves that a node which died, and whose presence nobody ever
// ends, is not waited for each time the company gets more seats (U1).
func TestTheDeadHaveNoShare(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		claimPresence(t, f, "z", "ingest")
		a := boot(t, f, "a", nil, nil)
		f.Until(func() bool { // z is in the view and has no share
			var z projections.Node
			err := a.Views.View(func(v projections.View) (err error) { z, _, err = v.Node("z"); return err })
			at, of, shared := a.Share()
			return err == nil && shared == nil && z.Holder != nil && at == 0 && of == 1
		})
	})
}
