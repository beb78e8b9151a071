package alarm_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

func failing(context.Context) error { return errors.New("private words") }

func working(context.Context) error { return nil }

// passes ticks a duty every so often.
func (f *fleet) passes(ctx context.Context, tick func(context.Context) error, times int, every time.Duration) {
	for range times {
		_ = tick(ctx)
		f.Advance(every)
	}
}

func TestADutyThatKeepsFailing(t *testing.T) {
	inFleet(t, func(f *fleet) {
		a := f.board("a")
		b := f.board("b")
		ctx := f.t.Context()

		f.passes(ctx, a.WatchDuty("scheduler", failing), 15, time.Second) // an election
		f.passes(ctx, a.WatchDuty("learning", failing), 2, time.Hour)

		stopping, stop := context.WithCancel(ctx)
		stop()
		f.passes(stopping, a.WatchDuty("retention", failing), 5, time.Minute)
		f.shows(b, "")

		f.passes(ctx, a.WatchDuty("backup", failing), 3, time.Minute)
		f.shows(b, "the duty backup keeps failing on node a; `tenure duty ls` says why")
		f.passes(ctx, b.WatchDuty("backup", failing), 3, time.Minute)
		f.shows(a, "the duty backup keeps failing on node b; `tenure duty ls` says why")

		f.passes(ctx, a.WatchDuty("backup", working), 1, time.Second)
		f.shows(b, "")
	})
}

func TestADutyThatNoNodeHolds(t *testing.T) {
	inFleet(t, func(f *fleet) {
		const idle = "the duty archive runs on no node; give one a key"
		var vacant, wasHeld, unreadable atomic.Bool
		read := func(context.Context) (bool, bool, error) {
			if unreadable.Load() {
				return false, false, errors.New("no broker")
			}

			return vacant.Load(), wasHeld.Load(), nil
		}

		a := f.board("a")
		for _, board := range []*alarm.Board{a, f.board("b")} {
			go alarm.Vacancy{Duty: "archive", Every: time.Hour, Fix: "give one a key", Vacant: read, Report: board.Report}.Watch(f.t.Context())
		}
		after := func(d time.Duration, want string) {
			f.t.Helper()
			f.Advance(d)
			f.shows(a, want)
		}

		vacant.Store(true)
		after(time.Minute, idle)
		unreadable.Store(true)
		after(time.Minute, idle)

		unreadable.Store(false)
		vacant.Store(false)
		wasHeld.Store(true)
		after(time.Minute, "")

		vacant.Store(true)
		after(time.Hour-time.Minute, "")
		after(2*time.Minute, idle)
	})
}
