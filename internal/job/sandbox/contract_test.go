package sandbox_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestMain(m *testing.M) {
	subprocess.KeepIfAsked()
	os.Setenv("GORACE", "atexit_sleep_ms=0") // for the keepers
	goleak.VerifyTestMain(m)
}

const token = "s3cr3t-t0ken-value"

func secrets(_ context.Context, name string) (string, error) {
	if name != "token" {
		return "", fmt.Errorf("no secret %q", name)
	}
	return token, nil
}

// shell returns the first launch of a sandbox that runs a script.
func shell(script string) sandbox.Ref {
	return sandbox.Ref{Seat: "dev", Job: "job-1", ID: sandbox.NewID(), Launch: 1, Spec: events.SandboxSpec{
		Command: []string{"sh", "-c", script}, LostAfter: events.MillisOf(time.Minute),
		Env: map[string]string{"TOKEN": "${secret:t}"}, Secrets: map[string]string{"t": "token"},
	}}
}

func eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	poll.Until(t, time.Minute, 20*time.Millisecond, what, ok)
}

func start(t testing.TB, p sandbox.Provider, ref sandbox.Ref, in sandbox.Input) {
	t.Helper()
	t.Cleanup(func() { stop(t, p, ref) })
	if err := p.Start(t.Context(), ref, in); err != nil {
		t.Fatal(err)
	}
}

func stop(t testing.TB, p sandbox.Provider, ref sandbox.Ref) {
	t.Helper()
	if err := p.Stop(context.WithoutCancel(t.Context()), ref); err != nil {
		t.Error(err)
	}
}

// pollUntil polls with a short TTL, which must not shorten the sandbox's deadline.
func pollUntil(t testing.TB, p sandbox.Provider, ref sandbox.Ref, ok func(sandbox.Status) bool) (s sandbox.Status) {
	t.Helper()
	eventually(t, "the sandbox", func() bool {
		var err error
		if s, err = p.Poll(t.Context(), ref, time.Millisecond); err != nil {
			t.Fatal(err)
		}
		return ok(s)
	})
	return s
}

func ended(s sandbox.Status) bool  { return s.State != sandbox.Running }
func logged(s sandbox.Status) bool { return s.Stderr != "" || ended(s) }

// alive reports whether a process runs. A zombie has no command line.
func alive(pid string) bool {
	line, _ := os.ReadFile("/proc/" + strings.TrimSpace(pid) + "/cmdline")
	return len(line) > 0
}

// testProvider checks what every provider must do, for sandboxes on this machine.
func testProvider(t *testing.T, p sandbox.Provider, shell func(string) sandbox.Ref) {
	t.Run("usage while running", func(t *testing.T) {
		ref := shell(`echo '{"usd":2}' >"$JOB_USAGE_FILE"; echo spent >&2; sleep 600`)
		start(t, p, ref, sandbox.Input{})
		if s := pollUntil(t, p, ref, logged); s.State != sandbox.Running || !strings.Contains(string(s.Usage), "usd") {
			t.Errorf("got %+v", s)
		}
	})
	t.Run("question and answer", func(t *testing.T) {
		ref := shell(`ls -A; echo run >>runs; cat runs -; echo "$JOB_ID $JOB_SEAT $JOB_LAUNCH ${JOB_ANSWER-unset} $TOKEN"; echo "log $TOKEN" >&2
			[ $JOB_LAUNCH = 2 ] && exit 3; echo "Which one?" >"$JOB_QUESTION_FILE"; echo '{"usd": 2}' >"$JOB_USAGE_FILE"`)
		start(t, p, ref, sandbox.Input{Stdin: "brief\n"})
		start(t, p, ref, sandbox.Input{Stdin: "a repeated start\n"})
		s := pollUntil(t, p, ref, ended)
		if s.Stdout != "run\nbrief\njob-1 dev 1 unset [secret]\n" || s.Stderr != "log [secret]\n" || s.Question != "Which one?" ||
			strings.ReplaceAll(string(s.Usage), " ", "") != `{"usd":2}` {
			t.Fatalf("launch 1: %+v", s)
		}
		ref.Launch = 2
		if s := pollUntil(t, p, ref, ended); s.State != sandbox.Missing {
			t.Errorf("launch 2 before its start: %+v", s)
		}
		start(t, p, ref, sandbox.Input{Answer: `it's "$HOME" é`})
		s = pollUntil(t, p, ref, ended)
		if s.Stdout != "runs\nrun\nrun\njob-1 dev 2 it's \"$HOME\" é [secret]\n" || s.ExitCode != 3 || s.Question != "" || s.Usage != nil {
			t.Errorf("launch 2: %+v", s)
		}
	})
	t.Run("flood", func(t *testing.T) {
		size := "50000000"
		if os.Getenv("TENURE_CASES") == "full" {
			size = "1000000000"
		}
		ref := shell(`head -c ` + size + ` /dev/zero; head -c 1000000 /dev/zero >&2; printf '\377end'`)
		start(t, p, ref, sandbox.Input{Stdin: strings.Repeat("never read ", 20_000)})
		s := pollUntil(t, p, ref, ended)
		if len(s.Stdout) != sandbox.MaxResult || len(s.Stderr) != sandbox.MaxLog || !strings.HasSuffix(s.Stdout, "\uFFFDend") {
			t.Errorf("got %d bytes of result and %d of log", len(s.Stdout), len(s.Stderr))
		}
	})
	t.Run("exit ends what was forked", func(t *testing.T) {
		ref := shell(`sleep 600 & echo $!`)
		start(t, p, ref, sandbox.Input{})
		pid := pollUntil(t, p, ref, ended).Stdout
		eventually(t, "the end of process "+pid, func() bool { return !alive(pid) })
	})
	t.Run("stop", func(t *testing.T) {
		ref := shell(`trap '' TERM; sleep 600 & echo $! >&2; wait`)
		start(t, p, ref, sandbox.Input{})
		pid := pollUntil(t, p, ref, logged).Stderr
		eventually(t, "process "+pid, func() bool { return alive(pid) })
		stop(t, p, ref)
		if s := pollUntil(t, p, ref, ended); s.State != sandbox.Missing || alive(pid) {
			t.Errorf("got %+v, alive %v", s, alive(pid))
		}
	})
	t.Run("unpolled sandbox ends itself", func(t *testing.T) {
		file := t.TempDir() + "/pid"
		ref := shell(`echo $$ >` + file + `; sleep 600; true`)
		ref.Spec.LostAfter = 2000
		start(t, p, ref, sandbox.Input{})
		eventually(t, "the deadline", func() bool { pid, _ := os.ReadFile(file); return len(pid) > 0 && !alive(string(pid)) })
		if s := pollUntil(t, p, ref, ended); s.State != sandbox.Missing {
			t.Errorf("got %+v, want missing", s)
		}
	})
	t.Run("no such command", func(t *testing.T) {
		ref := shell("")
		ref.Spec.Command = []string{"no-such-program"}
		var failed *sandbox.StartError
		if err := p.Start(t.Context(), ref, sandbox.Input{}); !errors.As(err, &failed) || !strings.Contains(failed.Why, "no-such-program") {
			t.Errorf("got %v, want a StartError that names the program", err)
		}
		stop(t, p, ref)
	})
}
