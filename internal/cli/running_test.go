package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/process/fleettest"
)

// asTenure makes the test binary behave as the program, under the race detector. That
// takes three times the processor time, so only fleets with a broker of their own use
// it. Other nodes run the released program.
const asTenure = "TENURE_TEST_AS_PROGRAM"

// running is a node that runs as a process of its own.
type running struct {
	t    *testing.T
	cmd  *exec.Cmd
	url  string
	logs *fleettest.Log
	done chan struct{} // closed when it has ended
}

var apiLine = regexp.MustCompile(`msg=node_started .*api=(\S+)`)

// startNode runs the released program with args and waits until it serves.
func startNode(t *testing.T, args ...string) *running {
	t.Helper()
	return startProgram(t, releasedBuild(t), args...)
}

// startProgram is startNode of another build.
func startProgram(t *testing.T, program string, args ...string) *running {
	t.Helper()
	p := launchProgram(t, program, "", nil, args...)
	m := p.await(startLimit, apiLine.String())
	p.url = apiLine.FindStringSubmatch(m)[1]
	return p
}

// launch runs the program with args and does not wait.
func launch(t *testing.T, args ...string) *running {
	t.Helper()
	return launchIn(t, "", nil, args...)
}

// launchIn is launch in a directory, with variables of its own.
func launchIn(t *testing.T, dir string, env []string, args ...string) *running {
	t.Helper()
	return launchProgram(t, releasedBuild(t), dir, env, args...)
}

// launchProgram is launchIn of another build.
func launchProgram(t *testing.T, program, dir string, env []string, args ...string) *running {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Env = append(append(os.Environ(), asTenure+"=1", "GORACE=atexit_sleep_ms=0", "TMPDIR="+t.TempDir()), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &running{t: t, cmd: cmd, logs: fleettest.NewLog(), done: make(chan struct{})}
	go func() {
		defer close(p.done)
		s := bufio.NewScanner(stderr)
		s.Buffer(nil, 1<<20)
		for s.Scan() {
			p.logs.Add(s.Text())
		}
		_ = cmd.Wait()
	}()
	t.Cleanup(func() {
		p.signal(syscall.SIGCONT)
		p.signal(syscall.SIGKILL)
		<-p.done
		if t.Failed() {
			all, _ := p.logs.From(0)
			t.Logf("log of %v:\n%s", args, strings.Join(all, "\n"))
		}
	})
	return p
}

func (p *running) signal(s syscall.Signal) { _ = p.cmd.Process.Signal(s) }

// signalAgain asks it once more to stop. Two signals at once would count as one.
func (p *running) signalAgain() {
	<-time.After(200 * time.Millisecond)
	p.signal(syscall.SIGTERM)
}

// kill ends the process without warning and waits until it is gone.
func (p *running) kill() {
	p.signal(syscall.SIGKILL)
	<-p.done
}

// stop asks it to stop and waits until it has.
func (p *running) stop() int {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	select {
	case <-p.done:
	case <-time.After(fleettest.Patiently(time.Minute)):
		p.t.Fatal("the node did not stop when it was told to")
	}
	return p.cmd.ProcessState.ExitCode()
}

// await waits until a line matches and returns it.
func (p *running) await(limit time.Duration, pattern string) string {
	p.t.Helper()
	return p.awaitFrom(0, limit, pattern)
}

// mark returns where the log stands, for awaitFrom.
func (p *running) mark() int {
	all, _ := p.logs.From(0)
	return len(all)
}

func (p *running) awaitFrom(mark int, limit time.Duration, pattern string) string {
	p.t.Helper()
	re, over := regexp.MustCompile(pattern), time.After(fleettest.Patiently(limit))
	for {
		fresh, news := p.logs.From(mark)
		for _, line := range fresh {
			if re.MatchString(line) {
				return line
			}
		}
		mark += len(fresh)
		select {
		case <-news:
		case <-p.done:
			if fresh, _ := p.logs.From(mark); len(fresh) == 0 {
				p.t.Fatalf("the node ended (%v) before it logged %q", p.cmd.ProcessState, pattern)
			}
		case <-over:
			p.t.Fatalf("no line %q within %v", pattern, fleettest.Patiently(limit))
		}
	}
}

// tenure runs a client command of the program against the node, in this process.
func (p *running) tenure(args ...string) (stdout, stderr string, code int) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Minute)
	defer cancel()
	var out, errs bytes.Buffer
	code = run(ctx, append([]string{"--addr", p.url, "--timeout", "2m"}, args...), strings.NewReader(""), &out, &errs)
	return out.String(), errs.String(), code
}

// must is tenure with exit code 0, its output decoded into v unless that is nil.
func (p *running) must(v any, args ...string) string {
	p.t.Helper()
	out, errs, code := p.tenure(args...)
	if code != 0 {
		p.t.Fatalf("tenure %s: exit %d\n%s%s", strings.Join(args, " "), code, out, errs)
	}
	if v != nil {
		if err := json.Unmarshal([]byte(out), v); err != nil {
			p.t.Fatalf("tenure %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
	return out
}

// ready says whether the node answers that it is, which it must do: a node that does
// not answer is no node that is not ready.
func (p *running) ready() bool {
	p.t.Helper()
	status, _, err := fleettest.Client(p.t, p.url).Get(p.t.Context(), "/ready")
	if err != nil {
		p.t.Fatal(err)
	}
	return status == http.StatusOK
}

// awaitReady waits until the node says that it is ready.
func (p *running) awaitReady() {
	p.t.Helper()
	again := time.NewTicker(100 * time.Millisecond)
	defer again.Stop()
	for !p.ready() {
		select {
		case <-again.C:
		case <-p.done:
			p.t.Fatalf("the node ended: %v", p.cmd.ProcessState)
		}
	}
}

// awaitHeld waits until the node's log shows n attached seats since mark.
func (p *running) awaitHeld(mark, n int, limit time.Duration) {
	p.t.Helper()
	seats, over := map[string]bool{}, time.After(fleettest.Patiently(limit))
	re := regexp.MustCompile(`msg=seat_attached .*seat=(\S+)`)
	for {
		fresh, news := p.logs.From(mark)
		for _, line := range fresh {
			if m := re.FindStringSubmatch(line); m != nil {
				seats[m[1]] = true
			}
		}
		if len(seats) >= n {
			return
		}
		mark += len(fresh)
		select {
		case <-news:
		case <-over:
			p.t.Fatalf("%d of %d seats attached within %v: %v", len(seats), n, fleettest.Patiently(limit), seats)
		}
	}
}

// programCode is what TestMain runs when the binary is to be the program.
func programCode() (code int, is bool) {
	if os.Getenv(asTenure) == "" {
		return 0, false
	}
	return mainCode(), true
}

func slogDiscard() *slog.Logger { return slog.New(slog.DiscardHandler) }
