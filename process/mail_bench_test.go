package process_test

import (
	"bytes"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/process/config"
	"github.com/seat-tenure/tenure/process/fleettest"
)

// defaultNode is a node as it comes, with its own broker.
func defaultNode(b *testing.B) config.Config {
	cfg := config.Default()
	cfg.Node.ID, cfg.DataDir, cfg.API.Listen = "a", b.TempDir(), "127.0.0.1:0"
	return cfg
}

// BenchmarkMail is the whole path of a message in one process, for profiles: 64 senders wait for 50 seats.
func BenchmarkMail(b *testing.B) {
	const seats, senders = 50, 64
	const send = `mutation($h:ID!,$id:ID!){sendMessage(handle:$h,type:"task_assigned",data:{text:"hello"},id:$id,wait:"PT50S"){completion{outcome}}}`
	const answer = `echo ''{"type":"done","reply":"hello"}''`
	for name, runner := range map[string]string{
		"echo":  `echo: {}`,
		"shell": `exec: [sh, -c, 'read -r t; ` + answer + `']`,
		"kept":  `keep_alive: 5m, exec: [stdbuf, -oL, sed, 's/.*/{"type":"done","reply":"hello"}/']`,
	} {
		b.Run(name, func(b *testing.B) {
			n := hostNode(b, defaultNode(b), bytes.ReplaceAll(fleettest.Echoes(seats, ""), []byte("echo: {}"), []byte(runner)))
			awaitShares(b, time.Minute, []*hosted{n}, seats)
			api, cpu := fleettest.Client(b, n.URL()), cpuTime(b)
			var sent atomic.Int64
			var all sync.WaitGroup
			b.ReportAllocs()
			b.ResetTimer()
			for range senders {
				all.Go(func() {
					for i := int(sent.Add(1)); i <= b.N; i = int(sent.Add(1)) {
						if _, err := client.Ask[struct{}](b.Context(), api, send, map[string]any{"h": fleettest.SeatName(i % seats), "id": fmt.Sprint(i)}); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			all.Wait()
			b.ReportMetric(float64((cpuTime(b)-cpu).Microseconds())/float64(b.N), "cpu-µs/op")
		})
	}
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
