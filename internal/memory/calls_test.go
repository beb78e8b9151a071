package memory_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// attempt is an attempt at the mail e-order.
func (d *desk) attempt(run string) *turn.Turn {
	t := &turn.Turn{
		Request: runner.Request{Seat: "dev", Epoch: d.tenure.Epoch, WorkKey: "order", Events: []runner.TriggerEvent{{ID: "e-order", Type: events.TaskAssigned, Sender: "ops"}}},
		Run:     run, Began: time.Now(),
	}
	d.Open(t)
	return t
}

// calls records a call, and what it returned unless that is "".
func (d *desk) calls(t *turn.Turn, number int, what, returned string, here bool) error {
	d.t.Helper()
	return d.callsWithin(d.t.Context(), t, number, what, returned, here)
}

func (d *desk) callsWithin(ctx context.Context, t *turn.Turn, number int, what, returned string, here bool) error {
	d.t.Helper()
	args := []byte(`{"what":"` + what + `"}`)
	c, err := d.Calling(ctx, t, events.OutsideCall{
		Run: t.Run, Number: number, Tool: "shop__order", Same: tool.SameCall("shop__order", args), Args: args, EventIDs: []string{"e-order"}, Began: time.Now(),
	}, here)
	if err == nil && returned != "" {
		d.Called(d.t.Context(), t, events.CallReturned{OutsideCall: c, Outcome: events.CallMade, Value: []byte(returned), Ended: time.Now()})
	}
	return err
}

// asks asks as a person does.
func (d *desk) asks(q knowledge.Inquiry) knowledge.Answer {
	d.t.Helper()
	asker := memory.Asker{
		Here: d.Memories, Self: d.tenure.Owner,
		Seen:  func(string) (commands.Tenure, error) { return d.tenure, nil },
		Holds: func(string, uint64) error { return nil },
	}
	answer, err := asker.Ask(d.t.Context(), "dev", q)
	if err != nil {
		d.t.Fatal(err)
	}
	return answer
}

// outcomes lists the newest call first.
func (d *desk) outcomes() string {
	d.t.Helper()
	var all []string
	for _, c := range d.asks(knowledge.Inquiry{Want: knowledge.WantCalls}).Calls {
		all = append(all, string(c.Outcome))
	}
	return strings.Join(all, " ")
}

var ordered = events.TurnCompleted{Handle: "dev", EventIDs: []string{"e-order"}, WorkKey: "order", Outcome: events.OutcomeDone}

// completes has the ledger say that the work is done.
func (d *desk) completes() {
	d.t.Helper()
	c := ordered
	c.Epoch, c.Owner = d.tenure.Epoch, d.tenure.Owner
	if err := d.shell.Complete(d.t.Context(), d.tenure, c); err != nil {
		d.t.Fatal(err)
	}
}

// tidies has the node do what it does twice a minute.
func (d *desk) tidies(f *seattest.Fleet) {
	ctx, stop := context.WithCancel(d.t.Context())
	ended := make(chan error)
	go func() { ended <- d.Run(ctx) }()
	f.Advance(time.Minute)
	stop()
	<-ended
}

// TestCallsUntilTheWorkIsDone: a node dies after it has remembered a turn, and before the ledger says that the work
// is done. The work runs again, and each attempt knows what was done, even if a person has the turn forgotten.
func TestCallsUntilTheWorkIsDone(t *testing.T) {
	t.Parallel()
	for name, forgotten := range map[string]bool{"remembered": false, "forgotten meanwhile": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			play(t, func(t *testing.T, f *seattest.Fleet) {
				a := deskOf(t, f, "a").up()
				first := a.attempt("r1")
				if err := a.calls(first, 1, "paper", `{"id":7}`, false); err != nil {
					t.Fatal(err)
				}
				if err := a.Record(t.Context(), a.tenure, *first, ordered); err != nil {
					t.Fatal(err)
				}
				a.tidies(f)
				a.conn.Faults.CutOff(true)
				for _, node := range []string{"b", "c"} {
					next := deskOf(t, f, node).up()
					next.tidies(f)
					if again := next.attempt("r-" + node); len(again.Before) != 1 {
						t.Errorf("on node %s, the next attempt hears of %+v", node, again.Before)
					}
					if wish := (memory.Wish{Handle: "dev", Epoch: next.tenure.Epoch, By: "ada", Why: "private"}); forgotten {
						if _, _, err := next.Forget(t.Context(), wish, events.NewRowID(events.KindEpisode, "order")); err != nil {
							t.Fatal(err)
						}
					}
					if node == "c" {
						next.completes()
						next.tidies(f)
					}
				}
				if n := found(t, f, "paper"); n > 0 {
					t.Errorf("the work is done, and %d messages still say what was ordered", n)
				}
			})
		})
	}
}

