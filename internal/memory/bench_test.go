package memory_test

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// BenchmarkTurns measures how many turns a second one seat's memory records on real brokers, each with one call that
// reaches outside.
func BenchmarkTurns(b *testing.B) {
	for name, start := range map[string]func(testing.TB) *natstest.Brokers{"R1": natstest.R1, "R3": natstest.R3} {
		store := start(b).Store(0)
		shell := commands.New(broker.NewLog(store), store.Subjects(), "n:00000000")
		m := memory.New(memory.Deps{
			Subjects: store.Subjects(), Shell: shell, Rows: broker.NewMemories(store), Log: slog.New(slog.DiscardHandler), Now: clock.FromTime,
		})
		b.Cleanup(m.Close)
		tenure := commands.Tenure{Lease: events.SeatLease("dev"), Owner: shell.Self(), Epoch: 1}
		if err := m.Up(b.Context(), component.Held{Tenure: tenure}); err != nil {
			b.Fatal(err)
		}
		var turns atomic.Int64
		one := func() {
			id := fmt.Sprint("m", turns.Add(1))
			t := turn.Turn{Run: id, Began: time.Now(), Request: runner.Request{Seat: "dev", Epoch: 1, WorkKey: id, Events: []runner.TriggerEvent{{ID: id}}}}
			m.Open(&t)
			c, err := m.Calling(b.Context(), &t, events.OutsideCall{Run: id, Number: 1, Tool: "shop__order", Same: id, EventIDs: []string{id}, Began: t.Began}, false)
			if err == nil {
				m.Called(b.Context(), &t, events.CallReturned{OutsideCall: c, Outcome: events.CallMade, Ended: time.Now()})
				err = m.Record(b.Context(), tenure, t, events.TurnCompleted{EventIDs: c.EventIDs, Outcome: events.OutcomeDone})
			}
			if err != nil {
				b.Error(err)
			}
		}
		for _, width := range []int{1, 4, 1000} {
			b.Run(fmt.Sprint(name, "/", width), func(b *testing.B) {
				for b.Loop() {
					var all sync.WaitGroup
					for range width {
						all.Go(one)
					}
					all.Wait()
				}
				b.ReportMetric(float64(width*b.N)/b.Elapsed().Seconds(), "turns/s")
			})
		}
	}
}
