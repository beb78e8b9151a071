package session_test

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// BenchmarkSession measures what a session of 1 MB that does not compress adds to a turn, with a real broker. "moved" is
// the worst case: the turn restores it on an empty node, and changes all of it. of-budget is the share of 100 ms.
func BenchmarkSession(b *testing.B) {
	for _, name := range []string{"same-node", "moved"} {
		b.Run(name, func(b *testing.B) {
			store := natstest.R1(b).Store(0)
			must(b, broker.CreateStreams(b.Context(), store, level.Three))
			n := newNode(b, store, "a")
			all := func(seed int) files {
				f := files{transcript: noise(byte(seed), 500_000)}
				for i := range 50 {
					f[fmt.Sprint("work/", i%5, "/", i)] = noise(byte(seed+i+1), 10_000)
				}
				return f
			}
			changes, took := all(0), time.Duration(0)
			n.turn("first", changes)
			for i := 1; b.Loop(); i++ {
				if changes = (files{transcript: changes[transcript] + "one more line\n"}); name == "moved" {
					changes = all(i)
					must(b, os.RemoveAll(n.site.Root))
				}
				began := time.Now()
				s := n.open(fmt.Sprint(i))
				took += time.Since(began)
				changes.write(b, s)
				began = time.Now()
				s.Commit(b.Context())
				s.Close()
				took += time.Since(began)
			}
			if n.log.Len() > 0 {
				b.Fatal(&n.log)
			}
			b.ReportMetric(float64(took.Nanoseconds())/float64(b.N), "ns/op")
			b.ReportMetric(took.Seconds()/float64(b.N)/0.1, "of-budget")
		})
	}
}
