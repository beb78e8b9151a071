package turn_test

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

// tally counts what an Observer is told.
type tally struct {
	mu  sync.Mutex
	all map[string]int // guarded by mu
}

func (y *tally) add(what string, n int) {
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.all == nil {
		y.all = map[string]int{}
	}
	if y.all[what] += n; y.all[what] == 0 {
		delete(y.all, what)
	}
}

func (y *tally) Started(_ string, _ int, waited time.Duration) {
	y.add("running", 1)
	if waited >= 0 {
		y.add("waited", 1)
	}
}

func (y *tally) Ended(_ string, how turn.Ending, _ int, _ time.Duration) {
	y.add("running", -1)
	y.add(string(how), 1)
}
func (y *tally) Skipped(why events.SkipReason)                    { y.add("skipped "+string(why), 1) }
func (y *tally) Parked()                                          { y.add("parked", 1) }
func (y *tally) Called(string, events.CallOutcome, time.Duration) { y.add("called", 1) }

func (y *tally) want(t *testing.T, want map[string]int) {
	t.Helper()
	y.mu.Lock()
	defer y.mu.Unlock()
	if !maps.Equal(y.all, want) {
		t.Errorf("counted %v, want %v", y.all, want)
	}
}

// TestLookBacksAreCounted: a look back that makes way and mail that is set aside from the reflect mailbox
// count as any other, but no sender waited for the look back.
func TestLookBacksAreCounted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, a, seen := fleetOf(t), &agent{}, &tally{}
		a.set(func(ctx context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
			if req.Events[0].Type == events.ReflectionDue {
				<-ctx.Done()
				return runner.Reply{}, context.Cause(ctx)
			}
			return runner.Reply{JSON: []byte(`{}`)}, nil
		})
		d := reflective(t, f, a, func(w *turn.Worker) { w.Observe = seen })
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: "dev", Mailbox: events.Reflect, ID: "task", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
			t.Fatal(err)
		}
		due(t, f, "back")
		d.beats(15)
		send(t, f, "e1")
		d.beats(1)
		seen.want(t, map[string]int{"waited": 1, "parked": 1, "skipped parked": 1, "made_way": 1, "completed": 1})
	})
}

// TestTurnWhoseAnswerIsNotSentEnds: a turn is over for its observer, too, when its inbox ends before the
// seat that asked has the answer.
func TestTurnWhoseAnswerIsNotSentEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, seen := fleetOf(t), &tally{}
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Observe = seen
			w.Send = func(context.Context, events.Mail) error { return fmt.Errorf("mail to ops: %w", events.ErrUnavailable) }
		})
		if _, err := f.Op.Send(t.Context(), question("q1")); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)
		seen.want(t, map[string]int{"waited": 1, "running": 1})
		d.detach(false)
		seen.want(t, map[string]int{"waited": 1, "completed": 1})
	})
}
