package node_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// stuck is a runner that says when a turn begins, and then never ends it.
type stuck chan runner.Request

func (stuck) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (s stuck) Run(ctx context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
	s <- req
	<-ctx.Done()
	return runner.Reply{}, context.Cause(ctx)
}

// mailTo sends mail to a seat, as somebody who is no node.
func mailTo(t *testing.T, f *seattest.Fleet, handle, id string) {
	t.Helper()
	_, err := f.Op.Send(t.Context(), events.Mail{
		Handle: handle, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`),
	})
	if err != nil {
		t.Fatal(err)
	}
}

// awaitDone waits until the seat has worked on that mail.
func awaitDone(t *testing.T, f *seattest.Fleet, handle, id string) (done events.TurnCompleted) {
	t.Helper()
	f.Until(func() (ok bool) {
		var err error
		if done, ok, err = f.Op.Completed(t.Context(), handle, id); err != nil {
			t.Fatal(err)
		}
		return ok
	})
	return done
}

// TestCase25NodeDiesInTheHandler: a node that dies in each of 25 turns on one mail,
// restarted each time, sets it aside at the 26th start, with what became of its
// turns; the node is up, and the mail behind it flows (D3, field case 25).
func TestCase25NodeDiesInTheHandler(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, doc, worker := newFleet(t), fleettest.Echoes(1, ""), fleettest.SeatName(0)
		for n := range 25 {
			began := make(stuck)
			h := boot(t, f, "a", doc, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return began } })
			if n == 0 {
				mailTo(t, f, worker, "deadly")
			}
			if req := <-began; req.Events[0].ID != "deadly" || req.Attempt != n+1 {
				t.Fatalf("turn %d is attempt %d on %s", n+1, req.Attempt, req.Events[0].ID)
			}
			h.twin.Kill()
		}
		h := boot(t, f, "a", doc, nil)
		var parked []events.MailParked
		f.Until(func() bool {
			parked = nil
			for _, r := range f.History(events.StreamDead) {
				if e, is := r.Event.(events.MailParked); is {
					parked = append(parked, e)
				}
			}
			return len(parked) > 0
		})
		mailTo(t, f, worker, "next")
		awaitDone(t, f, worker, "next")
		if len(parked) != 1 || parked[0].EventID != "deadly" || parked[0].Attempts != 25 ||
			len(parked[0].History) == 0 || parked[0].History[0].End != "unfinished" {
			t.Errorf("parked: %+v", parked)
		}
		if n := h.logs.Count(`msg=turn_started .*event=deadly`); n > 0 {
			t.Error("a 26th turn was started on it")
		}
		fleettest.Audit(t, h.client(t))
	})
}

// TestPausedSeatsNodeIsKilled proves H3 on whole nodes: the node that has a paused seat
// is killed, and its successor attaches the seat already held. Mail that waited in it,
// and mail that comes to it there, starts no turn, while the successor works on the mail
// of the other seats that it took over; resumed, it runs, in order and once.
func TestPausedSeatsNodeIsKilled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a, b := boot(t, f, "a", fleettest.Echoes(4, ""), nil), boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a, b}, 2, 2)
		held, free := a.Host().Held()[0], a.Host().Held()[1]
		operate := func(op operation.Operation) {
			t.Helper()
			if _, err := b.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "a look at its mail"}, op); err != nil {
				t.Fatal(err)
			}
			f.Advance(time.Second)
		}
		operate(operation.PauseSeat{Handle: held})
		mailTo(t, f, held, "before")
		f.Advance(time.Second)
		a.twin.Kill()
		f.Until(func() bool { return b.held() == 4 })
		mailTo(t, f, held, "after")
		mailTo(t, f, free, "meanwhile")
		awaitDone(t, f, free, "meanwhile")
		f.Advance(time.Minute)
		if n := a.logs.Count(`msg=turn_started .*seat=`+held) + b.logs.Count(`msg=turn_started .*seat=`+held); n > 0 {
			t.Errorf("%d turns were started on the paused seat", n)
		}

		operate(operation.ResumeSeat{Handle: held})
		for _, id := range []string{"before", "after"} {
			if done := awaitDone(t, f, held, id); done.Attempts != 1 || done.Owner.NodeID() != "b" {
				t.Errorf("%s after the resume: %+v; want it run by b, once", id, done)
			}
		}
		var order []string
		for _, r := range f.History(events.StreamWork) {
			if e, is := r.Event.(events.TurnCompleted); is && e.Handle == held {
				order = append(order, e.EventID)
			}
		}
		if !slices.Equal(order, []string{"before", "after"}) {
			t.Errorf("the mail ran as %q", order)
		}
		fleettest.Audit(t, b.client(t))
	})
}

// TestCase13TwoProcessesOfOneNode: a second process under a node's id says so in every
// sweep, is not ready and takes nothing. When the first is killed it takes the seats, each
// under a new epoch, once the first one's leases have lapsed (case 13, L1).
func TestCase13TwoProcessesOfOneNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		free := "  - {handle: free, placement: {labels: {only: second}}, runner: {echo: {}}}\n"
		first := boot(t, f, "a", append(fleettest.Echoes(2, ""), free...), nil)
		awaitShares(t, time.Minute, []*hosted{first}, 2)
		second := boot(t, f, "a", nil, func(g *node.Given) { g.Config.Node.Labels = map[string]string{"only": "second"} })
		f.Until(func() bool { return second.logs.Count(`msg=node_id_in_use`) >= 3 })
		f.Advance(3 * f.TTL)
		if second.logs.Count(`msg=seat_claimed`) > 0 || len(second.NotReady()) == 0 || first.held() != 2 {
			t.Error("the second process is ready, or claimed a seat beside the first")
		}
		first.twin.Kill()
		f.Until(func() bool { return second.held() == 3 })
		for i := range 2 {
			if claims := f.Tenures(fleettest.SeatName(i)); len(claims) != 2 {
				t.Errorf("%s was claimed %d times, want a second epoch", fleettest.SeatName(i), len(claims))
			}
		}
		fleettest.Audit(t, second.client(t))
	})
}

// A node that carries the log, such as one on a copy of another node's disk, stops when it finds its id in use, and
// its server with it: both would vote as one. A node that was only killed and started again goes on.
func TestTwinOfLogServerStops(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		clustered := func(g *node.Given) { g.Config.Stream.Cluster.Name = "acme" }
		first := boot(t, f, "a", fleettest.Echoes(2, ""), clustered)
		awaitShares(t, time.Minute, []*hosted{first}, 2)
		first.twin.Kill()
		again := boot(t, f, "a", nil, clustered)
		awaitShares(t, time.Minute, []*hosted{again}, 2)
		if again.logs.Count(`msg=node_id_in_use`) == 0 {
			t.Error("the restarted node did not wait for its dead run")
		}
		copied := nodetest.Start(t.Context(), f, "a", func(_ *nodetest.Node, g *node.Given) { clustered(g) })
		select {
		case <-copied.Ended():
		case <-time.After(3 * f.TTL):
			t.Error("the twin goes on")
		}
		if err := copied.Stop(); exitcode.CodeOf(err) != exitcode.BadConfig {
			t.Errorf("the twin ended with %v", err)
		}
		f.Advance(f.TTL)
		if again.held() != 2 {
			t.Error("the first has lost its seats")
		}
	})
}

// TestOlderBuildIsWaitedFor: in a rolling upgrade the newer node takes no seat while
// one of the older build lives, also none that the older would hand it while it is
// told to stop, and says why; and once it is gone the newer has everything (V1).
func TestOlderBuildIsWaitedFor(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		all := []string{fleettest.SeatName(0), fleettest.SeatName(1), fleettest.SeatName(2)}
		f.Seats(all...)
		a := f.Start(seattest.Config{ID: "a", Protocol: seat.Protocol - 1})
		f.Until(func() bool { return len(a.Host.Held()) == 3 })
		b := boot(t, f, "b", fleettest.Echoes(3, ""), nil)
		f.Until(func() bool { return b.logs.Count(`msg=seat_claims_blocked_by_older_protocol .*owner=a:`) > 0 })
		f.Advance(3 * f.TTL)
		if held, claimed := len(a.Host.Held()), b.logs.Count(`msg=seat_claimed`); held != 3 || claimed > 0 {
			t.Errorf("the older node holds %d seats, and the newer one has claimed %d; want 3 and 0", held, claimed)
		}
		a.Stop()
		f.Until(func() bool { return b.held() == 3 })
		// The newer node may claim in the very moment that the older one ends, so only the log has the order.
		taken := false
		for _, r := range f.History(events.StreamFleet) {
			switch e := r.Event.(type) {
			case events.LeaseClaimed:
				taken = taken || e.Lease.Kind == events.KindSeat && e.Owner != a.Self
			case events.LeaseReleased:
				if taken && e.Owner == a.Self {
					t.Errorf("the newer node claimed a seat while the older one had %s", e.Lease)
				}
			}
		}
		fleettest.Audit(t, b.client(t))
	})
}
