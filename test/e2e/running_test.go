package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// asTenure makes the test binary behave as the program, under the race detector. That
// takes three times the processor time, so only fleets with a broker of their own use
// it. Other nodes run the released program.
const asTenure = "TENURE_TEST_AS_PROGRAM"

// unisolated is the variable with which a node's programs can report through a test's files, their process ids and the
// node's variables. Roles with `confine` or `network` stay isolated.
const unisolated = "TENURE_CONFINE__EXCEPT=*"

// running is a node that runs as a process of its own.
type running struct {
	*launcher.Process
	t   *testing.T
	url string
}

var apiLine = regexp.MustCompile(`msg=node_started .*api=(\S+)`)

// startIsolating runs the released program with args, and waits until it serves. It isolates programs as users' nodes
// do, so the tests of examples and of the demo use it.
func startIsolating(t *testing.T, args ...string) *running {
	t.Helper()
	p := launch(t, args...)
	p.awaitAPI(startLimit)

	return p
}

// startNode is startIsolating for a node whose programs are unisolated.
func startNode(t *testing.T, args ...string) *running {
	t.Helper()
	return startProgram(t, releasedBuild(t), args...)
}

// startProgram is startNode of another build.
func startProgram(t *testing.T, program string, args ...string) *running {
	t.Helper()
	p := launchProgram(t, program, "", []string{unisolated}, args...)
	p.awaitAPI(startLimit)
	return p
}

// launch runs the program with args and does not wait. Like launchIn and launchProgram, it makes no exception from isolation.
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
	cmd.Env = append(append(os.Environ(), asTenure+"=1", "GORACE="+os.Getenv("GORACE")+" atexit_sleep_ms=0", "TMPDIR="+t.TempDir()), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Stdout = io.Discard
	return &running{Process: launcher.Run(t, cmd, launcher.WholeLog), t: t}
}

// signalAgain asks it once more to stop. Two signals at once would count as one.
func (p *running) signalAgain() {
	<-time.After(200 * time.Millisecond)
	p.Signal(syscall.SIGTERM)
}

// stop asks it to stop, and returns its exit code.
func (p *running) stop() int {
	p.t.Helper()
	if err := p.Stop(syscall.SIGTERM, fleettest.Patiently(time.Minute)); err != nil {
		p.t.Fatal(err)
	}
	return p.ExitCode()
}

// dataDir is the value of its flag --data-dir.
func (p *running) dataDir() string { return p.Cmd.Args[slices.Index(p.Cmd.Args, "--data-dir")+1] }

// awaitAPI waits until the node has started, and notes where it serves.
func (p *running) awaitAPI(limit time.Duration) {
	p.t.Helper()
	p.url = apiLine.FindStringSubmatch(p.await(limit, apiLine.String()))[1]
}

// await waits until a line matches and returns it.
func (p *running) await(limit time.Duration, pattern string) string {
	p.t.Helper()
	return p.awaitFrom(0, limit, pattern)
}

// mark returns where the log stands, for awaitFrom.
func (p *running) mark() int {
	all, _ := p.Log.From(0)
	return len(all)
}

func (p *running) awaitFrom(mark int, limit time.Duration, pattern string) string {
	p.t.Helper()
	line, err := p.AwaitLine(mark, fleettest.Patiently(limit), regexp.MustCompile(pattern).MatchString)
	if err != nil {
		p.t.Fatalf("waiting for %q in the log: %v", pattern, err)
	}
	return line
}

// tenure runs a client command of the program against the node, in this process.
func (p *running) tenure(args ...string) (stdout, stderr string, code int) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Minute)
	defer cancel()
	var out, errs bytes.Buffer
	code = cli.Run(ctx, append([]string{"--addr", p.url, "--timeout", "2m"}, args...), strings.NewReader(""), &out, &errs)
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
	poll.Until(p.t, 10*time.Minute, 100*time.Millisecond, "the node is ready", p.ready) // which fails if the node has ended
}

// awaitStderr waits until a seat's program has written the pattern, which the node log does not have.
func (p *running) awaitStderr(seat, pattern string) {
	p.t.Helper()
	p.awaitOutput(p.t, 0, pattern, "seat", "logs", seat)
}

// awaitError waits until the last error of a seat matches the pattern, which the node log does not have.
func (p *running) awaitError(seat, pattern string) {
	p.t.Helper()
	p.awaitOutput(p.t, 0, pattern, "seat", "show", seat, "-o", "json")
}

// awaitHeld waits until the node's log shows n attached seats since mark.
func (p *running) awaitHeld(mark, n int, limit time.Duration) {
	p.t.Helper()
	seats, re := map[string]bool{}, regexp.MustCompile(`msg=seat_attached .*seat=(\S+)`)
	_, err := p.AwaitLine(mark, fleettest.Patiently(limit), func(line string) bool {
		if m := re.FindStringSubmatch(line); m != nil {
			seats[m[1]] = true
		}
		return len(seats) >= n
	})
	if err != nil {
		p.t.Fatalf("%d of %d seats attached, %v: %v", len(seats), n, seats, err)
	}
}

func slogDiscard() *slog.Logger { return slog.New(slog.DiscardHandler) }
