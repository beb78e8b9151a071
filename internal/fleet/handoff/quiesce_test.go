package handoff_test

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/handoff"
	"github.com/seat-tenure/tenure/sagas"
)

const source, target = "a:000000a1", "b:000000b1"

// world is the node and the log of a Runner.
type world struct {
	handoff.Host
	runner *handoff.Runner

	mu       sync.Mutex // guards what follows
	seq      uint64
	late     []string // seats whose handoff is abandoned when the Runner next asks for them
	quiesced []string
}

// read gives the Runner the next event of the log.
func (w *world) read(e events.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.seq++
	w.runner.Edge(events.Recorded{Seq: w.seq, Event: e})
}

func handoffOf(handle string) events.HandoffBody {
	return events.HandoffBody{
		Handle: handle, Number: 1, From: source, To: target, Epoch: 1, Reason: events.HandoffMove,
		Patience: sagas.DefaultPatience(time.Minute, time.Minute),
	}
}

func (w *world) Over() {}

func (w *world) Has(handle string, _ uint64) bool {
	w.mu.Lock()
	i := slices.Index(w.late, handle)
	if i >= 0 {
		w.late = slices.Delete(w.late, i, i+1)
	}
	w.mu.Unlock()
	if i >= 0 {
		w.read(events.HandoffAbandoned{HandoffBody: handoffOf(handle), Step: events.StepWarmed, Cause: events.AbandonRecalled})
	}
	return true
}

func (w *world) Quiesce(context.Context, string, string) error { return nil }

func (w *world) Lift(string, func(sagas.Holds) sagas.Holds) {}

func (w *world) Handoff(_ context.Context, handle string, command func(sagas.Handoff, aggregates.Lease) sagas.HandoffCommand) (sagas.Handoff, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, is := command(sagas.Handoff{}, aggregates.Lease{}).(sagas.MarkQuiesced); is {
		w.quiesced = append(w.quiesced, handle)
	}
	return sagas.Handoff{}, nil
}

// TestEndedHandoffTakesNoPlace: handoffs end just before their seats would go dark. They take no place of dark
// seats, so a later handoff goes on.
func TestEndedHandoffTakesNoPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{late: []string{"dev", "ops"}}
		stop := w.start(t)
		for _, handle := range []string{"dev", "ops", "qa"} {
			w.read(events.HandoffRequested{HandoffBody: handoffOf(handle)})
			w.read(events.HandoffWarmed{HandoffBody: handoffOf(handle)})
			synctest.Wait()
		}
		stop()
		if !slices.Equal(w.quiesced, []string{"qa"}) {
			t.Errorf("quiesced are %v, want qa alone", w.quiesced)
		}
	})
}

// start runs the Runner of the node that the seats leave.
func (w *world) start(tb testing.TB) (stop func()) {
	w.runner = handoff.New(handoff.Deps{
		Self: source, TTL: time.Minute, Host: w, Steps: w, Gates: w, Log: slog.New(slog.DiscardHandler),
		Unseen: func(uint64) (time.Duration, bool) { return 0, false },
	})
	w.runner.Live()
	ctx, cancel := context.WithCancel(tb.Context())
	var running sync.WaitGroup
	running.Go(func() { w.runner.Run(ctx) })
	return func() { cancel(); running.Wait() }
}

// TestEachEndLetsOneMoreSeatGoDark: two seats are dark at a time, and the end of one that only waited frees no place.
func TestEachEndLetsOneMoreSeatGoDark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{}
		defer w.start(t)()
		want := func(quiesced int) {
			t.Helper()
			if synctest.Wait(); len(w.quiesced) != quiesced {
				t.Fatalf("quiesced are %v, want %d", w.quiesced, quiesced)
			}
		}
		end := func(handle string) {
			w.read(events.HandoffAbandoned{HandoffBody: handoffOf(handle), Step: events.StepWarmed, Cause: events.AbandonRecalled})
		}
		for i, handle := range []string{"a", "b", "c", "d", "e"} {
			w.read(events.HandoffRequested{HandoffBody: handoffOf(handle)})
			synctest.Wait()
			w.read(events.HandoffWarmed{HandoffBody: handoffOf(handle)})
			want(min(i+1, 2))
		}
		end("c")
		want(2)
		end("a")
		want(3)
		end("b")
		want(4)
		if slices.Contains(w.quiesced, "c") {
			t.Errorf("quiesced are %v, with a handoff that had ended", w.quiesced)
		}
	})
}

// BenchmarkEnds reads the ends of many handoffs that were open at once, as when a whole fleet stops. The time for each
// should not depend on their number.
func BenchmarkEnds(b *testing.B) {
	for _, open := range []int{100, 10_000} {
		b.Run(strconv.Itoa(open), func(b *testing.B) {
			for b.Loop() {
				w := &world{}
				w.runner = handoff.New(handoff.Deps{Self: "c:000000c1", Host: w})
				for i := range open {
					w.read(events.HandoffRequested{HandoffBody: handoffOf(strconv.Itoa(i))})
				}
				for i := range open {
					w.read(events.HandoffAbandoned{HandoffBody: handoffOf(strconv.Itoa(i)), Cause: events.AbandonRecalled})
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*open), "ns/handoff")
		})
	}
}
