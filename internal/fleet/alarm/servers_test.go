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

	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestAlarmsOfServers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := &alarm.Board{
			Node: "a", Log: slog.New(slog.DiscardHandler),
			Cell:    fleetstate.Cell[alarm.State]{Broker: seattest.New(t, time.Minute).Conn, Name: "alarms"},
			Removed: func(alarm.Key) bool { return false },
			Calls:   func() []alarm.Call { return nil },
		}
		var now atomic.Pointer[[]vitals.Status]
		statuses := func() []vitals.Status { return *now.Load() }

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		running.Go(func() { _ = board.Run(ctx) })
		running.Go(func() { _ = alarm.WatchServers(ctx, statuses, board.Report) })

		anHourOf := func(own, other vitals.Status, want ...string) {
			t.Helper()
			now.Store(&[]vitals.Status{own, other})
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

		a := vitals.Status{Server: "a"}
		c := vitals.Status{Server: "c"}
		mended := a.With(vitals.Mended, "was mended")
		anHourOf(a, c.With(vitals.Damaged, "is damaged"), "log_server/c/damaged")
		anHourOf(mended, c, "log_server/a/mended")
		anHourOf(a, c, "log_server/a/mended")

		if err := board.MarkSeen(ctx, "log_server/a/mended", "ada"); err != nil {
			t.Fatal(err)
		}
		anHourOf(mended, c.With(vitals.Mended, "was mended too"))
	})
}
