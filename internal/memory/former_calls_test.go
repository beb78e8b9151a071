package memory_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// turnOn begins a turn on one new mail in the conversation c1.
func (d *desk) turnOn(id, sender, scope string) *turn.Turn {
	mail := runner.TriggerEvent{ID: id, Type: events.TaskAssigned, Sender: sender, Conversation: "c1", Time: time.Now()}
	t := &turn.Turn{Request: runner.Request{Seat: "dev", Epoch: d.tenure.Epoch, WorkKey: id, Events: []runner.TriggerEvent{mail}}, Run: "r-" + id, Began: time.Now()}
	t.Baggage.Scope = scope
	d.Unreturned(d.t.Context(), d.tenure, events.TurnToken("c1"), []string{id})
	d.Open(t)

	return t
}

// replies records that a turn has answered its mail, and lets a second pass.
func (d *desk) replies(f *seattest.Fleet, t *turn.Turn) {
	d.t.Helper()
	c := events.TurnCompleted{Handle: "dev", EventIDs: []string{t.Events[0].ID}, WorkKey: t.WorkKey, Outcome: events.OutcomeDone, Reply: []byte(`"sent"`)}
	if err := d.Record(d.t.Context(), d.tenure, *t, c); err != nil {
		d.t.Fatal(err)
	}
	f.Advance(time.Second)
}

// interrupted has a node lose the seat during a call for the sender's mail. It returns the next holder, which has found the
// call under way, and what lets the call return.
func interrupted(t *testing.T, f *seattest.Fleet, sender string, mail ...string) (next *desk, returns func()) {
	t.Helper()
	a := deskOf(t, f, "a").up()
	first := a.turnOn(mail[0], sender, "")
	call := events.OutsideCall{Run: first.Run, Number: 1, Tool: "shop__order", Same: "77", Args: []byte(`{"for":"her"}`), EventIDs: mail, Began: time.Now(), Wait: 45_000}
	call, err := a.Calling(t.Context(), first, call, false)
	if err != nil {
		t.Fatal(err)
	}

	next = deskOf(t, f, "b").up()
	if len(next.Unreturned(t.Context(), next.tenure, "", mail)) != 1 {
		t.Fatal("the call is not under way")
	}

	return next, func() {
		a.Returned(t.Context(), a.tenure, first, events.CallReturned{OutsideCall: call, Outcome: events.CallMade, Value: []byte(`7`), Ended: time.Now()})
	}
}

// Her erasure would not find a copy in the turn of another customer.
func TestAFormerCallsDataGoesOnlyToItsCustomer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mail          []string // of the call, whose first sender is ann
		sender, scope string
		shown         bool
	}{
		"her own call":                    {[]string{"order"}, "ann", "", true},
		"another sender":                  {[]string{"order"}, "ben", "", false},
		"mail that may have been shared":  {[]string{"order", "other"}, "ann", "", false},
		"mail that cannot have been that": {[]string{"order", "other"}, "ann", "sender:ann", true},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, f *seattest.Fleet) {
				b, returns := interrupted(t, f, "ann", c.mail...)
				returns()
				got := b.turnOn("again", c.sender, c.scope).Before
				if len(got) != 1 || (got[0].Args != nil) != c.shown || (got[0].Value != nil) != c.shown {
					t.Errorf("the turn gets %+v", got)
				}
			})
		})
	}
}

func TestAFormerCallIsHandedOnUntilItsCustomerIsTold(t *testing.T) {
	t.Parallel()
	underWay := func(t *turn.Turn) { t.UnderWayUntil = time.Now().Add(time.Minute) }
	resumed := func(t *turn.Turn) {
		t.Resume = &runner.Resume{Events: t.Events, Calls: t.Before}
		t.Events = []runner.TriggerEvent{{ID: "job.finished", Conversation: "c1"}}
		t.Before = nil
	}

	for name, c := range map[string]struct {
		customer     string
		returned     bool
		mail, sender string           // of the turn that replies
		change       func(*turn.Turn) // of that turn
		early, late  bool             // whether mail from before and after the reply gets the call
	}{
		"it could still take effect":       {"ann", false, "order", "ann", underWay, true, true},
		"its wait was over":                {"ann", false, "order", "ann", nil, true, false},
		"its own mail had the result":      {"ann", true, "order", "ann", nil, false, false},
		"later mail had the result":        {"ann", true, "thanks", "ann", nil, true, false},
		"another call was still under way": {"ann", true, "thanks", "ann", underWay, true, false},
		"the turn did not know of it":      {"ann", true, "thanks", "ann", func(t *turn.Turn) { t.Before = nil }, true, true},
		"the turn's job knew of it":        {"ann", true, "thanks", "ann", resumed, true, false},
		"the reply went to another":        {"ann", true, "thanks", "ben", nil, true, true},
		"it had no sender":                 {"", true, "thanks", "ben", nil, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, f *seattest.Fleet) {
				b, returns := interrupted(t, f, c.customer, "order")
				if c.returned {
					returns()
				}
				replying := b.turnOn(c.mail, c.sender, "")
				if c.change != nil {
					c.change(replying)
				}
				early := b.turnOn("early", c.customer, "")
				f.Advance(time.Second)
				b.replies(f, replying)

				late := b.turnOn("late", c.customer, "")
				b.Open(early)
				if (len(early.Before) > 0) != c.early || (len(late.Before) > 0) != c.late {
					t.Errorf("mail from before the reply gets %d calls, and later mail %d", len(early.Before), len(late.Before))
				}
			})
		})
	}
}

// She wrote her next order after the first reply, so it is no repeat.
func TestOnlyTheFirstReplyTellsOfAFormerCall(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		b, returns := interrupted(t, f, "ann", "order")
		returns()
		first, second := b.turnOn("first", "ann", ""), b.turnOn("second", "ann", "")
		b.replies(f, first)
		next := b.turnOn("next", "ann", "")
		f.Advance(time.Second)
		b.replies(f, second)

		if b.Open(next); len(next.Before) > 0 {
			t.Errorf("her next order gets %+v", next.Before)
		}
	})
}

func TestATenureDoesNotPassOnItsOwnCalls(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		if err := a.calls(a.turnOn("e-order", "ann", ""), 1, "paper", `{"id":7}`, false); err != nil {
			t.Fatal(err)
		}
		if got := a.turnOn("next", "ann", "").Before; len(got) > 0 {
			t.Errorf("her next order gets %+v", got)
		}
	})
}
