package evidence_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	shop "github.com/seat-tenure/tenure/internal/history/archive/evidence/evidencetest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

var (
	program    = flag.String("tenure", "", "absolute path of the program that BenchmarkAudit runs")
	callCount  = flag.Int("calls", 1_000_000, "how many approved calls its archive has")
	perSegment = flag.Int("per-segment", 6000, "how many calls a segment has; the default fills its 8 MiB")
)

// BenchmarkAudit runs `tenure audit --archive`. Full segments take the most memory, and small ones the most time.
func BenchmarkAudit(b *testing.B) {
	if *program == "" {
		b.Skip("this needs the program: run `make bench ONLY=audit`")
	}
	a := shop.New(b)
	for order := range *callCount {
		if order%*perSegment == 0 {
			a.Flush()
		}
		a.Add(shop.Refund(order), shop.Outcome(order, events.CallMade))
	}
	a.Flush()

	peak := 0
	for b.Loop() {
		var out strings.Builder
		cmd := exec.CommandContext(b.Context(), *program, "audit", "--archive", a.Folder, "--key", a.KeyFile, "-o", "json")
		cmd.Env = []string{} // without the caller's GOGC
		cmd.Stdout = &out
		p := launcher.Run(b, cmd, launcher.WholeLog)
		poll.Until(b, time.Hour, 20*time.Millisecond, "the audit has ended", func() bool {
			peak = max(peak, peakKiB(cmd.Process.Pid))
			return p.Ended()
		})

		var r evidence.Report
		check(b, json.Unmarshal([]byte(out.String()), &r))
		if !r.OK() || r.Calls != uint64(*callCount) || r.Unjudged > 0 {
			b.Fatalf("got %+v, want %d legal calls", r, *callCount)
		}
	}
	b.ReportMetric(float64(*callCount*b.N)/b.Elapsed().Seconds(), "calls/s")
	b.ReportMetric(float64(peak)*1024/1e6, "peak-MB")
}

// peakKiB returns the most memory that a process has had resident, or 0 once it has ended. The Maxrss of a child would
// not do, since Linux starts it at its parent's.
func peakKiB(pid int) (peak int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	_, _ = fmt.Sscan(rest, &peak)
	return peak
}
