package node_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// An agentFunc is a runner without traits.
type agentFunc func(context.Context, runner.Request, runner.Calls) error

func (agentFunc) Traits() runner.Traits { return runner.Traits{} }

func (f agentFunc) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	return runner.Reply{JSON: []byte(`"ok"`)}, f(ctx, req, calls)
}

// hostTeam starts a node with the seats s0, s1 and so on, which all have that agent.
func hostTeam(b *testing.B, seats int, agent agentFunc) *hosted {
	b.Helper()
	var doc strings.Builder
	doc.WriteString("company: {name: Acme}\nroles:\n")
	for i := range seats {
		fmt.Fprintf(&doc, "  - {handle: s%d, runner: {exec: [sh]}}\n", i)
	}

	h := hostNodeWith(b, hostedConfig(b, "a", natstest.R1(b).Server(0).NodeURL()), []byte(doc.String()), func(n *node.Node) {
		n.Runner = func(company.Role) runner.Runner { return agent }
	})
	awaitShares(b, time.Minute, []*hosted{h}, seats)

	return h
}

// BenchmarkAskAll reports the median time from the call until the agent goes on, without the time of the slowest colleague. All
// colleagues but that one answer at once.
func BenchmarkAskAll(b *testing.B) {
	for _, c := range []struct {
		seats   int
		slowest time.Duration
	}{{1, 0}, {32, 0}, {32, time.Second}} {
		b.Run(fmt.Sprintf("seats=%d/slowest=%s", c.seats, c.slowest), func(b *testing.B) {
			var questions []string
			for i := range c.seats {
				questions = append(questions, fmt.Sprintf("s%d well?", i+1))
			}

			moments := make(chan time.Time, 2)
			h := hostTeam(b, c.seats+1, func(ctx context.Context, req runner.Request, calls runner.Calls) (err error) {
				switch {
				case req.Seat == "s1":
					_, err = runner.Echo{Delay: c.slowest}.Run(ctx, req, calls)
				case req.Seat != "s0":
				case req.Resume != nil:
					moments <- time.Now()
				default:
					moments <- time.Now()
					_, err = calls.Call(ctx, "", tool.NameAskAll, []byte(questionArgs(questions...)))
				}

				return err
			})

			var added []time.Duration
			for n := 0; b.Loop(); n++ {
				if err := post(b.Context(), h.Shell(), "s0", fmt.Sprint("order-", n)); err != nil {
					b.Fatal(err)
				}
				asked := <-moments
				added = append(added, (<-moments).Sub(asked)-c.slowest)
			}
			b.ReportMetric(float64(percentile(added, 50).Microseconds())/1000, "added-p50-ms")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// cpuShare returns the percent of a core that the process uses during some time.
func cpuShare(b *testing.B, during time.Duration) float64 {
	b.Helper()
	used := func() time.Duration {
		var u syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
			b.Fatal(err)
		}

		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}

	before := used()
	<-time.After(during)

	return 100 * float64(used()-before) / float64(during)
}

// BenchmarkWaitingTimers reports what a node and its broker use while idle, without timers and with 10,000. Then 400 further timers
// fire, 20 in a second, and it reports how long after its time an agent goes on. Run it with -benchtime 1x.
func BenchmarkWaitingTimers(b *testing.B) {
	const (
		seats   = 21
		waiting = 10_000
		firing  = 400
		idleFor = 20 * time.Second
	)
	var begun, ended sync.WaitGroup
	due := make([]time.Time, waiting+firing)
	late := make([]time.Duration, firing)
	h := hostTeam(b, seats, func(ctx context.Context, req runner.Request, calls runner.Calls) error {
		if req.Resume != nil {
			n, err := strconv.Atoi(req.Resume.Events[0].ID)
			if err != nil {
				return err
			}
			late[n-waiting] = time.Since(due[n])
			ended.Done()

			return nil
		}

		defer begun.Done()
		n, err := strconv.Atoi(req.Events[0].ID)
		if err == nil {
			_, err = calls.Call(ctx, "", tool.NameWait, fmt.Appendf(nil, `{"until":%q}`, due[n].Format(time.RFC3339Nano)))
		}

		return err
	})
	start := func(from, to int, after time.Duration) {
		first := time.Now().Add(after)
		begun.Add(to - from)
		for n := from; n < to; n++ {
			due[n] = first.Add(time.Duration(n-from) * 50 * time.Millisecond)
			if err := post(b.Context(), h.Shell(), fmt.Sprint("s", n%seats), strconv.Itoa(n)); err != nil {
				b.Fatal(err)
			}
		}
		begun.Wait()
	}

	for b.Loop() {
		b.ReportMetric(cpuShare(b, idleFor), "%cpu-without")
		start(0, waiting, 24*time.Hour)
		cpuShare(b, idleFor) // lets the last turns settle
		b.ReportMetric(cpuShare(b, idleFor), "%cpu-with")

		ended.Add(firing)
		start(waiting, waiting+firing, 10*time.Second)
		ended.Wait()
	}
	b.ReportMetric(float64(percentile(late, 50).Milliseconds()), "late-p50-ms")
	b.ReportMetric(float64(slices.Max(late).Milliseconds()), "late-max-ms")
	b.ReportMetric(0, "ns/op")
}
