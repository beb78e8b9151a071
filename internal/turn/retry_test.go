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
	"github.com/seat-tenure/tenure/internal/turn"
)

// withFailingMail runs a test with and without lanes. Each turn on a1 has failed for ten minutes, and does until mend is called.
// The next regular attempt is seven minutes away.
func withFailingMail(t *testing.T, test func(w *wide, mend func())) {
	t.Helper()
	for _, n := range []int{1, 2} {
		t.Run(fmt.Sprint("concurrency ", n), func(t *testing.T) {
			withWide(t, n, func(w *wide) {
				var mended atomic.Bool
				w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
					if req.Events[0].ID == "a1" && !mended.Load() {
						return errors.New("no")
					}
					return nil
				})

				w.play("a1 10m")
				w.began()
				test(w, func() { mended.Store(true) })
			})
		})
	}
}

func (w *wide) wantInOrder(turns string) {
	w.t.Helper()
	if got := strings.Join(w.began(), " "); got != turns {
		w.t.Errorf("ran %q, want %q", got, turns)
	}
}

func TestNewMailHasTheFailedMailOfItsConversationTriedFirst(t *testing.T) {
	withFailingMail(t, func(w *wide, mend func()) {
		w.play("a2 5s b1 5s -1 5s")
		w.wantInOrder("a1 b1 -1")

		mend()
		w.play("a3 5s")
		w.wantInOrder("a1 a2+a3")
		w.wantSettled()
	})
}

func TestEarlyAttemptsNeitherCountNorPutOffTheRegularOnes(t *testing.T) {
	withFailingMail(t, func(w *wide, _ func()) {
		before := cursor(w.t, w.f).Open[0].Attempts
		for i := range 2 * runner.MaxAttempts {
			w.play(fmt.Sprintf("a%d 5s", i+2))
		}
		if got := cursor(w.t, w.f).Open[0].Attempts; got != before {
			w.t.Errorf("%d attempts count, want %d", got, before)
		}

		c := cursor(w.t, w.f)
		last, _ := aggregates.Failure(c, 0)
		next := aggregates.TriedAgain(before, aggregates.LastCounted(c, c.Open[0].Seq, last), time.Time{})
		if time.Since(last.At) > 5*time.Second || time.Until(next) > 4*time.Minute {
			w.t.Errorf("the last failure was at %v, and the next attempt is announced for %v", last.At, next)
		}

		w.play("4m")
		if got := cursor(w.t, w.f).Open[0].Attempts; got != before+1 {
			w.t.Errorf("after the backoff %d attempts count, want %d", got, before+1)
		}
		if turns := slices.Compact(w.began()); !slices.Equal(turns, []string{"a1"}) {
			w.t.Errorf("ran %q", turns)
		}
	})
}

func TestAConversationGoesOnOnceItsFailedMailIsParked(t *testing.T) {
	withFailingMail(t, func(w *wide, _ func()) {
		w.play("a2 8h")
		if turns := slices.Compact(w.began()); !slices.Equal(turns, []string{"a1", "a2"}) {
			w.t.Errorf("ran %q", turns)
		}
		w.wantSettled()
	})
}

func TestAConversationGoesOnOnceItsFailedMailIsDropped(t *testing.T) {
	withFailingMail(t, func(w *wide, _ func()) {
		w.play("a2 5s")
		c := cursor(w.t, w.f)
		if _, err := w.inboxes.Drop(w.t.Context(), "dev", c.Epoch, []uint64{c.Open[0].Seq}, "it is bad"); err != nil {
			w.t.Fatal(err)
		}

		w.play("5s")
		w.wantInOrder("a1 a2")
	})
}

func TestARevisionEndsTheBackoff(t *testing.T) {
	withFailingMail(t, func(w *wide, mend func()) {
		w.play("a2 5s")
		mend()
		w.inboxes.Revised()
		w.play("5s")
		w.wantInOrder("a1 a1 a2")
	})
}

