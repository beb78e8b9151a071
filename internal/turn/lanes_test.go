package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestLanesRunConversationsInOrderOfTheirWait(t *testing.T) {
	withWide(t, 2, func(w *wide) {
		w.say("a1")
		w.pass(100 * time.Millisecond)
		w.say("b1", "a2")
		w.pass(10 * time.Millisecond)
		w.say("c1", "a3", "-1", "c2")
		w.want("a1", "b1")
		if got := w.load(); got.Running != 2 || got.Waiting != 2 || got.Limit != turn.LimitConcurrency || !got.Since.Equal(time.Now()) {
			w.t.Errorf("load %+v", got)
		}
		w.pass(890 * time.Millisecond)
		w.want("c1+c2") // a has just had a turn
		w.pass(100 * time.Millisecond)
		w.want("-1")
		w.pass(900 * time.Millisecond)
		w.want("a2+a3")
		w.wantSettled()
		if got := w.load(); got != (turn.Load{Concurrency: 2, Counted: true}) || w.most != 2 {
			w.t.Errorf("load %+v after %d at once", got, w.most)
		}
	})
}

// TestLanesReadPastABacklog also has a successor find the backlog, which the cursor then stores in groups.
func TestLanesReadPastABacklog(t *testing.T) {
	withWide(t, 2, func(w *wide) {
		backlog := 5 * aggregates.MaxOpenMail
		if testing.Short() {
			backlog = aggregates.MaxOpenMail + 100
		}
		for i := range backlog {
			w.say(fmt.Sprint("a", i))
		}
		w.say("b1")
		w.want("a0", "b1")
		if open := len(cursor(w.t, w.f).Open); open != backlog+1 {
			w.t.Fatalf("%d are open", open)
		}
		w.kill()
		w.sit(w.t, w.f)
		synctest.Wait()
		w.want("a0", "b1")
		w.pass(10 * time.Second)
		w.set(1) // one turn at a time takes over more than it would have read itself
		w.say("c1")
		w.pass(time.Duration(backlog) * time.Second / 25)
		got := slices.DeleteFunc(strings.Split(strings.Join(w.began(), "+"), "+"), func(id string) bool { return id == "c1" })
		for i, id := range got {
			if id != fmt.Sprint("a", i+1) || len(got) != backlog-1 {
				w.t.Fatalf("message %d of %d is %s", i+1, len(got), id)
			}
		}
		w.wantSettled()
	})
}

func TestLanesShareWritesOfTheCursor(t *testing.T) {
	withWide(t, 200, func(w *wide) {
		w.tells(events.SeatPaused{Handle: "dev"})
		for i := range 200 {
			w.say(fmt.Sprint("-", i))
		}
		w.conn.Faults.Delay(time.Millisecond)
		before := w.writes()
		w.tells(events.SeatResumed{Handle: "dev"})
		w.wantSettled()
		if n := w.writes() - before; n > 5 || w.most != 200 {
			w.t.Errorf("%d writes for %d turns at once", n, w.most)
		}
	})
}

func TestLanesRetryBeforeNewerMail(t *testing.T) {
	withWide(t, 4, func(w *wide) {
		var mended atomic.Bool
		w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
			if req.Events[0].ID == "a1" && !mended.Load() {
				return errors.New("no")
			}
			return nil
		})
		w.say("a1")
		w.pass(500 * time.Millisecond)
		w.want("a1", "a1")
		w.say("a2", "b1")
		w.want("a1", "b1")
		w.pass(time.Second) // the early attempt has not moved this one
		w.want("a1")

		w.set(1) // a revision brings an early attempt, and the backoff outlasts the lanes
		w.want("a1")
		mended.Store(true)
		w.pass(1999 * time.Millisecond)
		w.want()
		w.pass(time.Millisecond)
		w.want("a1")
		w.pass(time.Second)
		w.want("a2")
		w.wantSettled()
	})
}

func TestLanesRunAnUnfinishedBatchAsItWas(t *testing.T) {
	withWide(t, 4, func(w *wide) {
		w.tells(events.SeatPaused{Handle: "dev"})
		w.say("a1")
		for i := range 200 { // the batch's parts are read in different rounds
			w.say(fmt.Sprint("b", i))
		}
		w.say("a2")
		w.tells(events.SeatResumed{Handle: "dev"})
		synctest.Wait()
		first := slices.Sorted(slices.Values(w.began()))
		w.say("a3")
		w.kill()
		w.sit(w.t, w.f)
		synctest.Wait()
		if w.want(first...); first[0] != "a1+a2" {
			w.t.Errorf("began %q", first)
		}
	})
}

