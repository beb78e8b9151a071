package turn_test

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// While nobody can say who is blocked, no mail runs. Then only the mail that begins a blocked sender's work is dropped.
func TestWaitingMailOfABlockedSenderRunsNoTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		leveltest.Raise(t, f.Conn)
		for _, m := range []events.Mail{
			{ID: "before", Sender: "site:lee", Conversation: "c"},
			{ID: "spam", Sender: "site:spam", Conversation: "c"},
			{ID: "after", Sender: "site:lee", Conversation: "c"},
			{ID: "alone", Sender: "site:spam", Baggage: events.Baggage{ReplyTo: "chat:spam"}},
			{ID: "begun", Sender: "site:spam", Baggage: events.Baggage{Chain: "of a colleague", Hops: 1}},
			{ID: "result", Sender: "site:spam", Type: events.JobFinished},
		} {
			m.Handle, m.Mailbox, m.Type, m.Time, m.Data = "dev", events.Inbox, cmp.Or(m.Type, events.TaskAssigned), time.Now(), []byte(`{}`)
			if _, err := f.Op.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
		}
		var known atomic.Bool
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Takes, w.Ledger = func(string) bool { return true }, &stumbling{Ledger: w.Ledger}
			w.Deliver = func(_ context.Context, d turn.Delivery) (time.Time, error) {
				t.Errorf("it posts to %s", d.ReplyTo)
				return time.Time{}, nil
			}
			w.Blocked = func(_ context.Context, sender string) (bool, error) {
				if !known.Load() {
					return false, events.ErrUnavailable
				}
				return sender == "site:spam", nil
			}
		})
		f.Advance(10 * time.Second)
		if got := d.agent.ids(); len(got) > 0 {
			t.Fatalf("turns began with %q before the blocks were known", got)
		}
		known.Store(true)
		f.Advance(time.Minute)
		if got := d.agent.ids(); !slices.Equal(got, []string{"before", "begun", "result"}) {
			t.Errorf("turns began with %q", got)
		}
		if c, _ := completed(t, f, "after"); !slices.Equal(c.EventIDs, []string{"before", "after"}) {
			t.Errorf("the other sender's mail ended with %+v", c)
		}
		for _, id := range []string{"spam", "alone"} {
			c, _ := completed(t, f, id)
			if c.Outcome != events.OutcomeStopped || c.Detail == nil || !slices.Equal(c.Detail.From, []string{"site:spam"}) {
				t.Errorf("%s ended with %+v", id, c)
			}
		}
	})
}

func TestBlockingLeavesACompletionAsItIs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		var blocked atomic.Bool
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Blocked = func(context.Context, string) (bool, error) { return blocked.Load(), nil }
		})
		for _, id := range []string{"first", "first", "second"} {
			m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Sender: "site:spam", Data: []byte(`{}`)}
			if _, err := f.Op.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			f.Advance(time.Minute)
			blocked.Store(true)
		}
		first, _ := completed(t, f, "first")
		second, _ := completed(t, f, "second")
		if first.Outcome != events.OutcomeDone || second.Outcome != events.OutcomeStopped || len(d.agent.ids()) != 1 {
			t.Errorf("the mail ended as %q and %q, after the turns %q", first.Outcome, second.Outcome, d.agent.ids())
		}
	})
}

func TestBlockedMailIsDroppedAlsoWhereTurnsAreNotLedgered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		sayIn(t, f, "c", "m")
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Ledger, w.Blocked = w.Reflecting(nil, nil).Ledger, func(context.Context, string) (bool, error) { return true, nil }
		})
		f.Advance(time.Minute)
		if c := cursor(t, f); len(d.agent.ids())+len(c.Open) > 0 || c.Read == 0 {
			t.Errorf("turns began with %q, and the cursor is %+v", d.agent.ids(), c)
		}
	})
}