func TestARevisionReachesAnAttemptThatFailsMeanwhile(t *testing.T) {
	withFailingMail(t, func(w *wide, _ func()) {
		w.onTurn(func(context.Context, runner.Request, runner.Calls) error {
			<-time.After(2 * time.Second)
			return errors.New("no")
		})
		w.play("a2 1s")

		w.onTurn(nil)
		w.inboxes.Revised()
		w.play("5s")
		w.wantInOrder("a1 a1 a2")
	})
}

func TestNewMailReachesAnAttemptThatFailsMeanwhile(t *testing.T) {
	withFailingMail(t, func(w *wide, _ func()) {
		w.onTurn(func(context.Context, runner.Request, runner.Calls) error {
			<-time.After(2 * time.Second)
			return errors.New("no")
		})
		w.play("a2 1s")

		w.onTurn(nil)
		w.play("a3 5s")
		w.wantInOrder("a1 a1 a2+a3")
	})
}

func TestABacklogBehindFailedMailStopsNoOtherConversation(t *testing.T) {
	withFailingMail(t, func(w *wide, mend func()) {
		want := []string{"a1"}
		w.play("pause")
		for i := range aggregates.MaxOpenMail + 10 {
			want = append(want, fmt.Sprint("a", i+2))
			sayIn(w.t, w.f, "a", want[i+1])
		}

		w.play("b1 c1 resume 1m")
		turns := slices.DeleteFunc(w.began(), func(turn string) bool { return turn == "a1" })
		slices.Sort(turns) // with concurrency, they begin together
		if !slices.Equal(turns, []string{"b1", "c1"}) {
			w.t.Errorf("ran %q", turns)
		}

		mend()
		w.play("10m")
		if got := strings.Split(strings.Join(w.began(), "+"), "+"); !slices.Equal(got, want) {
			w.t.Errorf("ran %q", got)
		}
		if load, _ := w.inboxes.Load("dev"); load.Counted != (load.Concurrency > 1) {
			w.t.Errorf("afterwards its load is %+v", load)
		}
		w.wantSettled()
	})
}

func TestARevisionEndsTheWaitForAProvider(t *testing.T) {
	for name, wait := range map[string]func() error{
		"one conversation": func() error { return turn.WaitAlone(time.Hour) },
		"the seat":         func() error { return &runner.WaitError{Until: time.Now().Add(time.Hour)} },
	} {
		for _, n := range []int{1, 2} {
			t.Run(fmt.Sprintf("%s/concurrency %d", name, n), func(t *testing.T) {
				withWide(t, n, func(w *wide) {
					w.onTurn(func(context.Context, runner.Request, runner.Calls) error { return wait() })
					w.play("a1 a2 1m")

					w.onTurn(nil)
					w.inboxes.Revised()
					w.play("5s")
					w.wantInOrder("a1 a1 a2")
				})
			})
		}
	}
}

func TestANewHolderKeepsTheOrderOfFailedMail(t *testing.T) {
	withFailingMail(t, func(w *wide, mend func()) {
		w.play("a2 5s")
		w.kill()
		w.sit(w.t, w.f)
		synctest.Wait()
		w.play("5s")
		if turns := slices.Compact(w.began()); !slices.Equal(turns, []string{"a1"}) {
			w.t.Errorf("ran %q", turns)
		}

		mend()
		w.kill()
		w.sit(w.t, w.f)
		w.play("5s")
		w.wantInOrder("a1 a2")
	})
}

func TestARetryFollowsTheCompany(t *testing.T) {
	retry := func(_ context.Context, m events.Mail) (json.RawMessage, string) {
		if m.ID == "b1" {
			return m.Data, "its schedule was removed"
		}
		return json.RawMessage(`"mended"`), ""
	}

	withWide(t, 1, func(w *wide) {
		w.onTurn(func(_ context.Context, req runner.Request, _ runner.Calls) error {
			if string(req.Events[0].Data) != `"mended"` {
				return errors.New("no")
			}
			return nil
		})

		w.play("a1 b1 1m")
		w.wantInOrder("a1 b1 a1")
		w.wantSettled()
	}, func(w *turn.Worker) { w.Hooks.Retry = retry })
}
