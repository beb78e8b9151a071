package llm_test

import (
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// BenchmarkWaitingRequests reports the heap and stack that a request holds while its stream is silent.
func BenchmarkWaitingRequests(b *testing.B) {
	const requests = 1000
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	defer listener.Close()
	inUse := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc + m.StackInuse)
	}
	chat := llm.Chat{API: llm.Anthropic, Endpoint: llm.Endpoint{URL: "http://" + listener.Addr().String(), Model: "m"}}
	for b.Loop() {
		ctx, cancel := context.WithCancel(b.Context())
		var asking sync.WaitGroup
		before, conns := inUse(), make([]net.Conn, requests)
		for i := range conns {
			asking.Go(func() { chat.Answer(ctx, opening(), shopTools) })
			if conns[i], err = listener.Accept(); err != nil {
				b.Fatal(err)
			}
			conns[i].Read(make([]byte, 1))
			fmt.Fprint(conns[i], "HTTP/1.1 200 OK\r\n\r\n", events(`{"type":"ping"}`))
		}
		b.ReportMetric((inUse()-before)/requests, "B/request")
		cancel()
		asking.Wait()
		for _, conn := range conns {
			conn.Close()
		}
	}
}