// TestLanesRunCopiesOfAMailOnce has a copy of the ledger that lags, and so vouches for anything.
func TestLanesRunCopiesOfAMailOnce(t *testing.T) {
	withWide(t, 4, func(w *wide) {
		w.pass(time.Second)
		w.onTurn(func(ctx context.Context, req runner.Request, _ runner.Calls) error {
			if req.Events[0].ID == "same" {
				select {
				case <-time.After(time.Hour): // longer than the broker drops copies
				case <-ctx.Done():
				}
			}
			return nil
		})
		sayIn(w.t, w.f, "", "same") // without a conversation, each copy has a lane of its own
		w.pass(50 * time.Minute)
		sayIn(w.t, w.f, "", "same")
		w.pass(20 * time.Minute)
		if w.want("same"); !slices.Equal(skips(w.f), []string{"same " + string(events.SkipCompleted)}) {
			w.t.Errorf("skipped %q", skips(w.f))
		}
		w.wantSettled()
	}, func(w *turn.Worker) {
		w.Unrecorded = func(context.Context, string, string, string, time.Time) bool { return true }
	})
}

func TestLanesKeepAnAnswerBehindTheTurnThatAsked(t *testing.T) {
	withWide(t, 4, func(w *wide) {
		w.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) (err error) {
			if req.Events[0].ID == "-1" {
				_, err = calls.Call(ctx, "1", "ask", json.RawMessage(`{"to":"ops","question":"?"}`))
			}
			return err
		})
		w.say("-1")
		question := mailAt(w.t, w.f, "ops")[0]
		if err := turn.Answer("ops", question.Answers(), question.Baggage, events.TurnCompleted{Reply: json.RawMessage(`1`)}, func(m events.Mail, _ events.OpenQuestion) error {
			return w.worker.Send(w.t.Context(), m)
		}); err != nil {
			w.t.Fatal(err)
		}
		w.say("b1")
		w.want("-1", "b1")
		w.kill()
		w.sit(w.t, w.f)
		synctest.Wait()
		w.want("-1", "b1")
		w.pass(time.Second)
		if got := w.began(); len(got) != 1 {
			w.t.Errorf("then began %q, want the answer", got)
		}
	})
}

func TestF4StopReachesEveryLane(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		w.onTurn(func(ctx context.Context, _ runner.Request, _ runner.Calls) error { <-ctx.Done(); return ctx.Err() })
		w.say("a1", "b1", "c1", "d1")
		w.tells(events.SeatPaused{Handle: "dev", StopTurn: true})
		if got := w.found(); got.State != turn.FoundStopped || got.Turns != 3 || !slices.Equal(got.Mail, []string{"a1", "b1", "c1"}) {
			w.t.Errorf("the stop found %+v", got)
		}
		w.pass(time.Minute)
		w.want("a1", "b1", "c1")
		w.onTurn(nil)
		w.tells(events.SeatResumed{Handle: "dev"})
		w.wantSettled()
		w.want("d1")
	})
}

func TestStopOneConversation(t *testing.T) {
	for _, n := range []int{1, 3} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			withWide(t, n, func(w *wide) {
				var late error
				w.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
					if req.Events[0].ID != "a1" {
						return nil
					}
					<-ctx.Done()
					_, late = calls.Call(context.WithoutCancel(ctx), "1", "send", json.RawMessage(`{"to":"ops","data":{}}`))
					return late
				})
				w.say("a1", "b1", "a2")
				for conversation, want := range map[string]turn.FoundState{"x": turn.FoundNone, "": turn.FoundNone, "a": turn.FoundStopped} {
					if got, err := w.inboxes.StopConversation(w.t.Context(), "dev", w.tenure.Epoch, conversation); err != nil || got.State != want {
						w.t.Errorf("a stop of %q found %+v, %v", conversation, got, err)
					}
				}
				if !errors.Is(late, runner.ErrFenced) {
					w.t.Errorf("a call after the stop: %v", late)
				}
				w.wantSettled()
				for id, want := range map[string]events.TurnOutcome{"a1": events.OutcomeStopped, "b1": events.OutcomeDone, "a2": events.OutcomeDone} {
					if got, _ := completed(w.t, w.f, id); got.Outcome != want {
						w.t.Errorf("%s: %+v", id, got)
					}
				}
			})
		})
	}
}

