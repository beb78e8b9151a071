package broker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// BenchmarkMemories measures how long a seat's memory takes to be read whole, and its newest rows
// alone, beside the memories of other seats.
func BenchmarkMemories(b *testing.B) {
	for name, start := range map[string]func(testing.TB) *natstest.Brokers{"R1": natstest.R1, "R3": natstest.R3} {
		b.Run(name, func(b *testing.B) {
			store := start(b).Store(0)
			seats := map[string]int{"usual": 2_000, "large": 20_000}
			for i := range 50 {
				seats[fmt.Sprint("other", i)] = 1_000
			}
			opened := map[string]uint64{}
			for seat, rows := range seats {
				opened[seat] = remember(b, store, seat, rows)
			}
			memories := broker.NewMemories(store)
			for _, seat := range []string{"usual", "large"} {
				b.Run(fmt.Sprintf("read%d", seats[seat]), func(b *testing.B) {
					for b.Loop() {
						if got, err := memories.Read(b.Context(), seat, opened[seat]); err != nil || len(got) != seats[seat] {
							b.Fatalf("%d rows, %v", len(got), err)
						}
					}
				})
				b.Run(fmt.Sprintf("after50of%d", seats[seat]), func(b *testing.B) {
					for b.Loop() {
						if got, err := memories.After(b.Context(), seat, opened[seat]-51, opened[seat]); err != nil || len(got) != 50 {
							b.Fatalf("%d events, %v", len(got), err)
						}
					}
				})
			}
		})
	}
}

// remember writes a seat's rows and its tenure, and returns where the tenure stands.
func remember(b *testing.B, store broker.Store, seat string, rows int) uint64 {
	b.Helper()
	log, subjects, data := broker.NewLog(store), store.Subjects(), strings.Repeat("x", 700)
	ws := make([]events.Write, 0, 500)
	for i := range rows {
		ws = append(ws, write(subjects.MemoryRow(seat, events.NewRowID(events.KindNote, fmt.Sprint(i))), data, nil))
		if len(ws) == cap(ws) || i == rows-1 {
			if _, err := store.Stream(events.StreamMemories).AppendBatch(b.Context(), ws); err != nil {
				b.Fatal(err)
			}
			ws = ws[:0]
		}
	}
	r, err := log.Append(b.Context(), events.StreamMemories, write(subjects.MemoryTenure(seat), "", subjects.MemoryCheck(seat, 0)))
	if err != nil {
		b.Fatal(err)
	}
	return r.Seq
}
