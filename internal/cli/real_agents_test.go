package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/process/fleettest"
)

// needsAgents returns the folder in which `make agents` has installed what real agents need. Without it the test
// is skipped.
func needsAgents(t *testing.T) (dir string) {
	t.Helper()
	if dir = os.Getenv("TENURE_AGENTS"); dir == "" {
		t.Skip("needs Claude Code, Codex, Python and Node.js; `make agents` installs them and runs this")
	}
	return dir
}

// TestRealAgentsSurviveTheirNode: Claude Code and Codex do a turn with a scripted model. Their node is killed
// while they wait for an order that was made. On the next node they hear of it, and it is not made again.
func TestRealAgentsSurviveTheirNode(t *testing.T) {
	needsAgents(t)
	for name, of := range map[string]func(model string) (env, args string){
		"claude-code": func(model string) (env, args string) {
			return `ANTHROPIC_BASE_URL: "` + model + `", ANTHROPIC_API_KEY: made-up`, `[]`
		},
		"codex": func(model string) (env, args string) {
			provider := `model_providers.local={name="local",base_url="` + model + `/v1",env_key="MODEL_KEY",wire_api="responses"}`
			list, _ := json.Marshal([]string{"-c", "model_provider=local", "-c", provider})
			return `MODEL_KEY: made-up`, string(list)
		},
	} {
		t.Run(name, func(t *testing.T) {
			at := t.TempDir()
			orders, mute := filepath.Join(at, "orders"), filepath.Join(at, "mute")
			writeFile(t, mute, "")
			env, args := of(scriptedModel(t))
			command, _ := json.Marshal([]string{os.Args[0], "test-shop", at})
			// Whatever else they want to reach is not there.
			document := fileOf(t, "company.yaml", `company: {name: Acme}
servers:
  shop: {command: `+string(command)+`}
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
			nodes[first].kill()
			delete(nodes, first)
			if err := os.Remove(mute); err != nil {
				t.Fatal(err)
			}
			second := nodes[holderOf(t, nodes)]
			if reply := second.must(nil, append(mail, "--wait=3m", "-o", "json")...); !strings.Contains(reply, "may have made this call at") {
				t.Errorf("it answers %s", reply)
			}
			if made, err := os.ReadFile(orders); string(made) != "paper\n" {
				t.Errorf("the shop was asked for %q (%v), want paper, once", made, err)
			}
			second.must(nil, "audit")
		})
	}
}
