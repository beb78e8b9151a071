package node_test

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// renamed is a company of n seats that echo, of another name than Acme.
func renamed(n int, name string) []byte {
	return bytes.Replace(fleettest.Echoes(n, ""), []byte("Acme"), []byte(name), 1)
}

// worker is the runner of every seat, and notes the turns that it is given, by event.
type worker struct {
	mu    sync.Mutex
	given map[string][]runner.Request // guarded by mu
}

func (*worker) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (w *worker) Run(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range req.Events {
		w.given[e.ID] = append(w.given[e.ID], req)
	}
	return runner.Reply{JSON: []byte(`{}`)}, nil
}

// on lists the turns on that event.
func (w *worker) on(id string) []runner.Request {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.given[id]
}

// apply makes the document the newest revision, as an operator's tool does.
func (h *hosted) apply(t testing.TB, doc []byte) {
	t.Helper()
	_, next, err := roster.Pack("company.yaml", doc)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := h.Shell().Apply(t.Context(), next); err != nil {
		t.Fatal(err)
	}
}

// agents are the agent ids of the registered mailboxes, as the node's view has them.
func (h *hosted) agents(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := h.Views.View(func(r projections.View) error {
		page, err := r.Mailboxes("", projections.MaxPage)
		for _, m := range page.Items {
			if m.Usable() {
				all[m.Handle] = m.AgentID
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestCompanyIsRenamed proves what becomes of a fleet whose company gets another
// name, and with it every agent another id (G1): no seat moves, no mail is lost or
// done twice, also what was sent before; mailboxes are registered under the new ids;
// a turn that begins afterwards is told the new one; and the mailbox of a seat that
// was removed before stays what it was, until the seat is back.
func TestCompanyIsRenamed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats, name = 4, "Acme Holding"
		f := newFleet(t)
		work := &worker{given: map[string][]runner.Request{}}
		working := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return work } }
		nodes := []*hosted{boot(t, f, "a", fleettest.Echoes(seats+1, ""), working), boot(t, f, "b", nil, working)}
		a := nodes[0]
		fleettest.Eventually(t, 30*time.Second, "all seats are held", func() bool { return admitting(nodes) == seats+1 })
		a.apply(t, fleettest.Echoes(seats, ""))
		awaitShares(t, 30*time.Second, nodes, seats/2, seats/2)
		gone, paused := fleettest.SeatName(seats), fleettest.SeatName(0)
		for range 2 { // a node takes in what its view has before it reads on: then the first is in force
			at, err := a.Shell().Pause(t.Context(), paused, false, "test", "ops")
			if err != nil {
				t.Fatal(err)
			}
			for _, h := range nodes {
				if err := h.Views.AwaitPosition(t.Context(), events.StreamFleet, at); err != nil {
					t.Fatal(err)
				}
			}
		}
		for handle, id := range map[string]string{paused: "before", gone: "late"} {
			if err := post(t.Context(), a.Shell(), handle, id); err != nil {
				t.Fatal(err)
			}
		}
		flow := a.flow(t, seats, 20*time.Millisecond)
		before := claims(a.history(t, events.StreamFleet), events.KindSeat)
		f.Advance(time.Second)
		a.apply(t, renamed(seats, name))
		f.Advance(time.Second)
		want := map[string]string{gone: company.AgentID("Acme", gone)}
		for i := range seats {
			want[fleettest.SeatName(i)] = company.AgentID(name, fleettest.SeatName(i))
		}
		for _, h := range nodes {
			fleettest.Eventually(t, 20*time.Second, h.Config.Node.ID+" has every mailbox under its new agent", func() bool {
				return fmt.Sprint(h.agents(t)) == fmt.Sprint(want)
			})
		}
		if err := post(t.Context(), a.Shell(), fleettest.SeatName(1), "after"); err != nil {
			t.Fatal(err)
		}
		if _, err := a.Shell().Resume(t.Context(), paused, "test", "ops"); err != nil {
			t.Fatal(err)
		}
		done := flow.answered(t, a, 30*time.Second)
		for _, at := range []struct{ handle, id string }{{paused, "before"}, {fleettest.SeatName(1), "after"}} {
			fleettest.Eventually(t, 20*time.Second, at.id+" is worked on", func() bool {
				c, ok, err := a.Shell().Completed(t.Context(), at.handle, at.id)
				return err == nil && ok && c.Attempts == 1
			})
		}
		if now := claims(a.history(t, events.StreamFleet), events.KindSeat); now != before {
			t.Errorf("%d seats were claimed because of a name", now-before)
		}
		for id := range done {
			if n := len(work.on(id)); n != 1 {
				t.Errorf("VIOLATION: %s was done %d times", id, n)
			}
		}
		for id, handle := range map[string]string{"before": paused, "after": fleettest.SeatName(1)} {
			if e := work.on(id); len(e) != 1 || e[0].AgentID != want[handle] {
				t.Errorf("the turn on %s was given %+v, want the agent %s", id, e, want[handle])
			}
		}

		a.apply(t, renamed(seats+1, name))
		fleettest.Eventually(t, 20*time.Second, "the seat that is back works through its mail", func() bool {
			c, ok, err := a.Shell().Completed(t.Context(), gone, "late")
			return err == nil && ok && c.Attempts == 1
		})
		if e := work.on("late"); len(e) != 1 || e[0].AgentID != company.AgentID(name, gone) {
			t.Errorf("the turn of the seat that is back was given %+v", e)
		}
		fleettest.Audit(t, a.client(t))
	})
}

