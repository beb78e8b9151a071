package metrics_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/turn"
)

// TestLoads: of many seats those with mail that waits are shown, and what a seat does not know has no series.
func TestLoads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		loads := map[string]turn.Load{
			"wide":   {Running: 4, Concurrency: 4, Counted: true, Waiting: 7, Waited: time.Minute},
			"idle":   {Concurrency: 4, Counted: true},
			"serial": {Running: 1, Concurrency: 1},
		}
		var held []string
		for i := range 1000 {
			held = append(held, fmt.Sprint("a", i))
			loads[held[i]] = turn.Load{Concurrency: 1}
		}
		m := metrics.New("test")
		m.ReadLoads(func() []string { return append(held, "wide", "idle", "serial", "a-starting") },
			func(handle string) (turn.Load, bool) { l, up := loads[handle]; return l, up })
		p := scrape(t, m)
		p.want(map[string]float64{
			"tenure_seat_turns_running seat=wide": 4, "tenure_seat_conversations_waiting seat=wide": 7, "tenure_seat_oldest_wait_seconds seat=wide": 60,
			"tenure_seat_turns_running seat=idle": 0, "tenure_seat_conversations_waiting seat=idle": 0, "tenure_seat_oldest_wait_seconds seat=idle": 0,
			"tenure_seat_turns_running seat=serial": 1, "tenure_seat_conversations_waiting seat=serial": -1, "tenure_seat_oldest_wait_seconds seat=serial": -1,
			"tenure_seat_turns_running seat=a-starting": -1,
		})
		if n := len(p.families["tenure_seat_turns_running"].GetMetric()); n != 50 {
			t.Errorf("%d seats have series, want 50", n)
		}
	})
}
