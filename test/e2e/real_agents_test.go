package e2e_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// needsAgents returns the folder in which `make interop ONLY=howto` has installed what real agents need. Without it the test
// is skipped.
func needsAgents(t *testing.T) (dir string) {
	t.Helper()
	if dir = os.Getenv("TENURE_AGENTS"); dir == "" {
		t.Skip("needs Claude Code, Codex, Python and Node.js; `make interop ONLY=howto` installs them and runs this")
	}
	return dir
}

// realAgents have what points each agent at a model.
var realAgents = map[string]func(model string) (env, args string){
	"claude-code": func(model string) (env, args string) {
		return `ANTHROPIC_BASE_URL: "` + model + `", ANTHROPIC_API_KEY: made-up`, `[]`
	},
	"codex": func(model string) (env, args string) {
		provider := `model_providers.local={name="local",base_url="` + model + `/v1",env_key="MODEL_KEY",wire_api="responses"}`
		list, _ := json.Marshal([]string{"-c", "model_provider=local", "-c", provider})
		return `MODEL_KEY: made-up`, string(list)
	},
}

// TestRealAgentsSurviveTheirNode: Claude Code and Codex do a turn with a scripted model. Their node is killed
// while they wait for an order that was made. On the next node they hear of it, and it is not made again.
func TestRealAgentsSurviveTheirNode(t *testing.T) {
	needsAgents(t)
	for name, of := range realAgents {
		t.Run(name, func(t *testing.T) {
			at := t.TempDir()
			orders, mute := filepath.Join(at, "orders"), filepath.Join(at, "mute")
			writeFile(t, mute, "")
			env, args := of(scriptedModel(t))
			command, _ := json.Marshal([]string{os.Args[0], "test-shop", at})
			// Whatever else they want to reach is not there.
			document := fileOf(t, "company.yaml", `company: {name: Acme}
servers:
  shop: {command: `+string(command)+`, timeout: 20s}
roles:
  - handle: clerk
    servers: [shop]
    env: {HOME: "`+t.TempDir()+`", HTTP_PROXY: "http://127.0.0.1:1", HTTPS_PROXY: "http://127.0.0.1:1", `+env+`}
    runner: {agent: `+name+`, prompt: Order what the mail asks for., args: `+args+`, timeout: 2m}
`)
			url, nodes := externalBroker(t), map[string]*running{}
			for _, id := range []string{"a", "b"} {
				nodes[id] = startFleetNode(t, id, url, document, shortLease...)
			}
			mail := []string{"send", "clerk", "--id", "order-1", "--data", `{"text":"We need paper."}`}
			first := holderOf(t, nodes)
			nodes[first].must(nil, mail...)
			fleettest.Eventually(t, 2*time.Minute, "the order is made", func() bool {
				_, err := os.Stat(orders)
				return err == nil
			})
			nodes[first].Kill()
			delete(nodes, first)
			if err := os.Remove(mute); err != nil {
				t.Fatal(err)
			}
			second := nodes[holderOf(t, nodes)]
			fleettest.Eventually(t, 3*time.Minute, "a person is asked about the repeat", func() bool {
				return strings.Contains(second.must(nil, "job", "ls"), "SAME_CALL_MADE")
			})
			if made, err := os.ReadFile(orders); string(made) != "paper\n" {
				t.Errorf("the shop was asked for %q (%v), want paper, once", made, err)
			}
			second.must(nil, "audit")
		})
	}
}

// TestRealAgentsRunTogether: under a cap, three of them wait for the shop at once, and a stop ends one.
func TestRealAgentsRunTogether(t *testing.T) {
	needsAgents(t)
	for name, of := range realAgents {
		t.Run(name, func(t *testing.T) {
			at := t.TempDir()
			env, args := of(scriptedModel(t))
			command, _ := json.Marshal([]string{os.Args[0], "test-shop", at})
			node := startFleetNode(t, "a", externalBroker(t), fileOf(t, "company.yaml", `company: {name: Acme}
servers:
  shop: {command: `+string(command)+`}
roles:
  - handle: clerk
    concurrency: 3
    budget: {usd: {day: 20}}
    price: {input: 1, output: 1}
    servers: [shop]
    env: {HOME: "`+t.TempDir()+`", HTTP_PROXY: "http://127.0.0.1:1", HTTPS_PROXY: "http://127.0.0.1:1", `+env+`}
    runner: {agent: `+name+`, prompt: Order what the mail asks for., args: `+args+`, timeout: 3m}
`))
			holderOf(t, map[string]*running{"a": node})
			node.must(nil, "send", "clerk", "--conversation", "first", "--wait=2m") // now the seat knows what a turn costs
			writeFile(t, filepath.Join(at, "mute"), "")
			for _, conversation := range []string{"a", "b", "c"} {
				node.must(nil, "send", "clerk", "--id", conversation+"1", "--conversation", conversation)
			}
			fleettest.Eventually(t, 2*time.Minute, "three orders are under way", func() bool {
				made, _ := os.ReadFile(filepath.Join(at, "orders"))
				return strings.Count(string(made), "paper") == 4
			})
			node.must(nil, "seat", "stop", "clerk", "--conversation", "b")
			if left := node.must(nil, "inbox", "ls", "clerk", "-o", "jsonl"); strings.Count(left, `"RUNNING"`) != 2 || strings.Contains(left, `"b1"`) {
				t.Errorf("after the stop there is\n%s", left)
			}
			node.must(nil, "seat", "stop", "clerk")
		})
	}
}
