package commands_test

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestManyReleasesShareWritesAndAreCheckedOneByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		a, b := boot(t, f, "a"), boot(t, f, "b")
		var held []commands.Tenure
		for i := range 200 {
			held = append(held, a.claim(fmt.Sprint("s", i)))
		}

		// The last two come into a batch. One has been renewed since, and one is another node's by now.
		renewed, moved := held[198], held[199]
		a.Renew(t.Context(), []commands.Tenure{renewed})
		if err := a.Release(t.Context(), moved, events.ReasonDrain, ""); err != nil {
			t.Fatal(err)
		}
		b.claim(moved.Lease.ID)

		a.conn.Faults.Delay(time.Millisecond)
		received := a.conn.Received()
		var releases sync.WaitGroup
		for _, tenure := range held {
			releases.Go(func() {
				if err := a.Release(t.Context(), tenure, events.ReasonDrain, ""); (err != nil) != (tenure == moved) || (err != nil && kind(err) != "ended") {
					t.Errorf("release of %s: %v", tenure.Lease, err)
				}
			})
			synctest.Wait()
		}
		releases.Wait()

		if n := a.conn.Received() - received; n > 100 {
			t.Errorf("200 releases took %d answers of the broker", n)
		}
		for _, tenure := range held {
			if now, err := b.Lease(t.Context(), tenure.Lease); err != nil || (now.Status == aggregates.LeaseFree) == (tenure == moved) {
				t.Errorf("%s is %+v, %v", tenure.Lease, now, err)
			}
		}
	})
}
