package badgerstore_test

import (
	"crypto/rand"
	"encoding/json"
	"runtime"
	"strconv"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// BenchmarkCompactionMemory stores 3,600,000 completions, and reports the largest live heap during each third of them.
// It should level off.
func BenchmarkCompactionMemory(b *testing.B) {
	const each, batch, sample = 1_200_000, 50, 4000
	for b.Loop() {
		s, seq := open(b, b.TempDir(), options(&lines{})), uint64(0)
		complete := func(rows projections.Rows) error {
			for range batch {
				seq++
				id := strconv.FormatUint(seq, 10)
				e := events.TurnCompleted{Handle: "dev", EventID: id, EventIDs: []string{id}, WorkKey: rand.Text(), Epoch: 1, Reply: json.RawMessage(`"hello"`)}
				if err := projections.Apply(rows, record(events.StreamWork, seq, e)); err != nil {
					return err
				}
			}
			return nil
		}
		for _, third := range []string{"first", "second", "last"} {
			var most uint64
			for range each / batch {
				if err := s.Update(complete); err != nil {
					b.Fatal(err)
				}
				if seq%sample == 0 {
					var m runtime.MemStats
					runtime.GC()
					runtime.GC() // the first leaves what sync.Pools hold
					runtime.ReadMemStats(&m)
					most = max(most, m.HeapAlloc>>20)
				}
			}
			b.ReportMetric(float64(most), third+"-MB")
		}
	}
}
