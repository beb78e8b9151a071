package meter_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := filepath.Join(t.TempDir(), "usage")
		fleet, other := start(t).fleet, start(t).fleet
		charge := func(f *seattest.Fleet, attempt string, input int64) uint64 {
			f.Advance(time.Second)
			position, err := f.Op.RecordUsage(t.Context(), events.UsageCharged{Handle: "desk", Attempt: attempt, Number: 1, Total: events.Usage{Input: input}})
			if err != nil {
				t.Fatal(err)
			}
			return position
		}
		restart := func(what string, f *seattest.Fleet, zone string, snapshot []byte, want int64) []byte {
			os.WriteFile(file, snapshot, 0o600)
			m := meter.New(f.Conn, f.Op, func() (company.Company, bool) { return company.Company{Timezone: zone}, true }, slog.New(slog.DiscardHandler))
			m.Snapshot = file
			ctx, stop := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = m.Run(ctx) })
			if got := (rig{Meter: m}).used(t).Input; got != want {
				t.Errorf("%s: counted %d, want %d", what, got, want)
			}
			stop()
			running.Wait()
			snapshot, _ = os.ReadFile(file)
			return snapshot
		}
		charge(fleet, "a", 1)
		second := charge(fleet, "b", 10)
		saved := restart("first start", fleet, "", nil, 11)

		// From here on only the snapshot knows of the first charge, so the sum shows whether it was used.
		usage := fleet.Conn.Stream(events.StreamUsage)
		last, _ := usage.Get(t.Context(), second)
		if err := usage.Purge(t.Context(), last.Subject, second); err != nil {
			t.Fatal(err)
		}
		restart("nothing new", fleet, "", saved, 11)
		charge(fleet, "b", 10)
		charge(fleet, "c", 100)
		restart("a repeat and a new charge", fleet, "", saved, 111)
		restart("another zone", fleet, "Europe/Berlin", saved, 110)
		restart("a torn file", fleet, "", saved[:len(saved)-1], 110)

		charge(other, "x", 2)
		charge(other, "y", 20)
		restart("other records at those positions", other, "", saved, 22)
	})
}
