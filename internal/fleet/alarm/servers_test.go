package alarm_test

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/vitals"
)

func TestAlarmsOfAnotherServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := &alarm.Board{
			Node: "a", Log: slog.New(slog.DiscardHandler),
			Shared:  func() bool { return false },
			Removed: func(alarm.Key) bool { return false },
			Calls:   func() []alarm.Call { return nil },
		}
		var other atomic.Pointer[vitals.Status]
		statuses := func() []vitals.Status { return []vitals.Status{{Server: "a"}, *other.Load()} }

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { _ = board.Run(ctx) })
		running.Go(func() { _ = alarm.WatchServers(ctx, statuses, board.Report) })

		anHourOf := func(status vitals.Status, want ...string) {
			t.Helper()
			other.Store(&status)
			<-time.After(time.Hour)

			alarms, _ := board.Recent()
			var got []string
			for _, a := range alarms {
				got = append(got, a.ID())
			}
			if !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}

		well := vitals.Status{Server: "c"}
		mended := well.With(vitals.Mended, "was mended")
		anHourOf(well.With(vitals.Damaged, "is damaged"), "log_server/c/damaged")
		anHourOf(mended, "log_server/c/mended")
		anHourOf(well, "log_server/c/mended")

		if err := board.MarkSeen(ctx, "log_server/c/mended", "ada"); err != nil {
			t.Fatal(err)
		}
		anHourOf(mended)
	})
}
