package sandbox_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const modelKey = "key-of-the-node-4711"

// asking starts a script that can call ask, with room for three answers. The key is in the node's environment.
func asking(t *testing.T, script string) (node, sandbox.Ref) { return askingWithin(t, script, 0) }

func askingWithin(t *testing.T, script string, poll events.Millis) (node, sandbox.Ref) {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("X-Api-Key"); got != modelKey {
			t.Errorf("the model got the key %q", got)
		}
		io.WriteString(w, `{"usage":{"input_tokens":100,"output_tokens":10}}`)
	}))
	t.Cleanup(model.Close)
	t.Setenv("ANTHROPIC_BASE_URL", model.URL)
	t.Setenv("ANTHROPIC_API_KEY", modelKey)

	ref := shell(`ask() { curl -s -o /dev/null -w '%{http_code} ' -d {} "$@" $ANTHROPIC_BASE_URL/v1/messages; }; ` + script)
	ref.Spec.Confine = true
	ref.Spec.Network = &events.NetworkSpec{}
	ref.Spec.Model = &events.ModelProviderSpec{Name: "anthropic", API: "anthropic", Models: []string{"cheap"}}
	n := startNode(t, t.TempDir(), true)
	start(t, n, ref, sandbox.Input{PollWithin: poll, Room: budget.Headroom{Tokens: 330, MicroUSD: budget.MaxAmount}})

	return n, ref
}

func logHas(text string) func(sandbox.Status) bool {
	return func(s sandbox.Status) bool { return strings.Contains(s.Stderr, text) }
}

// answered waits for the count too, because the command gets an answer before that is settled.
func answered(s sandbox.Status) bool {
	return logHas("asked")(s) && strings.Contains(string(s.Usage), `"settled"`)
}

func TestModelIsReachedInEachFormOfRequest(t *testing.T) {
	n, ref := asking(t, `ask --noproxy ''; ask; ask --noproxy '' --proxytunnel; ask; echo '{}' >"$JOB_USAGE_FILE"
cat /proc/[0-9]*/environ /proc/[0-9]*/cmdline | grep -c 'node-471[1]'`)
	s := pollUntil(t, n, ref, ended)
	if s.Stdout != "200 200 200 402 0\n" || !s.Exhausted || !logHas("has used the room")(s) || !logHas("asked cheap in place of")(s) {
		t.Errorf("got %+v", s)
	}

	const used = `"input_tokens":300,"output_tokens":30,"unpriced_tokens":330`
	if string(s.Usage) != `{`+used+`,"settled":{`+used+`},"version":6}` {
		t.Errorf("counted %s", s.Usage)
	}
}

func TestModelIsNamedToTheCommand(t *testing.T) {
	t.Setenv("ANTHROPIC_MODEL", "unlisted")
	n, ref := asking(t, `echo $JOB_MODEL $ANTHROPIC_MODEL $ANTHROPIC_DEFAULT_HAIKU_MODEL`)
	if s := pollUntil(t, n, ref, ended); s.Stdout != "cheap cheap cheap\n" {
		t.Errorf("got %+v", s)
	}
}

func TestModelIsSealedByTheLastPoll(t *testing.T) {
	n, ref := asking(t, `ask; echo asked >&2; until [ -e go ]; do sleep 0.05; done; ask`)
	pollUntil(t, n, ref, answered)
	last := pollUntil(t, n, ref.Ending(), logHas("asked"))
	if err := os.WriteFile(filepath.Join(n.Dir, ref.ID, "work", "go"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if s := pollUntil(t, n, ref, ended); s.Stdout != "200 502 " || string(s.Usage) != string(last.Usage) {
		t.Errorf("got %q and %s after %s", s.Stdout, s.Usage, last.Usage)
	}
}

func TestModelWaitsForAPoll(t *testing.T) {
	n, ref := askingWithin(t, `sleep 0.1; ask --max-time 0.3; : >refused; ask`, 50)
	eventually(t, "the end of the first request", func() bool {
		_, err := os.Stat(filepath.Join(n.Dir, ref.ID, "work", "refused"))
		return err == nil
	})
	if s := pollUntil(t, n, ref, ended); s.Stdout != "000 200 " {
		t.Errorf("got %q", s.Stdout)
	}
}

func TestModelUsageOutlastsTheKeeper(t *testing.T) {
	n, ref := asking(t, `ask; echo asked >&2; sleep 600`)
	pollUntil(t, n, ref, answered)
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		if args, _ := os.ReadFile(dir + "/cmdline"); !strings.HasSuffix(string(args), ref.ID+"/control\x00") {
			continue
		}
		if env, _ := os.ReadFile(dir + "/environ"); strings.Contains(string(env), modelKey) {
			t.Error("the keeper's environment has the key")
		}
		pid, _ := strconv.Atoi(filepath.Base(dir))
		syscall.Kill(pid, syscall.SIGKILL)
	}

	if s := pollUntil(t, n, ref, ended); s.State != sandbox.Missing || !strings.Contains(string(s.Usage), `"input_tokens":100`) {
		t.Errorf("got %s with %s", s.State, s.Usage)
	}
}

func TestModelKeyIsChecked(t *testing.T) {
	t.Setenv("OPENAI_API_KEY", "")
	for key, want := range map[string]string{"": "OPENAI_API_KEY is not set", "absent": `no secret "absent"`, "token": "TOKEN would give the command"} {
		spec := shell("").Spec
		spec.Model = &events.ModelProviderSpec{Name: "openai", API: "openai-responses", Key: key}
		if err := sandbox.Check(t.Context(), spec, secrets, isolationIn("")("dev", spec)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestModelUsageIsChargedBeforeItIsDeleted(t *testing.T) {
	for age, want := range map[time.Duration]int{time.Hour: 1, budget.CountDays * 24 * time.Hour: 0} {
		n, ref := asking(t, `ask; echo asked >&2; sleep 600`)
		pollUntil(t, n, ref, answered)
		os.Chtimes(filepath.Join(n.Dir, ref.ID, "control", "launch.json"), time.Time{}, time.Now().Add(-age))

		stop(t, n, sandbox.Ref{ID: ref.ID})
		if got := len(n.counts); got != want || want > 0 && (<-n.counts).Input != 100 {
			t.Errorf("after %v: %d charges, want %d of 100 tokens", age, got, want)
		}
	}
}
