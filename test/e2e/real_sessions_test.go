package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// What the first turn learns and writes. Neither is in its mail or reply, so the seat's memory cannot supply them.
const (
	learn, learnt = `echo zeb""ra; echo $((6*7))-boats >note.txt`, "zebra"
	noted         = "42-boats"
)

// sessionRig is a fleet whose seat clerk has a real agent with sessions.
type sessionRig struct {
	*countingModel
	t                    *testing.T
	agent, home, company string
	model                string      // HOST:PORT
	rejects              atomic.Bool // the model refuses requests that have what was learnt
}

// newSessionRig takes the model's script, in which "$ COMMAND" uses the agent's shell and "order" the shop.
func newSessionRig(t *testing.T, agent, keys string, script ...string) *sessionRig {
	needsAgents(t)
	r := &sessionRig{countingModel: &countingModel{}, t: t, agent: agent, home: t.TempDir()}
	shell, order, args := `Bash {"command":%q}`, "mcp__seat__shop__order", []string{"--allowedTools=Bash"}
	model := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		if req.Body = io.NopCloser(bytes.NewReader(body)); r.rejects.Load() && bytes.Contains(body, []byte(learnt)) {
			http.Error(w, `{"type":"error","error":{"type":"invalid_request_error","message":"A message is not valid."}}`, http.StatusBadRequest)
			return
		}
		r.ServeHTTP(w, req)
	}))
	t.Cleanup(model.Close)
	r.model = model.Listener.Addr().String()
	if agent == "codex" {
		shell, order = `functions.exec_command {"cmd":%q,"login":false}`, "shop__order"
		args = []string{"--sandbox", "danger-full-access", "-c", "model_provider=local", "-c",
			`model_providers.local={name="local",base_url="` + model.URL + `/v1",env_key="MODEL_KEY",wire_api="responses"}`}
	}
	for _, step := range script {
		if command, is := strings.CutPrefix(step, "$ "); is {
			step = fmt.Sprintf(shell, command)
		} else if step == "order" {
			step = order + ` {"what":"paper"}`
		}
		r.script = append(r.script, step)
	}
	list, _ := json.Marshal(args)
	r.company = fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %q]}
roles:
  - handle: clerk
    memory: {scope: sender}
    concurrency: 2
    env: {HOME: %q, HTTP_PROXY: %[4]q, HTTPS_PROXY: %[4]q, ANTHROPIC_BASE_URL: %[4]q, ANTHROPIC_API_KEY: made-up, MODEL_KEY: made-up}
    runner: {agent: %s, prompt: Help., args: %s, timeout: 2m, session: conversation}
    %s
