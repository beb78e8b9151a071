package channel_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAReplyThatWasHeldForADayIsStillRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		returned := began.Add(channel.GiveUpAfter + time.Minute)
		f := newFake(channel.SameID)
		f.fail = func(channel.Post) error {
			if time.Since(returned) < time.Minute {
				return errors.New("down")
			}
			return nil
		}

		r := newRouter(t, f)
		r.Fence = func(string, uint64) error { return nil }
		d := turn.Delivery{ReplyTo: "fake:ada", Completion: events.TurnCompleted{EventIDs: []string{"m"}, Outcome: events.OutcomeDone, Reply: []byte(`"hi"`)}}
		d.Tenure.Lease = events.SeatLease("desk")
		d.Clear = func() (time.Time, error) {
			if now := time.Now(); now.After(began) && now.Before(returned) {
				return now, job.ErrNotYet
			}
			return returned, nil
		}

		_, _ = r.Deliver(t.Context(), d)
		retry.Sleep(t.Context(), time.Until(returned)+time.Hour)
		if again, err := r.Deliver(t.Context(), d); err != nil || !again.IsZero() {
			t.Errorf("the next offer is at %s; %v", again, err)
		}
	})
}

func TestAPersonsReplyFailsWithoutItsChannel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRouter(t, webOnly{newFake(channel.SameID)})
		if post(t, r, channel.Post{Seat: "desk", Kind: channel.KindPerson, ID: "m", To: "fake:ada", Text: "hi"}) == nil {
			t.Error("it counts as delivered")
		}
	})
}
