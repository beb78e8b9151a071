package notify_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func TestAStandInSendsOnlyWhileTheSeatStaysUnserved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type look struct {
			unserved         bool
			failed, noSecret error
			want             bool
		}
		looks, no := make(chan look), errors.New("no")
		var now look
		s := &notify.StandIn{
			Unserved: func(context.Context) (bool, error) { now = <-looks; return now.unserved, now.failed },
			CanSend:  func(context.Context) error { return now.noSecret },
		}
		go s.Run(t.Context())
		defer close(looks)
		for i, l := range []look{
			{unserved: true}, // it may only be moving
			{unserved: true, want: true},
			{failed: no, want: true},
			{unserved: true, noSecret: no},
			{},
			{unserved: true},
			{unserved: true, want: true},
		} {
			looks <- l
			synctest.Wait()
			if err := s.Tick(t.Context()); err != nil || s.Active() != l.want {
				t.Errorf("look %d: active is %v, %v", i, s.Active(), err)
			}
		}
		retry.Sleep(t.Context(), 3*notify.StandInInterval)
		if !s.Ready() || s.Active() {
			t.Errorf("without the duty, ready is %v and active %v", s.Ready(), s.Active())
		}
	})
}

func TestANodeThatNeverHadTheDutyDoesNotStandIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &notify.StandIn{
			Unserved: func(context.Context) (bool, error) { return true, nil },
			CanSend:  func(context.Context) error { return nil },
		}
		go s.Run(t.Context())
		retry.Sleep(t.Context(), time.Minute)
		if !s.Ready() || s.Active() {
			t.Errorf("ready is %v and active %v", s.Ready(), s.Active())
		}
	})
}
