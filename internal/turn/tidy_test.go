package turn_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/sagas"
)

// TestSettledWithTheNextAttempt: given three messages, when they are worked on one after the
// other, then each costs one write of the cursor, and the last is settled and all are purged
// once the seat has had a second of quiet.
func TestSettledWithTheNextAttempt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		sit(t, f, &agent{})
		before := cursorWrites(t, f)
		send(t, f, "e1", "e2", "e3")
		f.Advance(800 * time.Millisecond)
		if open := cursor(t, f).Open; cursorWrites(t, f)-before != 3 || len(open) != 1 || waiting(t, f) != 3 {
			t.Errorf("%d writes, open are %+v", cursorWrites(t, f)-before, open)
		}
		f.Advance(200 * time.Millisecond)
		if open := cursor(t, f).Open; cursorWrites(t, f)-before != 4 || len(open) > 0 || waiting(t, f) > 0 {
			t.Errorf("after a second of quiet: %d writes, open are %+v, %d messages kept", cursorWrites(t, f)-before, open, waiting(t, f))
		}
	})
}

// TestFailingMailCostsNoWrites: given a message that keeps failing, when much mail behind it is done, which cannot
// be purged yet, then each message still costs one write of the cursor.
func TestFailingMailCostsNoWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a := fleetOf(t), &agent{}
		a.set(failFor("bad", 1000))
		sit(t, f, a)
		send(t, f, "bad")
		f.Advance(70 * time.Second) // the next attempt is a minute away
		for i := range 70 {
			send(t, f, fmt.Sprint("e", i))
		}
		f.Advance(2 * time.Second)
		before := cursorWrites(t, f)
		send(t, f, "f1", "f2", "f3")
		f.Advance(800 * time.Millisecond)
		if n := cursorWrites(t, f) - before; n != 3 {
			t.Errorf("three messages cost %d writes", n)
		}
	})
}

func cursorWrites(t *testing.T, f *seattest.Fleet) uint64 {
	t.Helper()
	info, err := f.Conn.Stream(events.StreamCursor).Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return info.Last
}

// TestNothingIsLeftToTheLedger: given a message that is done and not settled yet, when the seat is
// let go, handed over or paused, then it is settled in the log, and a successor has nothing to ask about.
func TestNothingIsLeftToTheLedger(t *testing.T) {
	for name, end := range map[string]func(d *desk){
		"drained": func(d *desk) { d.detach(true) },
		"fenced":  func(d *desk) { d.detach(false) },
		"paused":  func(d *desk) { d.inboxes.Hold("dev", sagas.HoldPause); d.f.Advance(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := fleetOf(t)
				d := sit(t, f, &agent{})
				send(t, f, "e1")
				f.Advance(100 * time.Millisecond)
				if open := cursor(t, f).Open; len(open) != 1 {
					t.Fatalf("open before: %+v", open)
				}
				end(d)
				if open := cursor(t, f).Open; len(open) > 0 || waiting(t, f) > 0 {
					t.Errorf("open are %+v, %d messages are kept", open, waiting(t, f))
				}
			})
		})
	}
}

// TestTheLedgerHasItBeforeItIsSettled: given a turn that is over, when its completion is written, then
// its mail is still open in the log, or a kill between the two would lose it.
func TestTheLedgerHasItBeforeItIsSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		var asked atomic.Int32
		sit(t, f, &agent{}, func(w *turn.Worker) {
			w.Ledger = before{w.Ledger, func(c events.TurnCompleted) {
				asked.Add(1)
				open := cursor(t, f).Open
				if len(open) == 0 || !open[len(open)-1].Running {
					t.Errorf("%q is settled, and the ledger does not have it: %+v", c.EventIDs, open)
				}
			}}
		})
		send(t, f, "e1", "e2", "e3")
		f.Advance(2 * time.Second)
		if asked.Load() != 3 {
			t.Errorf("%d completions were written", asked.Load())
		}
	})
}

// before calls a function before a completion is written.
type before struct {
	turn.Ledger
	look func(events.TurnCompleted)
}

func (l before) Complete(ctx context.Context, held commands.Tenure, c events.TurnCompleted) error {
	l.look(c)
	return l.Ledger.Complete(ctx, held, c)
}

// TestSettledAtOnceWithoutTheLedger: given a ledger that takes no record, when a turn is over and its
// node is killed at once, then the successor does not run it again: the cursor has it settled.
func TestSettledAtOnceWithoutTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		d := sit(t, f, &agent{}, func(w *turn.Worker) { w.Ledger = brokenLedger{Ledger: w.Ledger, write: errors.New("no")} })
		send(t, f, "e1")
		f.Advance(100 * time.Millisecond)
		d.kill()
		next := sit(t, f, &agent{})
		f.Advance(time.Minute)
		if ran := next.agent.ids(); len(ran) > 0 {
			t.Errorf("the successor ran %q again", ran)
		}
	})
}

// TestKilledInTheQuietSecond: given three messages that are done, when the node is killed before the last
// is settled, then the successor asks the ledger about that one alone, and runs nothing again.
func TestKilledInTheQuietSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		d := sit(t, f, &agent{})
		send(t, f, "e1", "e2", "e3")
		f.Advance(100 * time.Millisecond)
		d.kill()
		send(t, f, "e4")
		next := sit(t, f, &agent{})
		f.Advance(2 * time.Second)
		if ran := next.agent.ids(); !slices.Equal(ran, []string{"e4"}) {
			t.Errorf("the successor ran %q", ran)
		}
		if got := skips(f); !slices.Equal(got, []string{"e3 already_completed"}) || len(cursor(t, f).Open) > 0 || waiting(t, f) > 0 {
			t.Errorf("skipped %q; open %+v; %d kept", got, cursor(t, f).Open, waiting(t, f))
		}
	})
}

// TestSettledAheadOutlivesALostAnswer: given mail that is settled ahead of the log, when the answer to the next
// write is lost and the cursor is read anew, then that mail does not become open again.
func TestSettledAheadOutlivesALostAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		d := sit(t, f, &agent{})
		d.detach(true)
		m := d.boxes
		for _, id := range []string{"e1", "e2"} {
			send(t, f, id)
		}
		first, err := f.Conn.Stream(events.StreamMail).Next(t.Context(), f.Subjects.Mail("dev", events.Inbox), 1)
		if err != nil {
			t.Fatal(err)
		}
		if err := d.cursors.Attempt(t.Context(), m[events.Inbox], []uint64{first.Seq}); err != nil {
			t.Fatal(err)
		}
		d.conn.Faults.LandLate(events.StreamCursor, f.Subjects.Cursor("dev", events.Inbox), 1, time.Second)
		brief, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if err := d.cursors.Attempt(brief, m[events.Inbox], []uint64{first.Seq + 1}); err == nil {
			t.Fatal("the answer to the second attempt has come")
		}
		d.conn.Faults.Settle()
		m[events.Inbox].SettleAhead(first.Seq)
		if err := d.cursors.Settle(t.Context(), m[events.Inbox], commands.Settlement{}); err != nil {
			t.Fatal(err)
		}
		open := cursor(t, f).Open
		if _, is := aggregates.OpenMail(open, first.Seq); is || len(open) != 1 {
			t.Errorf("open are %+v", open)
		}
	})
}
