package timing_test

import (
	"math"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/timing"
)

func TestPausesDoubleUpToTheLimit(t *testing.T) {
	var last time.Duration
	for n, want := range []time.Duration{3, 6, 12, 24, 25, 25} {
		last = timing.Double(last, 3, 25)
		if counted := timing.Backoff(n, 3, 25); last != want || counted != want {
			t.Errorf("pause %d: Double gives %d and Backoff %d, want %d", n, last, counted, want)
		}
	}
}

func TestPausesAtTheEdges(t *testing.T) {
	for name, c := range map[string]struct{ got, want time.Duration }{
		"a negative count":        {timing.Backoff(-1, 3, 25), 3},
		"no overflow":             {timing.Backoff(math.MaxInt, 3, math.MaxInt64), math.MaxInt64},
		"first is over the limit": {timing.Backoff(0, 30, 25), 25},
		"first has grown":         {timing.Double(3, 10, 25), 10},
		"first has grown too far": {timing.Double(3, 30, 25), 25},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %d, want %d", name, c.got, c.want)
		}
	}
}

func TestLater(t *testing.T) {
	early, late := time.Unix(1, 0), time.Unix(2, 0)
	for _, pair := range [][2]time.Time{{early, late}, {late, early}, {{}, late}, {late, {}}} {
		if got := timing.Later(pair[0], pair[1]); !got.Equal(late) {
			t.Errorf("Later(%v) = %v", pair, got)
		}
	}
}

func TestOnlyLargeAndSlowBatchesAreFollowedByARest(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		items      int
		took, want time.Duration
	}{{0, time.Hour, 0}, {4, time.Hour, 0}, {6, time.Hour, 8 * ms}, {500, 3 * ms, 3 * ms}, {500, time.Hour, 120 * ms}} {
		if got := timing.Gather(c.items, c.took); got != c.want {
			t.Errorf("after %d items in %v: %v, want %v", c.items, c.took, got, c.want)
		}
	}
}

func TestOnlyABusyLoopLingers(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		shared, underWay int
		want             time.Duration
	}{
		"an idle node":                     {1, 1, 0},
		"many slow turns, which end apart": {2, 100_000, 0},
		"few turns, however quick":         {128, 128, 0},
		"some hundred":                     {3, 228, 3 * ms},
		"the limit":                        {500, 100_000, 25 * ms},
	} {
		if got := timing.Linger(c.shared, c.underWay); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
