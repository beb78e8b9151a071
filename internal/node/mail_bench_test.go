package node_test

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// defaultNode is a node as it comes, with its own broker.
func defaultNode(b *testing.B) nodeconfig.Config {
	cfg := nodeconfig.Default()
	cfg.Node.ID, cfg.DataDir, cfg.API.Listen = "a", b.TempDir(), "127.0.0.1:0"
	return cfg
}

const keptSed = `keep_alive: 5m, exec: [stdbuf, -oL, sed, 's/.*/{"type":"done","reply":"hello"}/']`

// mailLoad starts a default node with seats of that runner. send has 64 senders complete n more messages.
func mailLoad(b *testing.B, seats int, runner string) (node *hosted, send func(n int)) {
	const senders = 64
	const mutation = `mutation($h:ID!,$id:ID!){sendMessage(handle:$h,type:"task_assigned",data:{text:"hello"},id:$id,wait:"PT50S"){completion{outcome}}}`
	node = hostNode(b, defaultNode(b), bytes.ReplaceAll(fleettest.Echoes(seats, ""), []byte("echo: {}"), []byte(runner)))
	awaitShares(b, time.Minute, []*hosted{node}, seats)
	api := fleettest.Client(b, node.URL())
	var sent atomic.Int64
	return node, func(n int) {
		last := int(sent.Load()) + n
		var all sync.WaitGroup
		for range senders {
			all.Go(func() {
				for i := int(sent.Add(1)); i <= last; i = int(sent.Add(1)) {
					if _, err := client.Ask[struct{}](b.Context(), api, mutation, map[string]any{"h": fleettest.SeatName(i % seats), "id": fmt.Sprint(i)}); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		all.Wait()
	}
}

// BenchmarkMail is the whole path of a message in one process, for profiles.
func BenchmarkMail(b *testing.B) {
	for name, runner := range map[string]string{
		"echo":  `echo: {}`,
		"shell": `exec: [sh, -c, 'read -r t; echo ''{"type":"done","reply":"hello"}''']`,
		"kept":  keptSed,
	} {
		b.Run(name, func(b *testing.B) {
			_, send := mailLoad(b, 50, runner)
			cpu := cpuTime(b)
			b.ReportAllocs()
			b.ResetTimer()
			send(b.N)
			b.ReportMetric(float64((cpuTime(b)-cpu).Microseconds())/float64(b.N), "cpu-µs/op")
		})
	}
}

// BenchmarkRecordedTurns has one node of kept programs work with and without the record of turns, in rounds that take
// turns, and reports the ratio of their rates.
func BenchmarkRecordedTurns(b *testing.B) {
	const seats, round = 50, 2000
	node, send := mailLoad(b, seats, keptSed)
	doc := bytes.ReplaceAll(fleettest.Echoes(seats, ""), []byte("echo: {}"), []byte(keptSed))
	send(round)
	took := map[string]time.Duration{}
	for b.Loop() {
		for _, keep := range []string{"720h", "0", "0", "720h"} { // memories grow meanwhile
			node.apply(b, fmt.Appendf(nil, "retention: {turns: %s}\n%s", keep, doc))
			send(round / 10)
			began := time.Now()
			send(round)
			took[keep] += time.Since(began)
		}
	}
	b.ReportMetric(float64(took["0"])/float64(took["720h"]), "rate-with/without")
}

// BenchmarkSoak runs 100,000 turns of kept programs, and logs what the whole node, with its broker, holds
// during each fifth of them. Its two seats soon remember as many turns as a seat may. From then on their memories
// shrink and grow, about once in each fifth. The peaks of the heap are compactions, so its growth is read from the troughs.
func BenchmarkSoak(b *testing.B) {
	const total, window, step = 100_000, 20_000, 1000
	node, send := mailLoad(b, 2, keptSed)
	var heap, files, troughs []int
	for b.Loop() {
		for range total / window {
			var mostHeap, mostFiles, goroutines int
			var cpu time.Duration
			trough := math.MaxInt
			for range window / step {
				before := cpuTime(b)
				send(step)
				cpu += cpuTime(b) - before

				node.logs.Reset()
				open, err := os.ReadDir("/proc/self/fd")
				if err != nil {
					b.Fatal(err)
				}
				var m runtime.MemStats
				runtime.GC()
				runtime.GC() // the first leaves what sync.Pools hold
				runtime.ReadMemStats(&m)
				mostHeap, mostFiles, goroutines = max(mostHeap, int(m.HeapAlloc>>20)), max(mostFiles, len(open)), max(goroutines, runtime.NumGoroutine())
				trough = min(trough, int(m.HeapAlloc))
			}
			heap, files = append(heap, mostHeap), append(files, mostFiles)
			troughs = append(troughs, trough)
			b.Logf("%d turns: heap %d to %d MB, %d descriptors, %d goroutines, %v a turn", len(heap)*window, trough>>20, mostHeap, mostFiles, goroutines, cpu/window)
		}
	}
	last, middle := len(heap)-1, len(heap)/2
	b.ReportMetric(float64(heap[last])/float64(heap[middle]), "heap-last/middle")
	b.ReportMetric(float64(troughs[last]-troughs[middle])/float64((last-middle)*window), "kept-B/turn")
	b.ReportMetric(float64(files[last])/float64(files[middle]), "descriptors-last/middle")
}

// BenchmarkRestart restarts a node of 3,000 seats, until all of them run.
func BenchmarkRestart(b *testing.B) {
	const seats = 3000
	cfg := defaultNode(b)
	start := func() *hosted {
		n := hostNode(b, cfg, fleettest.Echoes(seats, ""))
		fleettest.Eventually(b, 5*time.Minute, "all are claimed", func() bool { // seldom: asking costs as much as starting
			<-time.After(100 * time.Millisecond)
			return len(n.Host().Held()) == seats
		})
		awaitShares(b, 5*time.Minute, []*hosted{n}, seats)
		return n
	}
	n, cpu := start(), time.Duration(0)
	for b.Loop() {
		b.StopTimer()
		n.stop()
		b.StartTimer()
		before := cpuTime(b)
		n = start()
		cpu += cpuTime(b) - before
	}
	b.ReportMetric(float64(cpu.Microseconds())/float64(b.N*seats), "cpu-µs/seat")
}
