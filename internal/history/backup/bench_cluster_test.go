package backup_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// cluster runs init for the servers n0, n1 and n2, and returns their directories.
func (s site) cluster() (servers []site) {
	dir, ports := s.TempDir(), natstest.FreePorts(s, 9)
	s.do(fmt.Sprintf("init %s --company company.yaml --server n0=%s,n1=%s,n2=%s", dir, ports[0], ports[3], ports[6]))
	s.env = []string{"TENURE_TOKEN_FILE=../admin.token", "SSL_CERT_FILE=ca.pem"}
	for i := range 3 {
		s.dir, s.addr = filepath.Join(dir, fmt.Sprint("n", i)), "https://"+ports[3*i]
		servers = append(servers, s)
	}
	return servers
}

// server is a running node of a cluster.
type server struct {
	site
	process *launcher.Process
}

func (s site) serve() server {
	return server{s, launcher.Run(s, s.command("run --config node.yaml --company company.yaml"), launcher.WholeLog)}
}

// up waits until the node has started, and returns when that was.
func (s server) up() time.Time {
	line, err := s.process.AwaitLine(0, fleettest.Patiently(time.Minute), func(line string) bool { return strings.Contains(line, "msg=node_started") })
	if err != nil {
		s.Fatal("waiting for node_started: ", err)
	}
	return fleettest.TimeOf(s, line)
}

// answer waits until the seat has completed a new mail.
func (s server) answer(seat string) {
	fleettest.Eventually(s, time.Minute, seat+" answers", func() bool { return s.command("send --wait=1m "+seat).Run() == nil })
}

// BenchmarkCrashRestart kills and restarts each of three servers in turn. It reports the longest time until the node
// was up, which includes the log's elections, and the longest from then until a seat of its own had answered mail.
func BenchmarkCrashRestart(b *testing.B) {
	s, company := newSite(b), "company: {name: Acme}\nroles:\n"
	for i := range 30 {
		company += fmt.Sprintf("  - {handle: %s, placement: {node: n%d}, runner: {echo: {}}}\n", fleettest.SeatName(i), i%3)
	}
	os.WriteFile(filepath.Join(s.dir, "company.yaml"), []byte(company), 0o600)
	var toUp, toAnswer time.Duration
	for b.Loop() {
		var nodes []server
		for _, dir := range s.cluster() {
			nodes = append(nodes, dir.serve())
		}
		for i, n := range nodes {
			seat := fleettest.SeatName(27 + i)
			n.up()
			n.answer(seat)
			n.process.Kill()
			began := time.Now()
			nodes[i] = n.serve()
			up := nodes[i].up()
			n.answer(seat)
			toUp, toAnswer = max(toUp, up.Sub(began)), max(toAnswer, time.Since(up))
		}
		for _, n := range nodes {
			n.process.Kill()
		}
	}
	b.ReportMetric(float64(toUp.Milliseconds()), "start-to-up-ms")
	b.ReportMetric(float64(toAnswer.Milliseconds()), "up-to-answer-ms")
}

// BenchmarkRestoreOntoThree reports the highest peak of resident memory among three servers.
func BenchmarkRestoreOntoThree(b *testing.B) {
	eachSize(b, func(s site) {
		ctx, cancel := context.WithCancel(s.Context())
		defer cancel()
		dirs, file, peaks := s.cluster(), filepath.Join(s.dir, "backup"), make([]float64, 3)
		var restoring sync.WaitGroup
		for i, flags := range []string{"--reason bench --file " + file, "--join", "--join"} {
			restoring.Go(func() {
				cmd := dirs[i].commandContext(ctx, "backup restore --config node.yaml "+flags)
				if out, err := cmd.CombinedOutput(); err != nil {
					s.Errorf("%s: %v\n%s", flags, err, out)
					cancel() // or the others wait for it
				}
				peaks[i] = peakMB(cmd)
			})
		}
		restoring.Wait()
		s.ReportMetric(slices.Max(peaks), "restore-MB")
	})
}
