package estate_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// BenchmarkClaims has 64 seats on three copies claim from a stream with three replicas. It leaves out the turns
// and their journal; BenchmarkSeatsClaimTasks in package node includes them.
func BenchmarkClaims(b *testing.B) {
	nodes := fill(b, natstest.R3(b), b.N, 20)
	b.ResetTimer()
	claimAll(b, nodes, func(string, *records.Task) {})
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "claims/s")
}

// memoryMB returns the memory that the Go runtime holds, garbage included, and then the live heap.
func memoryMB() (held, live float64) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	held = float64(m.Sys-m.HeapReleased) / 1e6
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&m)
	return held, float64(m.HeapAlloc) / 1e6
}

// BenchmarkReads restarts a copy of tasks of 900 bytes, then reads it. Its memory is what the tasks add to the
// process, which includes the broker. Badger's mapped files are not counted.
func BenchmarkReads(b *testing.B) {
	search := records.Request{Method: records.Search, Query: word(3) + word(100) + word(5000)}
	for _, n := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("records=", n), func(b *testing.B) {
			store, dir := natstest.R1(b).Store(0), b.TempDir()
			debug.FreeOSMemory()
			heldBefore, liveBefore := memoryMB()
			s, stop := start(b, store, "a", dir, quiet)
			appendTasks(b, s, n, 150)
			awaitAnswer(b, s, search)
			stop()
			debug.FreeOSMemory()
			began := time.Now()
			s, _ = start(b, store, "a", dir, quiet)
			serving := time.Since(began)
			awaitAnswer(b, s, search)
			searchable := time.Since(began)
			read := func(q records.Request) func(*testing.B) {
				return func(b *testing.B) {
					for b.Loop() {
						_, err := s.Do(b.Context(), q)
						check(b, err)
					}
				}
			}
			b.Run("list", read(records.Request{Method: records.ListTasks}))
			b.Run("list-no-match", read(records.Request{Method: records.ListTasks, Label: "none"}))
			b.Run("search", read(search))
			held, live := memoryMB()
			b.Run("copy", func(b *testing.B) {
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(held-heldBefore, "held-MB")
				b.ReportMetric(live-liveBefore, "live-MB")
				b.ReportMetric(serving.Seconds(), "s-to-serve")
				b.ReportMetric(searchable.Seconds(), "s-to-search")
			})
		})
	}
}
