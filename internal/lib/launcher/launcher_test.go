package launcher_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

const limit, pause = time.Minute, time.Millisecond

// idle ends a script that runs until it is stopped.
const idle = "; exec sleep 600"

func sh(tb testing.TB, script string) *launcher.Process {
	return launcher.Run(tb, exec.Command("sh", "-c", script), 2)
}

func awaitLine(t *testing.T, p *launcher.Process, want string) {
	t.Helper()
	if got, err := p.AwaitLine(0, limit, func(line string) bool { return line == want }); got != want || err != nil {
		t.Fatalf("got %q, %v; want %q", got, err, want)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestLog(t *testing.T) {
	for script, want := range map[string]string{
		`printf 'o'; printf 'ne\n\ntwo\n' >&2`: "one\n\ntwo",
		`printf 'one\nno end'`:                 "one\nno end",
	} {
		p := sh(t, script)
		if err := p.Err(); err != nil || p.Log.Text() != want || p.Log.Count("^one$") != 1 {
			t.Errorf("%s: got %q, %v; want %q", script, p.Log.Text(), err, want)
		}
	}
}

func TestOutputThatGoesElsewhereIsNotLogged(t *testing.T) {
	var out, errs strings.Builder
	cmd := exec.Command("sh", "-c", "echo out; echo err >&2")
	cmd.Stdout, cmd.Stderr = &out, &errs
	p := launcher.Run(t, cmd, launcher.WholeLog)
	if p.ExitCode() != 0 || out.String()+errs.String() != "out\nerr\n" || p.Log.Text() != "" {
		t.Errorf("got %q, %q and the log %q", &out, &errs, p.Log.Text())
	}
}

func TestWaitsGiveUpWhenTheProcessEnds(t *testing.T) {
	p := sh(t, "echo first; echo last; exit 3")
	wantError(t, p.Ready(t.Context(), limit, pause, func() bool { return false }), "exit status 3\nfirst\nlast")
	awaitLine(t, p, "last")
	_, err := p.AwaitLine(1, limit, func(line string) bool { return line == "first" })
	wantError(t, err, "the process ended (exit status 3)")
	if p.ExitCode() != 3 {
		t.Errorf("got exit code %d", p.ExitCode())
	}
}

func TestWaitsEndAtTheirLimit(t *testing.T) {
	p := sh(t, "trap '' TERM; echo up"+idle)
	awaitLine(t, p, "up")
	_, err := p.AwaitLine(0, pause, func(string) bool { return false })
	wantError(t, err, "no such line within 1ms")
	wantError(t, p.Ready(t.Context(), pause, pause, func() bool { return false }), "is not ready")
	wantError(t, p.Stop(syscall.SIGTERM, pause), "was killed")
	wantError(t, p.Err(), "signal: killed")
}

func TestReadyAndStop(t *testing.T) {
	p := sh(t, "echo up"+idle)
	if err := p.Ready(t.Context(), limit, pause, func() bool { return p.Log.Count("up") == 1 }); err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(syscall.SIGTERM, limit); err != nil {
		t.Fatal(err)
	}
	wantError(t, p.Err(), "signal: terminated")
}

func TestKillGroupEndsChildren(t *testing.T) {
	cmd := exec.Command("sh", "-c", "(sleep 60; echo survived) & echo up; wait")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p := launcher.Run(t, cmd, launcher.WholeLog)
	awaitLine(t, p, "up")
	p.KillGroup()
	if p.Log.Count("survived") > 0 {
		t.Error("a child survived")
	}
}

// fakeTest is a test that has failed or not, and notes what it is told.
type fakeTest struct {
	testing.TB
	failed bool
	said   string
}

func (f *fakeTest) Failed() bool                    { return f.failed }
func (f *fakeTest) Logf(format string, args ...any) { f.said += fmt.Sprintf(format, args...) }

func TestRunCleansUp(t *testing.T) {
	for failed, want := range map[bool]string{false: "", true: "2\n3"} {
		var p *launcher.Process
		f := &fakeTest{failed: failed}
		t.Run(fmt.Sprint("failed=", failed), func(t *testing.T) {
			f.TB = t
			p = sh(f, "seq 3"+idle)
			awaitLine(t, p, "3")
		})
		if _, shown, _ := strings.Cut(f.said, "\n"); !p.Ended() || shown != want {
			t.Errorf("ended: %v; it showed %q, want %q", p.Ended(), shown, want)
		}
	}
}

func TestErrorsSayWhy(t *testing.T) {
	_, err := launcher.Start(exec.Command("/no/such/program"))
	wantError(t, err, "/no/such/program")
	out, err := launcher.Output(exec.Command("sh", "-c", "echo out; seq 2 >&2; exit 3"))
	wantError(t, err, "exit status 3: 1\n2")
	if out != "out\n" {
		t.Errorf("got %q on stdout", out)
	}
	_, err = launcher.Build(t.Context(), t.TempDir(), "-no-such-flag")
	wantError(t, err, "not defined: -no-such-flag")
	t.Chdir(t.TempDir())
	_, err = launcher.Build(t.Context(), t.TempDir())
	wantError(t, err, "go list")
}

func TestPortsAreReservedUntilTheContextEnds(t *testing.T) {
	ctx, release := context.WithCancel(t.Context())
	defer release()
	addrs, err := launcher.FreeAddrs(ctx, 2)
	if err != nil || len(addrs) != 2 {
		t.Fatal(addrs, err)
	}
	port := int(netip.MustParseAddrPort(addrs[1]).Port())
	if _, ok := launcher.Reserve(t.Context(), port, 1); ok {
		t.Error("a port was given out twice")
	}
	server, err := net.Listen("tcp", addrs[1])
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	release()
	poll.Until(t, limit, pause, "the port is released", func() bool {
		udp, err := net.ListenPacket("udp", addrs[1])
		return err == nil && udp.Close() == nil
	})
	if _, ok := launcher.Reserve(t.Context(), port, 1); ok {
		t.Error("a port was given out while a server listens on it")
	}
}
