package node_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// timingAgent suspends as its mail says. Resumed, it replies with the time in nanoseconds.
const timingAgent = `read -r turn
case ${turn%%'"memory"'*} in
*job_finished*) echo '{"type":"done","reply":'$(date +%s%N)'}'; exit ;;
*'"data":"run"'*) echo '{"type":"call","id":"1","tool":"run_sandbox","args":{"brief":"Work."}}'; read -r _ ;;
*'"data":"ask"'*) echo '{"type":"call","id":"1","tool":"ask","args":{"to":"ada","question":"Which?"}}'; read -r _ ;;
esac
echo '{"type":"done","reply":null}'`

// jobBench starts a node with ten seats. suspend sends one of them mail, and returns the id of the resulting job.
func jobBench(b *testing.B) (h *hosted, suspend func(what string) (seat, id string)) {
	const seats = 10
	doc := []byte("company: {name: Acme}\nroles:\n  - {handle: ada, kind: human}\n")
	for i := range seats {
		doc = fmt.Appendf(doc, "  - {handle: s%d, runner: {exec: [sh, -c, %q]}, sandbox: {command: [sh, -c, 'sleep 0.1; date +%%s%%N']}}\n", i, timingAgent)
	}
	h = hostNode(b, hostedConfig(b, "a", natstest.R1(b).Server(0).NodeURL()), doc)
	awaitShares(b, time.Minute, []*hosted{h}, seats)
	sent := 0
	return h, func(what string) (seat, id string) {
		sent++
		m := events.Mail{Handle: fmt.Sprint("s", sent%seats), Mailbox: events.Inbox, ID: fmt.Sprint(sent), Type: events.TaskAssigned, Data: fmt.Appendf(nil, "%q", what)}
		if _, err := h.Shell().Send(b.Context(), m); err != nil {
			b.Fatal(err)
		}
		c, err := h.Views.AwaitCompletion(b.Context(), m.Handle, m.ID)
		if _, bad := fmt.Sscanf(string(c.Reply), `{"job":%q}`, &id); err != nil || bad != nil {
			b.Fatalf("the turn replied %s (%v)", c.Reply, err)
		}
		return m.Handle, id
	}
}

// BenchmarkJobResume measures from a local command's last output until the resumed agent has read its turn.
func BenchmarkJobResume(b *testing.B) {
	h, suspend := jobBench(b)
	var took []time.Duration
	for b.Loop() {
		seat, id := suspend("run")
		h.Views.AwaitCompletion(b.Context(), seat, job.FinishedID(id))
		j, err := jobstore.Reader{Store: h.Store}.Get(b.Context(), seat, id)
		var exited, resumed time.Duration
		if n, _ := fmt.Sscan(string(j.Result.Bytes)+string(j.Reply.Bytes), &exited, &resumed); n != 2 {
			b.Fatalf("%+v (%v)", j, err)
		}
		took = append(took, resumed-exited)
	}
	b.ReportMetric(percentile(took, 50).Seconds()*1000, "p50-ms")
	b.ReportMetric(percentile(took, 99).Seconds()*1000, "p99-ms")
	b.ReportMetric(0, "ns/op")
}

// BenchmarkWaitingJobs measures the live heap and stacks that 1,000 open questions add to a node and its broker,
// the memory of their turns included.
func BenchmarkWaitingJobs(b *testing.B) {
	inUse := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc+m.StackInuse) / 1e6
	}
	for b.Loop() {
		h, suspend := jobBench(b)
		suspend("ask")
		before, goroutines := inUse(), runtime.NumGoroutine()
		for range 1000 {
			suspend("ask")
		}
		b.ReportMetric(inUse()-before, "MB")
		b.ReportMetric(float64(runtime.NumGoroutine()-goroutines), "goroutines")
		h.stop()
	}
	b.ReportMetric(0, "ns/op")
}