func TestH4HandoffWaitsForEveryLane(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		w.say("a1")
		w.pass(600 * time.Millisecond)
		w.say("b1", "a2")
		began := time.Now()
		if err := w.inboxes.Quiesce(w.t.Context(), "dev", "handoff"); err != nil || time.Since(began) != time.Second {
			w.t.Errorf("quiet after %v: %v", time.Since(began), err)
		}
		w.detach(true)
		if c := cursor(w.t, w.f); len(c.Open) != 0 {
			w.t.Errorf("it leaves %+v open", c.Open)
		}
		w.want("a1", "b1")
		w.sit(w.t, w.f)
		w.wantSettled()
		w.want("a2")
	})
}

func TestLanesEndWhenASuccessorHasTheCursor(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		w.onTurn(func(ctx context.Context, _ runner.Request, _ runner.Calls) error { <-ctx.Done(); return ctx.Err() })
		w.say("a1", "b1")
		stationOf(w.t, w.f.Conn, w.f.Boot("m"), "dev", &agent{}).hold()
		w.say("c1")
		if w.want("a1", "b1"); w.load().Running != 0 {
			w.t.Errorf("load %+v", w.load())
		}
	})
}

func TestDropBesideRunningLanes(t *testing.T) {
	withWide(t, 2, func(w *wide) {
		w.say("a1", "b1", "a2", "c1", "a3")
		at := positions(w.t, w.desk)
		if _, err := w.inboxes.Drop(w.t.Context(), "dev", w.tenure.Epoch, at[1:3], "r"); !errcode.Is(err, errcode.TurnRunning) {
			w.t.Errorf("a drop of running mail: %v", err)
		}
		if dropped, err := w.inboxes.Drop(w.t.Context(), "dev", w.tenure.Epoch, at[2:4], "r"); err != nil || len(dropped) != 2 {
			w.t.Errorf("dropped %+v, %v", dropped, err)
		}
		w.wantSettled()
		w.want("a1", "a3", "b1")
	})
}

func TestLimitsNarrowASeat(t *testing.T) {
	var room, taken atomic.Int64
	room.Store(1)
	withWide(t, 5, func(w *wide) {
		w.say("a1", "b1", "c1", "d1")
		if w.want("a1"); w.load().Limit != "room" {
			w.t.Errorf("load %+v", w.load())
		}
		room.Store(2)
		w.inboxes.Wake("dev")
		synctest.Wait()
		w.want("b1")
		room.Store(3)
		w.pass(250 * time.Millisecond)
		w.want("c1")
		if w.wantSettled(); taken.Load() != 0 {
			w.t.Errorf("%d places were not released", taken.Load())
		}
	}, func(w *turn.Worker) {
		w.Limits = []turn.Limit{
			{Name: "any", Reserve: func(string, int) (func(), bool) { taken.Add(1); return func() { taken.Add(-1) }, true }},
			{Name: "room", Reserve: func(_ string, running int) (func(), bool) { return nil, int64(running) < room.Load() }},
		}
	})
}

// TestAPostHoldsItsConversationOnly also keeps the post while the seat changes to one turn at a time, and back.
func TestAPostHoldsItsConversationOnly(t *testing.T) {
	var down atomic.Bool
	var posted atomic.Int64
	down.Store(true)
	withWide(t, 2, func(w *wide) {
		m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: "a1", Type: events.TaskAssigned, Conversation: "a", Time: time.Now(), Data: json.RawMessage(`{}`)}
		m.Baggage.ReplyTo = "slack:C1"
		if err := w.worker.Send(w.t.Context(), m); err != nil {
			w.t.Fatal(err)
		}
		w.say("a2", "b1", "c1")
		for _, n := range []int{2, 1, 2} {
			w.set(n)
			w.pass(10 * time.Second)
		}
		w.want("a1", "b1", "c1")
		down.Store(false)
		w.wantSettled()
		if w.want("a2"); posted.Load() != 1 {
			w.t.Errorf("%d posts", posted.Load())
		}
	}, func(w *turn.Worker) {
		w.Deliver = func(context.Context, turn.Delivery) (retry time.Time, _ error) {
			if down.Load() {
				return time.Now().Add(time.Second), nil
			}
			posted.Add(1)
			return retry, nil
		}
	})
}

func TestLanesWaitTogetherAtALimit(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		until := time.Now().Add(time.Minute)
		w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
			if req.Attempt != 1 {
				w.t.Errorf("attempt %d", req.Attempt)
			}
			if time.Now().Before(until) {
				return &runner.WaitError{Until: until, Why: "limit"}
			}
			return nil
		})
		w.say("a1", "a2", "b1")
		w.pass(59 * time.Second)
		w.want("a1")
		w.pass(time.Second)
		w.want("a1", "b1")
		w.wantSettled()
	})
}