// TestRenamesInABurst proves that nodes which take up many revisions at once, of
// which every other renames the company and each adds seats, come to run all
// seats, with every mailbox under the last name's agents, and that none of them
// goes on waiting for what an earlier revision would have had.
func TestRenamesInABurst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const revisions, each = 10, 4 // seats: together more than one walk registers without looking anew
		f := newFleet(t)
		var nodes []*hosted
		for _, id := range []string{"a", "b", "c"} {
			nodes = append(nodes, boot(t, f, id, fleettest.Echoes(1, ""), nil))
		}
		fleettest.Eventually(t, 30*time.Second, "the first seat is held", func() bool { return admitting(nodes) == 1 })
		name := ""
		for i := range revisions {
			name = []string{"Acme", "Acme Holding"}[i%2]
			nodes[i%len(nodes)].apply(t, renamed(1+each*(i+1), name))
		}
		want := map[string]string{}
		const seats = 1 + each*revisions
		for i := range seats {
			want[fleettest.SeatName(i)] = company.AgentID(name, fleettest.SeatName(i))
		}
		for _, h := range nodes {
			fleettest.Eventually(t, 20*time.Second, h.Config.Node.ID+" has every mailbox under the last name's agent", func() bool {
				return fmt.Sprint(h.agents(t)) == fmt.Sprint(want)
			})
		}
		fleettest.Eventually(t, 30*time.Second, "all seats are held", func() bool { return admitting(nodes) == seats })
		for _, h := range nodes {
			fleettest.Eventually(t, 20*time.Second, h.Config.Node.ID+" says that it has the last revision", func() bool {
				var n projections.Node
				err := h.Views.View(func(r projections.View) (err error) { n, _, err = r.Node(h.Config.Node.ID); return err })
				return err == nil && n.CompanyRevision == revisions+1
			})
		}
		// Nobody goes on registering: the record of each seat stands still.
		head := nodes[0].Views.Copy(events.StreamFleet).Position
		f.Advance(time.Minute)
		for _, r := range f.History(events.StreamFleet) {
			if _, is := r.Event.(events.MailboxRegistered); is && r.Seq > head {
				t.Errorf("%s is registered again: %+v", r.Meta.Source, r.Event)
			}
		}
	})
}
