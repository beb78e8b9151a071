package audit_test

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// busyShop exports a history of n refunds, each with a job, a task and a tenure of its own. Every hundredth has a revision.
func busyShop(n int) []byte {
	s := newShop()
	for i := range n {
		if s.move(alpha); i%100 == 0 {
			s.revise()
		}
		id := fmt.Sprint("m", i)
		own, named := func(j *job) { j.Key = events.RowKey(id) }, func(r *record) { r.ID = id }
		s.add(with(s.request(), own), with(s.approval("ada", "decide"), own), with(s.spent(), own),
			s.attempt(id, with(s.request(), own).ID()+".finished", refundStep(refundArgs, true)),
			s.attempt(id+"-look", id, events.TurnStep{Kind: events.StepCall, Tool: "shop__get_order", Outcome: string(events.CallMade)}),
			completed("dev", id, s.epoch, alpha), charge(id, 1, 10), charge(id, 2, 20),
			with(task(1, "open", "", ""), named), with(task(2, "doing", "dev", id), named))
	}
	return s.export()
}

// BenchmarkTenTimesTheHistory reports how many times as long its audit takes. The target is at most 12.
func BenchmarkTenTimesTheHistory(b *testing.B) {
	short, long := busyShop(1000), busyShop(10_000)
	took := func(file []byte, times int) time.Duration {
		began := time.Now()
		for range times {
			if r := must(audit.Check(bytes.NewReader(file))); !r.OK() || r.NoteCount > 0 {
				b.Fatalf("found\n%s", found(r))
			}
		}
		return time.Since(began) / time.Duration(times)
	}
	var once, tenfold time.Duration
	for b.Loop() {
		once, tenfold = once+took(short, 10), tenfold+took(long, 1)
	}
	b.ReportMetric(float64(tenfold)/float64(once), "times")
}

// TestMemoryIsBoundedForCharges proves that what the audit remembers of attempts stops growing.
func TestMemoryIsBoundedForCharges(t *testing.T) {
	if os.Getenv("TENURE_CASES") != "full" {
		t.Skip("it takes half a million events; TENURE_CASES=full runs it")
	}
	s, a := newShop(), audit.New(fleet)
	for _, m := range s.all() {
		a.Add(m)
	}
	heap := func() int64 {
		runtime.GC()
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before := heap()
	for i := range 8 << 16 {
		s.add(charge(fmt.Sprint(i), 1, 10))
		a.Add(s.messages[events.StreamUsage][0])
		s.messages[events.StreamUsage] = nil
	}
	if grown := heap() - before; grown > 16<<20 || !a.Finish().OK() {
		t.Errorf("the charges took %d bytes, want under 16 MiB", grown)
	}
}