// TestCallsOnRecord: the next holder of a seat finds each call that an earlier one may have made, and that one
// can make no more. When the work is done, the episode has the calls, and their records are dropped.
func TestCallsOnRecord(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		first := a.attempt("r1")
		if len(first.Before) > 0 {
			t.Errorf("before the first attempt there was %v", first.Before)
		}
		for i, c := range []struct {
			what, returned string
			here           bool
		}{{"paper", `{"id":7}`, false}, {"ink", "", false}, {"a note on the desk", `{}`, true}} {
			if err := a.calls(first, i+1, c.what, c.returned, c.here); err != nil {
				t.Fatal(err)
			}
		}
		if again := a.attempt("r2"); len(again.Before) != 3 || again.Before[0].Scope != first.Caller().Scope() {
			t.Errorf("on the same node, an attempt hears of %v", again.Before)
		}

		if got := a.outcomes(); got != "made running made" {
			t.Errorf("while the agent waits for ink, people see %s", got)
		}
		ink := events.OutsideCall{Run: "r1", Number: 2, Tool: "shop__order", Same: "ink", EventIDs: []string{"e-order"}}
		a.Called(t.Context(), first, events.CallReturned{OutsideCall: ink, Outcome: events.CallUnknown, Why: "no answer"})
		if got := a.outcomes(); got != "made unknown made" {
			t.Errorf("after the server did not answer, people see %s", got)
		}

		b := deskOf(t, f, "b").up()
		if got := b.outcomes(); got != "made unknown made" {
			t.Errorf("on the next node, people see %s", got)
		}
		if err := a.calls(first, 4, "glue", "", false); !errors.Is(err, runner.ErrFenced) {
			t.Errorf("the former holder may make a call: %v", err)
		}
		second := b.attempt("r3")
		if err := b.calls(second, 1, "pens", `{"id":8}`, false); err != nil {
			t.Fatal(err)
		}
		c := deskOf(t, f, "c").up() // it has the calls of both
		third := c.attempt("r4")
		var heard []string
		for _, p := range third.Before {
			heard = append(heard, string(p.Args)+" "+string(p.Outcome)+" "+string(p.Value))
		}
		if got := strings.Join(heard, "\n"); got != `{"what":"paper"} made {"id":7}`+"\n"+`{"what":"ink"} unknown `+"\n"+`{"what":"pens"} made {"id":8}` {
			t.Errorf("the third attempt hears of\n%s", got)
		}
		if err := c.Record(t.Context(), c.tenure, *third, ordered); err != nil {
			t.Fatal(err)
		}
		c.completes()
		c.tidies(f)
		row, found, err := c.shell.Row(context.Background(), "dev", events.NewRowID(events.KindEpisode, "order"))
		if err != nil || !found {
			t.Fatal(err)
		}
		if done := row.Event.(events.EpisodeRecorded).Calls; len(done) != 4 || done[0].Tool != "shop__order" || done[0].Epoch != 1 || done[1].Outcome != events.CallUnknown || done[3].Epoch != 2 {
			t.Errorf("the episode has the calls %+v", done)
		}
		for _, r := range f.History(events.StreamMemories) {
			if e, is := r.Event.(events.MemoryEvent); is && strings.HasPrefix(string(events.IDOf(e)), "call-") {
				t.Errorf("the log still has %+v", e)
			}
		}
		if got := c.outcomes(); got != "made made unknown made" {
			t.Errorf("after the work is done, people see %s", got)
		}
		if next := c.attempt("r5"); len(next.Before) > 0 {
			t.Errorf("after the work is done an attempt hears of %v", next.Before)
		}
	})
}

