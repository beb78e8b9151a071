package sandbox_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// node is the local provider as one run of a node has it.
type node struct {
	*sandbox.Local
	mail   chan events.Mail
	counts chan events.Usage
	exit   func()
}

// isolationIn isolates the sandboxes that ask for it. Those of the seat "dev" need not, since tests watch them through files and pids.
func isolationIn(dataDir string) func(string, events.SandboxSpec) isolation.Seat {
	cfg := nodeconfig.Config{DataDir: dataDir, Confine: nodeconfig.ConfineSection{Except: []string{"dev"}}}

	return isolation.Node{Config: cfg, Company: func() company.Company { return company.Company{} }}.Sandbox
}

func startNode(t testing.TB, dataDir string, inUse bool) node {
	return startErasingNode(t, dataDir, inUse, nil)
}

func startErasingNode(t testing.TB, dataDir string, inUse bool, erased func(context.Context, string) (uint64, error)) node {
	n := node{mail: make(chan events.Mail, 100), counts: make(chan events.Usage, 100)}
	n.Local = sandbox.NewLocal(sandbox.LocalConfig{
		Dir: filepath.Join(dataDir, strings.Repeat("longer than a socket's path ", 4)), DataDir: filepath.Dir(dataDir), Secrets: secrets,
		CacheDir: filepath.Join(dataDir, "caches"), Erased: erased,
		Isolation: isolationIn(dataDir),
		Send:      func(_ context.Context, m events.Mail) (uint64, error) { n.mail <- m; return 1, nil },
		InUse:     func(context.Context, sandbox.Ref) (bool, error) { return inUse, nil },
		Counted:   func(_ context.Context, _ sandbox.Ref, c budget.Count) error { n.counts <- c.Usage; return nil },
		Log:       slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { n.Run(ctx) })
	n.exit = func() { cancel(); wg.Wait() }
	t.Cleanup(n.exit)
	return n
}

func TestLocalProvider(t *testing.T) {
	t.Parallel()
	n := startNode(t, t.TempDir(), true)
	testProvider(t, n, shell)
	if left, _ := os.ReadDir(n.Dir); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestLocalExitIsReportedWithoutAPoll(t *testing.T) {
	n, ref := startNode(t, t.TempDir(), true), shell("echo done; kill -9 $$")
	start(t, n, ref, sandbox.Input{})
	var r sandbox.Report
	m := <-n.mail
	json.Unmarshal(m.Data, &r)
	if m.Handle != "dev" || m.Mailbox != events.Control || r.Event != sandbox.EventExited || r.Stdout != "done\n" || r.ExitCode != 137 {
		t.Errorf("got %s for %s", m.Data, m.Handle)
	}
}

func TestLocalSandboxSurvivesItsNodeUntilTheJobEnds(t *testing.T) {
	dir, ref := t.TempDir(), shell(`setsid sleep 600 & echo $! >&2; wait`)
	first := startNode(t, dir, true)
	start(t, first, ref, sandbox.Input{})
	pid := pollUntil(t, first, ref, logged).Stderr
	first.exit()

	second := startNode(t, dir, true)
	if s := pollUntil(t, second, ref, logged); s.State != sandbox.Running || s.Stderr != pid {
		t.Fatalf("after a restart: %+v, want process %s running", s, pid)
	}
	second.exit()

	third := startNode(t, dir, false)
	eventually(t, "the sweep", func() bool { left, _ := os.ReadDir(third.Dir); return len(left) == 0 })
	if alive(pid) {
		t.Errorf("process %s outlived its sandbox", pid)
	}
}

func TestKilledKeeperMeansMissing(t *testing.T) {
	n, ref := startNode(t, t.TempDir(), true), shell(`echo $$ $(cut -d' ' -f4 /proc/$PPID/stat) >&2; sleep 600`)
	start(t, n, ref, sandbox.Input{})
	pids := strings.Fields(pollUntil(t, n, ref, logged).Stderr)
	keeper, _ := strconv.Atoi(pids[1])
	if line, _ := os.ReadFile("/proc/" + pids[1] + "/cmdline"); !strings.Contains(string(line), ref.ID) {
		t.Fatalf("process %d is not the keeper: %q", keeper, line)
	}
	syscall.Kill(keeper, syscall.SIGKILL)
	if s := pollUntil(t, n, ref, ended); s.State != sandbox.Missing || !strings.Contains(s.Why, "killed") {
		t.Errorf("got %+v", s)
	}
	eventually(t, "the end of the command", func() bool { return !alive(pids[0]) })
}

func TestLocalSandboxIsRestricted(t *testing.T) {
	for name, unavailable := range map[string]error{"user": subprocess.CanSwitch(), "default": subprocess.CanConfine(nil)} {
		t.Run(name, func(t *testing.T) {
			if unavailable != nil {
				t.Skip(unavailable)
			}
			dir := isolationtest.Dir(t) + "/data"
			os.Mkdir(dir, 0o700)
			os.WriteFile(dir+"/private", []byte("private"), 0o600)
			ref := shell(`echo mine >file; cat file ` + dir + `/private; ln -sf ` + dir + `/private "$JOB_QUESTION_FILE"`)
			if name == "user" {
				ref.Spec.User = "54321"
			} else {
				ref.Seat = "other"
			}
			n := startNode(t, dir, true)
			start(t, n, ref, sandbox.Input{})
			if s := pollUntil(t, n, ref, ended); s.Stdout != "mine\n" || s.Question != "" || s.ExitCode != 0 {
				t.Errorf("got %+v", s)
			}
		})
	}
}

// TestCheckNamesWhatIsMissing covers the sandbox's part of H8.
func TestCheckNamesWhatIsMissing(t *testing.T) {
	for want, change := range map[string]func(*events.SandboxSpec){
		"no-provider": func(s *events.SandboxSpec) { s.Provider = []string{"no-provider"} },
		"no-command":  func(s *events.SandboxSpec) { s.Command = []string{"no-command"} },
		"no secret":   func(s *events.SandboxSpec) { s.Secrets["t"] = "other" },
	} {
		spec := shell("").Spec
		change(&spec)
		if err := sandbox.Check(t.Context(), spec, secrets, isolationIn("")("dev", spec)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
