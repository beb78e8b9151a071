package backup_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// site runs the program in a directory.
type site struct {
	*testing.B
	dir, program, addr string
	env                []string
}

func newSite(b *testing.B) site {
	s := site{b, b.TempDir(), must(launcher.Build(b.Context(), b.TempDir())), natstest.FreePorts(b, 1)[0], nil}
	os.WriteFile(filepath.Join(s.dir, "company.yaml"), fleettest.Echoes(8, ""), 0o600)
	return s
}

func (s site) command(line string) *exec.Cmd { return s.commandContext(s.Context(), line) }

func (s site) commandContext(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, s.program, append(strings.Fields(line), "--addr", s.addr)...)
	cmd.Dir, cmd.Env = s.dir, slices.Concat(os.Environ(), s.env, []string{"GOGC=100"})
	return cmd
}

func peakMB(cmd *exec.Cmd) float64 {
	return float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) / 1024
}

func (s site) do(line string) (peak float64) {
	cmd := s.command(line)
	if out, err := cmd.CombinedOutput(); err != nil {
		s.Fatalf("%s: %v\n%s", line, err, out)
	}
	return peakMB(cmd)
}

// node starts a node, and returns what stops it.
func (s site) node() (stop func() (peak float64)) {
	p := launcher.Run(s, s.command("run --data-dir node --company company.yaml --api-listen "+s.addr), 60)
	fleettest.Eventually(s, time.Minute, "the node is ready", func() bool { return s.command("send s000 --wait").Run() == nil })
	return func() float64 {
		if err := p.Stop(syscall.SIGTERM, 10*time.Minute); err != nil {
			s.Fatal(err)
		}
		return peakMB(p.Cmd)
	}
}

// writeLarge adds that many megabytes of waiting mail, 4 kB each, to a backup. It also makes every message 100 days
// older: the broker caches old messages differently, and some streams expire altogether.
func writeLarge(small []byte, path string, megabytes uint64) {
	in := must(audit.NewReader(bytes.NewReader(gunzip(small))))
	header := in.Header()
	mail := &header.Streams[slices.IndexFunc(header.Streams, func(s audit.StreamHeader) bool { return s.Stream == events.StreamMail })]
	marker := mail.Last
	mail.Last, mail.Count = mail.Last+250*megabytes, mail.Count+250*megabytes
	file := must(os.Create(path))
	defer file.Close()
	packed := must(gzip.NewWriterLevel(file, gzip.NoCompression))
	defer packed.Close()
	out, noise, random := must(audit.NewWriter(packed, header)), make([]byte, 2000), rand.NewChaCha8([32]byte{})
	for e, err := in.Next(); err == nil; e, err = in.Next() {
		m := e.Message
		m.At = m.At.AddDate(0, 0, -100)
		for out.Add(m); m.Stream == events.StreamMail && m.Seq >= marker && m.Seq < mail.Last; out.Add(m) {
			random.Read(noise)
			m.Seq, m.Subject, m.Data = m.Seq+1, header.Prefix+".agent.absent.inbox", fmt.Appendf(nil, `"%x"`, noise)
			m.Header = events.Header{events.HeaderID: {fmt.Sprint(m.Seq)}, events.HeaderType: {events.TaskAssigned}}
		}
	}
	must(out.Close())
}

// prepare writes the file "backup", and returns the memory of an idle node.
func (s site) prepare(megabytes uint64) (idle float64) {
	idle = s.node()()
	s.do("backup create --data-dir node --file small")
	writeLarge(must(os.ReadFile(filepath.Join(s.dir, "small"))), filepath.Join(s.dir, "backup"), megabytes)
	return idle
}

func eachSize(b *testing.B, fn func(site)) {
	for _, megabytes := range []uint64{100, 1000} {
		b.Run(fmt.Sprint(megabytes, "MB"), func(b *testing.B) {
			s := newSite(b)
			idle := s.prepare(megabytes)
			for b.Loop() {
				fn(s)
			}
			b.ReportMetric(idle, "idle-MB")
		})
	}
}

// BenchmarkMemory reports the peak resident memory of a restore with its embedded broker, of the restored node while
// it takes a backup, and of the command that receives and verifies it.
func BenchmarkMemory(b *testing.B) {
	eachSize(b, func(s site) {
		os.RemoveAll(filepath.Join(s.dir, "node"))
		s.ReportMetric(s.do("backup restore --reason bench --file backup --data-dir node"), "restore-MB")
		stop := s.node()
		s.ReportMetric(s.do("backup create --file again"), "create-MB")
		s.ReportMetric(stop(), "node-MB")
	})
}

// BenchmarkMailDelay takes backups while eight senders keep eight seats busy, and reports the longest time from
// sending a mail to its completion.
func BenchmarkMailDelay(b *testing.B) {
	s := newSite(b)
	s.node()
	token := bytes.TrimSpace(must(os.ReadFile(filepath.Join(s.dir, "node", "token"))))
	slowest := make([]time.Duration, 8)
	ctx, stop := context.WithCancel(b.Context())
	var senders sync.WaitGroup
	defer senders.Wait()
	defer stop()
	for i := range slowest {
		s.do("send --wait " + fleettest.SeatName(i))
		senders.Go(func() {
			client := &http.Client{Transport: &http.Transport{}}
			defer client.CloseIdleConnections()
			for ctx.Err() == nil {
				req := must(http.NewRequest(http.MethodPost, "http://"+s.addr+"/seats/"+fleettest.SeatName(i)+"/mail?wait=1m", strings.NewReader("{}")))
				req.Header = http.Header{"Authorization": {"Bearer " + string(token)}, "Content-Type": {"application/json"}}
				began, resp := time.Now(), must(client.Do(req))
				io.Copy(io.Discard, resp.Body)
				if resp.Body.Close(); resp.StatusCode != http.StatusOK {
					b.Error(resp.Status)
					return
				}
				slowest[i] = max(slowest[i], time.Since(began))
			}
		})
	}
	for b.Loop() {
		s.do("backup create --file backup")
	}
	stop()
	senders.Wait()
	b.ReportMetric(float64(slices.Max(slowest).Milliseconds()), "slowest-mail-ms")
}
