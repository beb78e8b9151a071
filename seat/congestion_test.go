package seat_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/seat"
)

func TestOnlyALargeStartYieldsToASlowLog(t *testing.T) {
	yields := seat.Backpressure()
	for _, c := range []struct {
		second  int64
		latency time.Duration
		free    int
		want    bool
	}{
		{0, time.Millisecond, 5000, false},
		{5, time.Second, 100, false},
		{10, time.Second, 5000, true},
		{65, time.Second, 5000, true},
		{70, time.Second, 5000, false}, // after a minute
		{75, time.Second, 5000, true},
		{80, time.Millisecond, 5000, false},
	} {
		if got := yields(c.latency, c.free, time.Unix(c.second, 0)); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
