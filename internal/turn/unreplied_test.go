package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/model"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A turn that a person stopped must not run again, even if the ledger missed the stop.
func TestAStoppedTurnThatTheLedgerMissedDoesNotRunAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(func(ctx context.Context, _ runner.Request, _ runner.Calls) (runner.Reply, error) {
			<-ctx.Done()
			return runner.Reply{}, context.Cause(ctx)
		})
		d := sitUnder(t, 1, f, a)
		sayIn(t, f, "ines", "order")
		synctest.Wait()
		d.conn.Faults.Refuse(events.StreamWork, ">", 1000, events.ErrUnavailable)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, _ = d.inboxes.StopConversation(ctx, "dev", d.tenure.Epoch, "ines") // it may wait for the ledger
		synctest.Wait()
		d.detach(false)
		if _, recorded := completed(t, f, "order"); recorded {
			t.Fatal("the ledger has the stop, so this tests nothing")
		}
		sitUnder(t, 1, f, a)
		f.Advance(time.Minute)
		synctest.Wait()
		if len(a.ids()) != 1 || len(parked(f)) > 0 {
			t.Errorf("it ran %d times, and %d mails are set aside:\n%s", len(a.ids()), len(parked(f)), d.log)
		}
	})
}

// keepingSteps has a worker record its turns.
func keepingSteps(t *testing.T, f *seattest.Fleet) func(*turn.Worker) {
	t.Helper()
	leveltest.Raise(t, f.Conn)
	reader := steps.Reader{Stream: f.Conn.Stream(events.StreamTurns), Subjects: f.Subjects, Keep: func() time.Duration { return time.Hour }}
	return func(w *turn.Worker) {
		w.Records = &turn.Records{PersonExchange: model.PersonExchange, Writer: steps.NewWriter(f.Op, w.Log), Reader: reader, Revision: func() (uint64, bool) { return 1, true }}
		go w.Records.Writer.Run(t.Context())
	}
}

// keptSteps returns the recorded steps of all turns.
func keptSteps(f *seattest.Fleet) (all []events.TurnStep) {
	f.Advance(time.Minute)
	synctest.Wait()
	for _, rec := range f.History(events.StreamTurns) {
		e, _ := rec.Event.(events.TurnRecorded)
		all = append(all, e.Steps...)
	}
	return all
}

// The next holder resumes from the steps, so a call that never began must not be among them.
func TestACallThatAMoveKeptFromBeginningIsNoStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, s := fleetOf(t), &stuckCall{at: "begin"}
		s.resumes.Store(true)
		d := sit(t, f, &agent{}, keepingSteps(t, f), func(w *turn.Worker) { w.Agents, w.Memory, w.Tools = s, s, s.tools })
		sayIn(t, f, "ines", "order")
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), 2*roleTTL)
		defer cancel()
		_ = d.inboxes.Quiesce(ctx, "dev", "move") // the first call hangs
		ctx, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := (*s.calls.Load()).Call(ctx, "2", "shop__pay", json.RawMessage(`{}`)); !errors.Is(err, runner.ErrFenced) {
			t.Fatalf("a second call: %v", err)
		}
		d.detach(false)
		var calls []string
		for _, step := range keptSteps(f) {
			if step.Kind == events.StepCall {
				calls = append(calls, step.CallID)
			}
		}
		if !slices.Equal(calls, []string{"1"}) {
			t.Errorf("the record has the calls %q", calls)
		}
	})
}