// TestCallsOfWorkDoneTwice: if two nodes did the same work, people still see the calls of both, though the
// episode has those of the first alone. Both go with the turn once it is forgotten.
func TestCallsOfWorkDoneTwice(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		first := a.attempt("r1")
		if err := a.calls(first, 1, "paper", `{"id":7}`, false); err != nil {
			t.Fatal(err)
		}
		b := deskOf(t, f, "b").up() // a is paused meanwhile
		second := b.attempt("r2")
		if err := b.calls(second, 1, "ink", `{"id":8}`, false); err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(a.Record(t.Context(), a.tenure, *first, ordered), b.Record(t.Context(), b.tenure, *second, ordered)); err != nil {
			t.Fatal(err)
		}
		b.completes()
		for _, node := range []string{"c", "d"} { // c drops what the episode has
			next := deskOf(t, f, node).up()
			next.tidies(f)
			if got := next.outcomes(); got != "made made" {
				t.Errorf("on node %s, people see %s", node, got)
			}
		}
		e, last := deskOf(t, f, "e"), deskOf(t, f, "f")
		if err := last.Warm(t.Context(), "dev"); err != nil {
			t.Fatal(err)
		}
		e.up()
		if _, _, err := e.Forget(t.Context(), memory.Wish{Handle: "dev", Epoch: e.tenure.Epoch, By: "ada", Why: "private"}, events.NewRowID(events.KindEpisode, "order")); err != nil {
			t.Fatal(err)
		}
		if n := found(t, f, "ink") + found(t, f, "paper"); n > 0 {
			t.Errorf("%d messages still say what was ordered", n)
		}
		if got := last.up().outcomes(); got != "" {
			t.Errorf("after the turn is forgotten, people see %s", got)
		}
	})
}

// TestCallsOfATurnRecordedLate: the log does not answer when a turn ends, and the records of its calls go once the
// turn is remembered and the work is done.
func TestCallsOfATurnRecordedLate(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		only := a.attempt("r1")
		if err := a.calls(only, 1, "paper", `{"id":7}`, false); err != nil {
			t.Fatal(err)
		}
		a.conn.Faults.CutOff(true)
		ctx, cancel := context.WithTimeout(t.Context(), 12*time.Second)
		defer cancel()
		if err := a.Record(ctx, a.tenure, *only, ordered); err != nil {
			t.Fatal(err)
		}
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		a.completes()
		a.tidies(f)
		if got, n := a.outcomes(), found(t, f, "paper"); got != "made" || n > 0 {
			t.Errorf("people see %s, and %d messages still say what was ordered", got, n)
		}
	})
}

// TestCallWaitsForTheLog: while the log does not answer no call is made, and the turn goes on (F3).
func TestCallWaitsForTheLog(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		first := a.attempt("r1")
		a.conn.Faults.CutOff(true)
		made := make(chan error, 1)
		go func() { made <- a.calls(first, 1, "paper", `{}`, false) }()
		f.Advance(20 * time.Second)
		select {
		case err := <-made:
			t.Fatalf("the call was made, or given up: %v", err)
		default:
		}
		a.conn.Faults.CutOff(false)
		if err := <-made; err != nil {
			t.Error(err)
		}
	})
}

// TestCallGivenUpIsNotOnRecord: a call that its agent gave up while the log did not answer was never made, and no
// later attempt is told that it may have been.
func TestCallGivenUpIsNotOnRecord(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		first := a.attempt("r1")
		a.conn.Faults.CutOff(true)
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		if err := a.callsWithin(ctx, first, 1, "paper", `{}`, false); err == nil {
			t.Error("the call was made")
		}
		a.conn.Faults.CutOff(false)
		f.Advance(time.Minute)
		if again := a.attempt("r2"); len(again.Before) > 0 {
			t.Errorf("the next attempt hears of %+v", again.Before)
		}
	})
}
