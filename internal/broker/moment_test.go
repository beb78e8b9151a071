package broker_test

import (
	"context"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// TestLogClockSince proves that the log's clock calls no moment younger than it is, also
// where the log is idle, and that one which hears nothing of the log calls none young.
func TestLogClockSince(t *testing.T) {
	bubble(t, func(t *testing.T, asker, judge node) {
		ctx, cancel := context.WithCancelCause(t.Context())
		asks, judges := broker.NewLogClock(asker.fleet(), clock.FromTime, ttl), broker.NewLogClock(judge.fleet(), clock.FromTime, ttl)
		if _, known := asks.Now(); known {
			t.Error("a clock that has heard nothing knows a moment")
		}
		event := func() {
			if _, err := asker.log.Append(t.Context(), events.StreamFleet, write("crewlet.fleet.host.ada", "", nil)); err != nil {
				t.Fatal(err)
			}
		}
		event()
		done := make(chan error, 2)
		for _, c := range []*broker.LogClock{asks, judges} {
			go func() { done <- c.Run(ctx) }()
		}
		pass(2 * time.Second)
		first, _ := asks.Now()
		if _, known := judges.Since(first); known || first.Position != 1 {
			t.Errorf("%+v, from before the judge first asked, has an age", first)
		}
		if _, known := judges.Since(broker.Moment{}); known {
			t.Error("a command that does not say when it was given has an age")
		}

		event()
		pass(20 * time.Second) // nothing is written meanwhile
		given, at := now(asks), time.Now()
		for _, wait := range []time.Duration{0, 5 * time.Second, 20 * time.Second} {
			pass(wait)
			event()
			pass(2 * time.Second)
			age, known := judges.Since(given)
			if least := time.Since(at); !known || age < least || age > least+3*time.Second {
				t.Errorf("after %v it is called %v old, %v", least, age, known)
			}
		}
		judge.Faults.CutOff(true)
		pass(40 * time.Second)
		event()
		pass(2 * time.Second)
		if age, known := judges.Since(now(asks)); known && age < bus.MaxAsk {
			t.Errorf("cut off for 42 s, it calls a command %v old", age)
		}
		cancel(errEnough)
		for range cap(done) {
			wantErr(t, "Run", <-done, errEnough)
		}
	})
}

func now(c *broker.LogClock) broker.Moment {
	m, _ := c.Now()
	return m
}
