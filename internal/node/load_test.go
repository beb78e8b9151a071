package node_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// absorbedSeat has node a run the seat "desk" with that concurrency, and one mail in each of five conversations, the first
// a minute ago and the others 10 s later. No turn ends by itself. Node b holds nothing.
func absorbedSeat(t *testing.T, concurrency int) (f *seattest.Fleet, a, b *hosted) {
	t.Helper()
	f = newFleet(t)
	works := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return absorbed{} } }
	doc := fmt.Appendf(nil, "company: {name: Acme}\nroles:\n  - {handle: desk, title: Clerk, kind: agent, concurrency: %d, runner: {echo: {}}}\n", concurrency)
	a = boot(t, f, "a", doc, works)
	awaitShares(t, time.Minute, []*hosted{a}, 1)
	b = boot(t, f, "b", nil, works)
	t.Cleanup(func() { // or the node would wait for the turns when it stops
		a.twin.Conn.Faults.CutOff(false)
		f.Advance(5 * time.Second)
		if _, err := f.Op.Pause(context.WithoutCancel(t.Context()), "desk", true, "the test is over", "ops"); err != nil {
			t.Error(err)
		}
	})
	for i := range 5 {
		m := events.Mail{
			Handle: "desk", Mailbox: events.Inbox, ID: fmt.Sprint("e", i), Conversation: fmt.Sprint("c", i), Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`),
		}
		if _, err := f.Op.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			f.Advance(10 * time.Second)
		}
	}
	f.Advance(50 * time.Second)
	return f, a, b
}

// loads returns the load of the only seat, of node a and of the fleet, as h tells them.
func (h *hosted) loads(t *testing.T) []*client.Load {
	t.Helper()
	type loaded struct{ Load *client.Load }
	got, err := client.Ask[struct {
		Seats       client.Page[loaded]
		Node, Fleet loaded
	}](t.Context(), h.client(t), strings.ReplaceAll(`{ seats { edges { node { L } } } node(id: "a") { L } fleet { L } }`, "L", client.LoadFields), nil)
	if err != nil {
		t.Fatal(err)
	}
	return []*client.Load{got.Seats.Nodes()[0].Load, got.Node.Load, got.Fleet.Load}
}

// TestLoadFromAnyNode: every node tells what a seat runs and what waits for it, and names the key. While the holder
// does not answer, that is unknown.
func TestLoadFromAnyNode(t *testing.T) {
	t.Parallel()
	for _, concurrency := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			_, a, b := absorbedSeat(t, concurrency)
			want := fmt.Sprint(concurrency, 5-concurrency, " PT50S desk roles[].concurrency")
			for i, l := range append(a.loads(t), b.loads(t)...) {
				if l == nil || l.WaitingConversations == nil || l.OldestWait == nil || l.WaitsFor == nil {
					t.Fatalf("concurrency %d, answer %d: %+v", concurrency, i, l)
				}
				if got := fmt.Sprint(l.RunningTurns, *l.WaitingConversations, " ", *l.OldestWait, " ", *l.OldestWaitSeat, " ", *l.WaitsFor); got != want {
					t.Errorf("concurrency %d, answer %d: got %s, want %s", concurrency, i, got, want)
				}
			}
			a.twin.Conn.Faults.CutOff(true)
			for i, l := range b.loads(t) {
				if l != nil {
					t.Errorf("concurrency %d, answer %d of a holder that is cut off: %+v", concurrency, i, l)
				}
			}
		})
	}
}

// TestStopConversationFromAnotherNode: the stop ends that turn and no other, and the seat goes on. A dry run, and the
// stop of a conversation that only waits, end nothing.
func TestStopConversationFromAnotherNode(t *testing.T) {
	t.Parallel()
	for _, concurrency := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			f, _, b := absorbedSeat(t, concurrency)
			cl := b.client(t)
			of := func(conversation string) map[string]any {
				return map[string]any{"handle": "desk", "conversation": conversation, "reason": "r"}
			}
			if dry, err := cl.Would(t.Context(), "stopConversation", of("c0")); err != nil || !strings.Contains(dry.Would, `"c0"`) {
				t.Errorf("a dry run: %+v, %v", dry, err)
			}
			if op, err := cl.Operate(t.Context(), "stopConversation", of("c4")); err != nil || op.Turn.State != "NONE" {
				t.Errorf("a conversation that waits: %+v, %v", op.Turn, err)
			}
			op, err := cl.Operate(t.Context(), "stopConversation", of("c0"))
			if err != nil || op.Turn.State != "STOPPED" || *op.Turn.Turns != 1 || fmt.Sprint(op.Turn.Mail) != "[e0]" {
				t.Errorf("a conversation that runs: %+v, %v", op.Turn, err)
			}
			f.Advance(2 * time.Second)
			for i := range 5 {
				c, done, err := f.Op.Completed(t.Context(), "desk", fmt.Sprint("e", i))
				if err != nil || done != (i == 0) || done && c.Outcome != events.OutcomeStopped {
					t.Errorf("concurrency %d, mail %d: %+v, %v", concurrency, i, c, err)
				}
			}
			if l := b.loads(t)[0]; l.RunningTurns != concurrency || *l.WaitingConversations != 4-concurrency {
				t.Errorf("concurrency %d, after the stop: %+v", concurrency, l)
			}
		})
	}
}
