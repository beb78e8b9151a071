package turn_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/turn"
)

// TestLedgerFailsOpen proves that a ledger that cannot be read lets the turn run,
// and one that cannot be written leaves its effects standing and says so; the
// mail is settled in both (K3, Case 15).
func TestLedgerFailsOpen(t *testing.T) {
	for name, c := range map[string]struct {
		ledger brokenLedger
		log    string
		runs   int
	}{
		"unreadable": {brokenLedger{read: errors.New("no")}, "completion_ledger_unread", 2}, // one id sent twice
		"unwritable": {brokenLedger{write: errors.New("no")}, "completion_unwritten", 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := fleetOf(t)
				d := sit(t, f, &agent{}, func(w *turn.Worker) {
					c.ledger.Ledger = w.Ledger
					w.Ledger = c.ledger
				})
				send(t, f, "e1", "e1")
				f.Advance(time.Minute)
				if got := d.agent.ids(); len(got) != c.runs {
					t.Errorf("ran %q", got)
				}
				if d.log.Count(c.log) != c.runs || len(cursor(t, f).Open) > 0 || waiting(t, f) > 0 {
					t.Errorf("not told, or not settled:\n%s", d.log)
				}
			})
		})
	}
}

// TestLedgerWithoutALeader proves that mail which was sent twice is not run twice
// because the ledger has no leader when the second copy is read (K1, K3).
func TestLedgerWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		start := time.Now()
		d := sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Ledger = electingLedger{w.Ledger, start.Add(time.Second), start.Add(10 * time.Second)}
		})
		send(t, f, "e1")
		f.Advance(2 * time.Second)
		send(t, f, "e1")
		f.Advance(time.Minute)
		if got := d.agent.ids(); !slices.Equal(got, []string{"e1"}) || waiting(t, f) > 0 {
			t.Errorf("ran %q, or something waits", got)
		}
		if got := skips(f); !slices.Equal(got, []string{"e1 already_completed"}) || d.log.Count("completion_ledger_unread") > 0 {
			t.Errorf("skipped %q\n%s", got, d.log)
		}
	})
}

// The ledger cannot tell a mail from its repeat (K1, K2), so whichever copy completes first stands for both.
func TestRepeatRunsInPlaceOfFailedMail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		var completed []string
		sit(t, f, &agent{do: func(_ context.Context, req runner.Request, _ runner.Calls) (runner.Reply, error) {
			name := req.Events[0].SenderName
			if name != "again" {
				return runner.Reply{}, errors.New("not now")
			}
			completed = append(completed, name)

			return runner.Reply{JSON: []byte(`{}`)}, nil
		}})

		send(t, f, "e1")
		f.Advance(100 * time.Millisecond)

		repeat := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{"n":1}`)}
		repeat.SenderName = "again"
		if _, err := f.Op.Send(t.Context(), repeat); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)

		if got := skips(f); len(completed) != 1 || !slices.Equal(got, []string{"e1 already_completed"}) || waiting(t, f) > 0 {
			t.Errorf("completed %q, skipped %q, or something waits", completed, got)
		}
	})
}

// TestNobodyWaitsForTheLedger proves that a seat which is let go, or handed over, while
// its mail waits for a ledger without a leader is not kept for that: no turn has begun.
func TestNobodyWaitsForTheLedger(t *testing.T) {
	for name, letGo := range map[string]func(t *testing.T, d *desk){
		"given back": func(_ *testing.T, d *desk) { d.detach(true) },
		"handed over": func(t *testing.T, d *desk) {
			if err := d.inboxes.Quiesce(t.Context(), "dev", "handoff/1"); err != nil {
				t.Error(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := fleetOf(t)
				d := sit(t, f, &agent{}, func(w *turn.Worker) {
					w.Ledger = electingLedger{w.Ledger, time.Now(), time.Now().Add(time.Hour)}
				})
				f.Advance(time.Second)
				send(t, f, "e1")
				f.Advance(time.Second)
				start := time.Now()
				letGo(t, d)
				if took := time.Since(start); took > time.Second {
					t.Errorf("it took %v", took)
				}
				if ran := d.agent.ids(); len(ran) > 0 || waiting(t, f) != 1 {
					t.Errorf("ran %q, and %d messages wait", ran, waiting(t, f))
				}
			})
		})
	}
}

// TestSilentLedgerIsNotAskedForEach proves that a batch waits no longer for a ledger that
// does not answer than one message does (K3).
func TestSilentLedgerIsNotAskedForEach(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		for n := range 32 {
			sayIn(t, f, "c", fmt.Sprint("e", n))
		}
		d := sit(t, f, &agent{}, func(w *turn.Worker) { w.Ledger = silentLedger{w.Ledger} })
		f.Advance(20 * time.Second)
		d.agent.mu.Lock()
		defer d.agent.mu.Unlock()
		if len(d.agent.runs) != 1 || len(d.agent.runs[0].Events) != 32 {
			t.Errorf("%d turns ran, want one of 32 messages", len(d.agent.runs))
		}
	})
}

// silentLedger answers no question: each takes as long as a request may.
type silentLedger struct{ turn.Ledger }

func (silentLedger) Completed(ctx context.Context, _, _ string) (events.TurnCompleted, bool, error) {
	select {
	case <-time.After(broker.DefaultTimeout):
	case <-ctx.Done():
	}
	return events.TurnCompleted{}, false, events.ErrUnavailable
}

// electingLedger answers no question between two moments.
type electingLedger struct {
	turn.Ledger
	from, to time.Time
}

func (l electingLedger) Completed(ctx context.Context, handle, id string) (events.TurnCompleted, bool, error) {
	if now := time.Now(); now.After(l.from) && now.Before(l.to) {
		return events.TurnCompleted{}, false, events.ErrUnavailable
	}
	return l.Ledger.Completed(ctx, handle, id)
}

type brokenLedger struct {
	turn.Ledger
	read, write error
}

func (l brokenLedger) Completed(ctx context.Context, handle, id string) (events.TurnCompleted, bool, error) {
	if l.read != nil {
		return events.TurnCompleted{}, false, l.read
	}
	return l.Ledger.Completed(ctx, handle, id)
}

func (l brokenLedger) Complete(ctx context.Context, held commands.Tenure, c events.TurnCompleted) error {
	if l.write != nil {
		return l.write
	}
	return l.Ledger.Complete(ctx, held, c)
}
