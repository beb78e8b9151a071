package e2e_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

const (
	proxiedKey = "only-the-node-has-this-4711"
	// proxiedKeyPattern finds the key, and not itself.
	proxiedKeyPattern = "only-the-node-has-this-471[1]"
)

// proxiedSeat is a node whose seat dev runs a sandbox without a network. Its model wants proxiedKey, which the provider
// anthropic takes from the node's environment, and openai from a secret.
type proxiedSeat struct {
	*running
	dataDir string
	priced  bool
}

// startProxiedSeat confines a sandbox strictly if it has the key read.
func startProxiedSeat(t *testing.T, m *countingModel, caps, sandbox string) proxiedSeat {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err)
	}
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("X-Api-Key") + strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "); got != proxiedKey {
			t.Errorf("the model got the key %q", got)
		}
		m.ServeHTTP(w, r)
	}))
	t.Cleanup(model.Close)
	t.Setenv("ANTHROPIC_BASE_URL", model.URL)
	t.Setenv("ANTHROPIC_API_KEY", proxiedKey)

	var price string
	if strings.Contains(sandbox, "models:") {
		price = "price: {input: 1, output: 1},"
	}

	confine := "bwrap"
	if strings.Contains(sandbox, "read:") {
		confine = "strict"
	}

	document := fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
