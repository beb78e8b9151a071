package broker_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

func TestWhenAReaderProbes(t *testing.T) {
	type look struct{ known, received uint64 }
	for name, c := range map[string]struct {
		looks []look
		want  []int // the looks at which it probes
	}{
		"idle":                       {[]look{{5, 5}, {5, 5}, {5, 5}}, nil},
		"ahead of what it knows":     {[]look{{5, 9}, {5, 9}, {5, 9}}, nil},
		"a message is on its way":    {[]look{{5, 5}, {6, 5}, {6, 6}, {6, 6}}, nil},
		"behind, and reading":        {[]look{{9, 1}, {9, 2}, {9, 3}}, nil},
		"a message does not come":    {[]look{{5, 5}, {6, 5}, {6, 5}}, []int{2}},
		"its filter leaves one out":  {[]look{{6, 5}, {6, 5}, {6, 5}, {6, 5}}, []int{1}},
		"and another one later":      {[]look{{6, 5}, {6, 5}, {7, 5}, {7, 5}, {7, 5}}, []int{1, 3}},
		"it stops while catching up": {[]look{{9, 1}, {9, 2}, {9, 2}}, []int{2}},
	} {
		var s broker.Suspicion
		var got []int
		for i, l := range c.looks {
			if s.Look(l.known, l.received) {
				got = append(got, i)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: probes at looks %v, want %v", name, got, c.want)
		}
	}
}

// TestReadersThatNeverProbe gives each reader no connection, so that a probe would panic.
func TestReadersThatNeverProbe(t *testing.T) {
	for name, c := range map[string]struct {
		stream    events.Stream
		clustered bool
		arrived   int
	}{
		"of FLEET":           {events.StreamFleet, true, 0},
		"of a single server": {events.StreamUsage, false, 0},
		"slow by itself":     {events.StreamUsage, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if err := broker.WatchBehind(ctx, c.stream, c.clustered, c.arrived); err != nil {
					t.Errorf("it gave up its consumer: %v", err)
				}
			})
		})
	}
}

func TestTimeoutGrowsUntilASlowBrokerIsHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var to broker.Timeout
		ask := func(ctx context.Context, latency time.Duration) error {
			return to.Run(ctx, func(ctx context.Context) error {
				select {
				case <-time.After(latency):
					return nil
				case <-ctx.Done():
					return ctx.Err()
				}
			})
		}
		want := func(after string, limit time.Duration) {
			t.Helper()
			if got := to.Limit(); got != limit {
				t.Errorf("after %s it waits %v, want %v", after, got, limit)
			}
		}
		var heard []bool
		for range 6 {
			heard = append(heard, ask(t.Context(), 2500*time.Millisecond) == nil)
		}
		if !slices.Equal(heard, []bool{false, false, false, false, true, true}) {
			t.Errorf("a slow broker was heard: %v, want from the fifth request on", heard)
		}
		for range 10 {
			_ = ask(t.Context(), time.Hour)
		}
		want("a long outage", broker.DefaultTimeout)
		_ = ask(t.Context(), time.Millisecond)
		want("a prompt answer", time.Second)
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		for range 4 {
			_ = ask(ended, time.Hour)
		}
		want("requests that their caller gave up", time.Second)
	})
}

func TestNewestPositionFallsOnlyWithTheStream(t *testing.T) {
	var h broker.Heads
	h.Note(5)
	h.Reach(9)
	h.Reach(7)
	h.Note(8) // an answer that the write overtook
	if got := h.Newest(); got != 9 {
		t.Errorf("got %d, want 9", got)
	}
	h.Note(2)
	if got := h.Newest(); got != 2 {
		t.Errorf("after the stream was set back: got %d, want 2", got)
	}
}

func TestFirstAnswer(t *testing.T) {
	for name, c := range map[string]struct {
		election, latency time.Duration // requests sent during the election are lost
		took              time.Duration
		silences          int
		err               error
	}{
		"prompt":            {latency: time.Millisecond, took: time.Millisecond},
		"always slow":       {latency: 2200 * time.Millisecond, took: 2200 * time.Millisecond, silences: 2},
		"after an election": {election: 300 * time.Millisecond, took: time.Second, silences: 1},
		"never":             {election: time.Hour, took: 2500 * time.Millisecond, silences: 2, err: context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
				defer cancel()
				began, silences := time.Now(), 0
				_, err := broker.FirstAnswer(ctx, time.Second, func(*time.Timer) func() { return func() {} }, func() { silences++ }, func(ctx context.Context) (time.Time, error) {
					var answer <-chan time.Time
					if time.Since(began) >= c.election {
						answer = time.After(c.latency)
					}
					select {
					case at := <-answer:
						return at, nil
					case <-ctx.Done():
						return time.Time{}, ctx.Err()
					}
				})
				if took := time.Since(began); !errors.Is(err, c.err) || took != c.took || silences != c.silences {
					t.Errorf("got %v after %v and %d silences, want %v after %v and %d", err, took, silences, c.err, c.took, c.silences)
				}
			})
		})
	}
}