`, os.Args[0], t.TempDir(), r.home, model.URL, agent, list, keys))
	return r
}

// turn sends mail in the one conversation, and checks which of the two texts the model's last request had.
func (r *sessionRig) turn(node *running, sender string, want ...string) {
	r.t.Helper()
	node.must(nil, "send", "clerk", "--from", sender, "--conversation", "c", "--data", `{"text":"Go on."}`, "--wait=3m")
	r.had(sender, want...)
}

func (r *sessionRig) had(who string, want ...string) {
	r.t.Helper()
	last := int(r.requests.Load()) - 1
	for _, text := range []string{learnt, noted} {
		if r.saw(last, text) != slices.Contains(want, text) {
			body, _ := r.bodies.Load(last)
			r.t.Fatalf("the turn of %s should have only %q, and ends with: %s", who, want, regexp.MustCompile(`(?s).{0,1000}$`).FindString(body.(string)))
		}
	}
}

// lose kills a node, and deletes its data and the agent's home.
func (r *sessionRig) lose(node *running) {
	node.Kill()
	for _, dir := range []string{node.dataDir(), r.home} {
		if subprocess.Remove(dir); os.Mkdir(dir, 0o700) != nil {
			r.t.Fatalf("%s is still there", dir)
		}
	}
}

// TestRealAgentsKeepTheirSessions: a session and its files outlive their node, belong to one customer, last through an
// approval, are counted once, and go when one of their turns is forgotten.
func TestRealAgentsKeepTheirSessions(t *testing.T) {
	for agent := range realAgents {
		t.Run(agent, func(t *testing.T) {
			t.Parallel() // both wait for a lease to expire
			const look = "$ cat note.txt"
			r := newSessionRig(t, agent, "servers: [shop]\n    approve: [shop__order]",
				"$ "+learn, "done", look, "done", look, "done", "order", "done", "done", look, "done")
			url, lease := externalBroker(t), []string{"--coordination-lease-ttl-seconds", "8"}
			a := startFleetNode(t, "a", url, r.company, lease...)
			r.turn(a, "chat:ann", learnt)
			first := regexp.MustCompile(`episode-[0-9a-f]+`).FindString(a.must(nil, "memory", "ls", "clerk", "-o", "jsonl"))
			r.lose(a)
			b := startFleetNode(t, "b", url, r.company, lease...)
			r.turn(b, "chat:ann", learnt, noted)
			r.turn(b, "chat:bob")

			b.must(nil, "send", "clerk", "--from", "chat:ann", "--conversation", "c")
			fleettest.Eventually(t, 3*time.Minute, "the turn suspends", func() bool { return b.Log.Count("msg=turn_completed") == 3 })
			job := regexp.MustCompile(`job-[\w-]+`).FindString(b.must(nil, "job", "ls"))
			subprocess.Remove(filepath.Join(b.dataDir(), "seats/clerk/sessions"))
			b.must(nil, "job", "approve", job)
			b.must(nil, "job", "wait", job, "--timeout", "3m")
			r.had("the approval", learnt, noted)

			b.must(nil, "memory", "forget", "clerk", first, "--reason", "she asked")
			if left, _ := filepath.Glob(filepath.Join(b.dataDir(), "seats/clerk/sessions/*/work/note.txt")); len(left) > 0 {
				t.Errorf("%v is left", left)
			}
			r.turn(b, "chat:ann")
			if u, n := b.usage("clerk"), r.answers.Load(); u.Input != n*answerInput || u.Output != n*answerOutput {
				t.Errorf("counted %+v for %d answers", u, n)
			}
			b.must(nil, "audit")
		})
	}
}

// TestRealAgentsDropARejectedSession: a model that refuses the session costs no attempt, and the files stay.
func TestRealAgentsDropARejectedSession(t *testing.T) {
	for agent := range realAgents {
		t.Run(agent, func(t *testing.T) {
			r := newSessionRig(t, agent, "", "$ "+learn, "done", "$ cat note.txt", "done")
			node := startFleetNode(t, "a", externalBroker(t), r.company)
			r.turn(node, "chat:ann", learnt)
			r.rejects.Store(true)
			r.turn(node, "chat:ann", noted)
			if !r.saw(3, "you start afresh") || !r.saw(3, "The last exchanges") || node.Log.Count("msg=turn_failed") > 0 {
				t.Error("it was not told, or an attempt failed")
			}
		})
	}
}

// TestRealAgentsConfinedSeeOneSession: with confine, an agent cannot read the folders of other conversations.
func TestRealAgentsConfinedSeeOneSession(t *testing.T) {
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Skip(err)
	}
	t.Run("claude-code", func(t *testing.T) {
		const look = "$ cat ../../*/work/note.txt; grep -rho 'zebr.' ../../*/state/projects"
		r := newSessionRig(t, "claude-code", "confine: bwrap", "$ "+learn, "done", look, "done", look, "done")
		node := startFleetNode(t, "a", externalBroker(t), r.company)
		r.turn(node, "chat:ann", learnt)
		r.turn(node, "chat:bob")
		r.turn(node, "chat:ann", learnt, noted)
	})
}