providers: {openai: {url: "%s/v1", key: model-key}}
roles: [{handle: dev, runner: {sandbox: {}}, confine: %s, network: none, %s budget: {%s}, sandbox: {%s}}]
`, model.URL, confine, price, caps, sandbox))
	dir := t.TempDir()
	node := startProgram(t, os.Args[0], "run", "--data-dir", dir, "--api-listen", "127.0.0.1:0", "--company", document,
		"--secrets-dir", filepath.Dir(fileOf(t, "model-key", proxiedKey)))
	node.awaitHeld(0, 1, startLimit)
	node.must(nil, "send", "dev", "--data", `{"text":"Look around."}`)

	return proxiedSeat{node, dir, price != ""}
}

// job returns the id of the seat's one job.
func (s proxiedSeat) job(t *testing.T) (id string) {
	fleettest.Eventually(t, time.Minute, "there is a job", func() bool {
		id = regexp.MustCompile(`job-[0-9a-f]+`).FindString(s.must(nil, "job", "ls", "--all", "-o", "json"))
		return id != ""
	})
	return id
}

// ended waits until the launch has ended, and returns what `job show` and `job logs` print.
func (s proxiedSeat) ended(t *testing.T) (shown string) {
	id := s.job(t)
	fleettest.Eventually(t, 2*time.Minute, "the launch ends", func() bool {
		shown = s.must(nil, "job", "show", id)
		return !strings.Contains(shown, "RUNNING")
	})
	return shown + s.must(nil, "job", "logs", id)
}

func (s proxiedSeat) wantCharged(t *testing.T, answers int64) {
	fleettest.Eventually(t, time.Minute, "the launch is charged", func() bool { return s.usage("dev").Input >= answers*answerInput })
	u := s.usage("dev")
	want := [3]int64{answers * answerInput, answers * answerCached, answers * answerOutput}
	if [3]int64{u.Input, u.Cached, u.Output} != want || u.Unreported != 0 || (u.USD > 0) != s.priced {
		t.Errorf("charged %+v for %d answers", u, answers)
	}
}

// stored reports whether one of the broker's streams has the text. Their files are not compressed.
func (s proxiedSeat) stored(text string) (found bool) {
	_ = filepath.WalkDir(s.dataDir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && filepath.Ext(path) == ".blk" {
			data, _ := os.ReadFile(path)
			found = found || bytes.Contains(data, []byte(text))
		}
		return nil
	})
	return found
}

// TestSandboxModelIsChargedHoweverItEnds: a command asks until its room is used, and never exits.
func TestSandboxModelIsChargedHoweverItEnds(t *testing.T) {
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	const sandbox = `model_provider: openai, models: [m], command: [sh, -c, "while curl -sf -d {} $OPENAI_BASE_URL/responses; do :; done; sleep 600"]`
	t.Run("cancelled", func(t *testing.T) {
		s := startProxiedSeat(t, &countingModel{script: []string{"done"}}, "tokens: {month: 2000}", sandbox)
		id := s.job(t)
		fleettest.Eventually(t, time.Minute, "it is refused", func() bool { return strings.Contains(s.must(nil, "job", "logs", id), "has used the room") })
		s.must(nil, "job", "cancel", id)
		s.wantCharged(t, 2)
		awaitNoSandbox(t, s.running) // its keeper would write into the folder that the test removes
	})
	t.Run("timed out", func(t *testing.T) {
		needsAgents(t) // only because it waits for the timeout
		s := startProxiedSeat(t, &countingModel{script: []string{"done"}}, "usd: {month: 0.003}", sandbox+", timeout: 10s")
		s.wantCharged(t, 3)
	})
}

// TestSandboxedAgentsNeverHoldTheKey: Claude Code and Codex use their shell to search for the key, and find none. The
// tokens charged are those of the model's answers. At a cap, both give up. They are installed in the home folder of the
// node's user, and cannot read the rest of it.
func TestSandboxedAgentsNeverHoldTheKey(t *testing.T) {
	home := installAgentsAtHome(t)
	search := home.probe + `; env; echo found=$({ cat /proc/[0-9]*/environ /proc/[0-9]*/cmdline; grep -rah '' . "$HOME" "$TMPDIR" /tmp; } 2>/dev/null | grep -ac '` + proxiedKeyPattern + `')`
	for agent, c := range map[string]struct{ sandbox, shell string }{
		"claude-code": {
			`read: [` + agentsAtHome + `], model_provider: anthropic, command: [claude, -p, --allowedTools, Bash], env: {CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: "1"}`,
			`Bash {"command":%q}`,
		},
		"codex": {
			fmt.Sprintf("read: [%s], model_provider: openai, command: [sh, -c, %q]", agentsAtHome, read(t, "../../examples/coding/codex.sh")),
			`functions.exec_command {"cmd":%q,"login":false}`,
		},
	} {
		t.Run(agent, func(t *testing.T) {
			m := &countingModel{script: []string{fmt.Sprintf(c.shell, search), "done"}}
			s := startProxiedSeat(t, m, "", c.sandbox)
			shown := s.ended(t)
			if !strings.Contains(shown, "Done.") || !m.saw(1, "found=0") || !m.saw(1, "_API_KEY=attached-by-the-node") {
				t.Fatalf("the agent has not searched, or has found the key:\n%s", shown)
			}
			s.wantCharged(t, m.answers.Load())
			home.wantHidden(t, m, 1)

			// The node removes secrets from output, but not from what the agent tells the model.
			if m.saw(1, proxiedKey) || strings.Contains(shown+s.Log.Text(), proxiedKey) {
				t.Error("the key was shown")
			}
			if s.stored(proxiedKey) || !s.stored("Look around.") {
				t.Error("the streams have the key, or were not searched")
			}
			if strings.Contains(shown, "tenure: the model proxy") {
				t.Errorf("the proxy does not know all that the agent sends:\n%s", shown)
			}
			if m.saw(0, `"type":"web_search`) {
				t.Error("it asked for the provider's web search")
			}
		})
		t.Run(agent+" at a cap", func(t *testing.T) {
			m := &countingModel{script: []string{fmt.Sprintf(c.shell, "true")}}
			s := startProxiedSeat(t, m, "tokens: {month: 2000}", c.sandbox+", models: [cheap]")
			if shown := s.ended(t); !strings.Contains(shown, "has used the room") || m.answers.Load() != 2 || !m.saw(0, `"model":"cheap"`) {
				t.Errorf("after %d answers:\n%s", m.answers.Load(), shown)
			}
			s.wantCharged(t, 2)
		})
	}
}