// TestLanesOutliveLostWritesOfTheCursor: whatever becomes of a shared write, each message gets one turn, in order.
func TestLanesOutliveLostWritesOfTheCursor(t *testing.T) {
	withWide(t, 8, func(w *wide) {
		subject := w.f.Subjects.Cursor("dev", events.Inbox)
		w.conn.Faults.Delay(10 * time.Millisecond)
		faults := []func(){
			func() { w.conn.Faults.DropAnswer(events.StreamCursor, subject, 1) },
			func() { w.conn.Faults.DropWrite(events.StreamCursor, subject, 2) },
			func() { w.conn.Faults.LandLate(events.StreamCursor, subject, 1, 3*time.Second) },
		}
		for round := range 9 {
			faults[round%len(faults)]()
			for _, conversation := range "abcdefghij" {
				w.say(fmt.Sprintf("%c%d", conversation, round))
			}
			w.pass(4 * time.Second)
		}
		w.pass(10 * time.Minute)
		order := map[byte]string{}
		for id := range strings.SplitSeq(strings.Join(w.began(), "+"), "+") {
			order[id[0]] += id[1:]
		}
		for conversation, got := range order {
			if got != "012345678" || len(order) != 10 {
				w.t.Errorf("%c of %d conversations ran as %s", conversation, len(order), got)
			}
		}
		w.wantSettled()
	})
}

func TestH6NoLaneStartsBesideLeftovers(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
			if req.Events[0].ID == "b1" && req.Attempt == 1 {
				return subprocess.ErrAlive
			}
			return nil
		})
		w.say("a1", "b1", "c1")
		w.pass(900 * time.Millisecond)
		w.want("a1", "b1")
		w.pass(100 * time.Millisecond) // nothing runs, and the loop finds no process
		w.want("b1", "c1")
	})
}

// TestD4LanesStartOnAFirstHandRecordOnly: a record whose acknowledgement was lost admits nothing, and is written again.
func TestD4LanesStartOnAFirstHandRecordOnly(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		before := w.writes()
		w.conn.Faults.DropAnswer(events.StreamCursor, w.f.Subjects.Cursor("dev", events.Inbox), 1)
		w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
			if n := w.writes() - before; n != 2 || req.Attempt != 1 {
				w.t.Errorf("attempt %d starts after %d writes", req.Attempt, n)
			}
			return nil
		})
		w.say("a1")
		w.wantSettled()
		w.want("a1")
	})
}

// TestLanesKeepWhatAFailedWriteWasToSettle: mail whose turn is done stays settled while the log refuses writes.
func TestLanesKeepWhatAFailedWriteWasToSettle(t *testing.T) {
	withWide(t, 3, func(w *wide) {
		w.say("a1")
		w.pass(time.Second)
		w.conn.Faults.Refuse(events.StreamCursor, w.f.Subjects.Cursor("dev", events.Inbox), 1, errors.New("the disk is full"))
		w.say("b1")
		w.wantSettled()
		w.want("a1", "b1")
	})
}

// TestUnreadMailDoesNotOvertakeOpenMail: lanes can leave more open mail than one turn at a time looks at, behind mail
// that has failed and so yields to newer mail.
func TestUnreadMailDoesNotOvertakeOpenMail(t *testing.T) {
	withWide(t, 2, func(w *wide) {
		w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
			if req.Events[0].ID == "f1" && req.Attempt == 1 {
				return errors.New("no")
			}
			return nil
		})
		w.say("f1")
		w.tells(events.SeatPaused{Handle: "dev"})
		w.pass(time.Second)
		for i := range 200 {
			w.say(fmt.Sprint("a", i))
		}
		w.say("b1", "x1")
		at := positions(w.t, w.desk)
		if _, err := w.inboxes.Drop(w.t.Context(), "dev", w.tenure.Epoch, at[len(at)-1:], "r"); err != nil { // the cursor passes all
			w.t.Fatal(err)
		}
		w.set(1)
		w.say("b2")
		w.tells(events.SeatResumed{Handle: "dev"})
		w.pass(time.Minute)
		if got := strings.Join(w.began(), "+"); !strings.Contains(got, "b1") || strings.Index(got, "b1") > strings.Index(got, "b2") {
			w.t.Errorf("began %s", got)
		}
	})
}
