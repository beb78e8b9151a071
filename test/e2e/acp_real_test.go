package e2e_test

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/acp/acptest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// realACP points a real agent at a model, with its telemetry and update checks off.
type realACP struct{ command, env, settingsFile, settings string }

var (
	realGemini = realACP{
		"[gemini, --acp, --model, gemini-2.5-flash]", `GOOGLE_GEMINI_BASE_URL: "{model}", GEMINI_API_KEY: made-up`, ".gemini/settings.json",
		`{"general": {"enableAutoUpdate": false, "enableAutoUpdateNotification": false}, "privacy": {"usageStatisticsEnabled": false},
		"telemetry": {"enabled": false}}`,
	}
	realOpenCode = realACP{
		"[opencode, acp]", `OPENCODE_DISABLE_AUTOUPDATE: "1", OPENCODE_DISABLE_MODELS_FETCH: "1", OPENCODE_DISABLE_LSP_DOWNLOAD: "1", OPENCODE_DISABLE_DEFAULT_PLUGINS: "1", npm_config_offline: "true"`,
		".config/opencode/opencode.json",
		`{"model": "scripted/m", "share": "disabled", "enabled_providers": ["scripted"], "provider": {"scripted": {
		"npm": "@ai-sdk/openai-compatible", "options": {"baseURL": "{model}/v1", "apiKey": "made-up"},
		"models": {"m": {"modalities": {"input": ["text", "image"], "output": ["text"]}, "limit": {"context": 200000, "output": 8000}, "cost": {"input": 1, "output": 1}}}}}}`,
	}
)

// company returns a company whose seat clerk has the agent, and a folder with the shop's orders and the agent's home.
// newHome leaves nothing there but its settings.
func (a realACP) company(t *testing.T, runner string) (file, dir string, newHome func()) {
	if os.Getenv("ACP_AGENTS") == "" {
		t.Skip("needs Gemini CLI and OpenCode; `make interop ONLY=acp` installs them and runs this")
	}
	dir, model := t.TempDir(), acpModel(t)
	newHome = func() {
		settings := filepath.Join(dir, "home", a.settingsFile)
		os.RemoveAll(dir + "/home")
		os.MkdirAll(filepath.Dir(settings), 0o700)
		writeFile(t, settings, strings.ReplaceAll(a.settings, "{model}", model))
	}
	newHome()
	return fileOf(t, "company.yaml", fmt.Sprintf(`company: {name: Acme}
servers:
  shop: {command: [%q, test-shop, %q]}
roles:
  - handle: clerk
    servers: [shop]
    concurrency: 2
    memory: {scope: conversation}
    env: {HOME: %q, HTTP_PROXY: %[4]q, HTTPS_PROXY: %[4]q, DO_NOT_TRACK: "1", %s}
    runner: {acp: %s, prompt: Help the customer., permit: [read, edit], timeout: 4m, %s}
`, os.Args[0], dir, dir+"/home", model, strings.ReplaceAll(a.env, "{model}", model), a.command, runner)), dir, newHome
}

// showLogs shows what the agent wrote if the test fails.
func (p *running) showLogs() {
	if p.t.Failed() || os.Getenv("ACP_AGENTS") == "verbose" {
		logs, _, _ := p.tenure("seat", "logs", "clerk")
		p.t.Log(logs)
	}
}

// TestRealACPGeminiMoves: Gemini CLI writes a file and learns a word. Its node is killed, and the node's data and the
// agent's home are deleted. On another node it has both, and another customer's turn has neither.
func TestRealACPGeminiMoves(t *testing.T) {
	file, dir, newHome := realGemini.company(t, "session: conversation")
	url := externalBroker(t)
	a := startFleetNode(t, "a", url, file, "--coordination-lease-ttl-seconds", "30")
	func() {
		defer a.showLogs()
		holderOf(t, map[string]*running{"a": a})
		a.script("ann", "word=false notes=", "write", "order", "touch "+dir+"/touched")
	}()
	a.Kill()
	if err := os.RemoveAll(a.dataDir()); err != nil {
		t.Fatal(err)
	}
	newHome()

	b := startFleetNode(t, "b", url, file)
	defer b.showLogs()
	b.await(3*time.Minute, `msg=seat_attached .*seat=clerk`)
	b.script("ann", "word=true notes=true", "read")
	b.script("bob", "word=false notes=false", "read")
	if _, err := os.Stat(dir + "/touched"); err == nil || read(t, dir+"/orders") != "paper\n" {
		t.Errorf("it ran a command (%v), or did not order once", err)
	}
	fleettest.Eventually(t, time.Minute, "eight requests are counted", func() bool { u := b.usage("clerk"); return u.Tokens == 8080 && u.Unreported == 0 })
	b.must(nil, "audit")
}

// TestRealACPOpenCodeStays: OpenCode goes on with its session on its own node. On another it starts afresh.
func TestRealACPOpenCodeStays(t *testing.T) {
	file, dir, newHome := realOpenCode.company(t, "session: conversation")
	url := externalBroker(t)
	a := startFleetNode(t, "a", url, file)
	func() {
		defer a.showLogs()
		holderOf(t, map[string]*running{"a": a})
		a.script("ann", "word=false notes=", "write", "order", "touch "+dir+"/touched")
		a.script("ann", "word=true notes=true", "read", "touch here")
		if logs := a.must(nil, "seat", "logs", "clerk"); !strings.Contains(logs, "runner.permit does not list execute") {
			t.Error("it did not ask before a command")
		}
		a.script("bob", "word=false notes=false", "read")
		if _, err := os.Stat(dir + "/touched"); err == nil || read(t, dir+"/orders") != "paper\n" {
			t.Errorf("it ran a command (%v), or did not order once", err)
		}
		if u := a.usage("clerk"); u.USD != 0.00909 || u.Unreported != 3 {
			t.Errorf("got %+v, want the dollars of nine requests, and tokens marked as incomplete", u)
		}
	}()
	a.stop()
	newHome()
	b := startFleetNode(t, "b", url, file)
	defer b.showLogs()
	holderOf(t, map[string]*running{"b": b})
	b.script("ann", "word=false", "read")
}

// TestRealACPWithoutASession: both agents are shown attachments, and leave no chat in their home.
func TestRealACPWithoutASession(t *testing.T) {
	var picture bytes.Buffer
	png.Encode(&picture, image.NewGray(image.Rect(0, 0, 32, 32)))
	for name, agent := range map[string]realACP{"gemini": realGemini, "opencode": realOpenCode} {
		t.Run(name, func(t *testing.T) {
			file, dir, _ := agent.company(t, "")
			node := startFleetNode(t, "a", externalBroker(t), file)
			defer node.showLogs()
			holderOf(t, map[string]*running{"a": node})
			got := node.must(nil, "send", "clerk", "--conversation", "ann", "--data", acptest.Script("write"), "--wait=4m", "-o", "jsonl",
				"--attach", fileOf(t, "boat.png", picture.String()), "--attach", fileOf(t, "letter.txt", "Dear shop"))
			if !strings.Contains(got, "picture=true letter=true") {
				t.Errorf("it answers %s", got)
			}
			filepath.WalkDir(dir+"/home", func(path string, _ os.DirEntry, _ error) error {
				if text, _ := os.ReadFile(path); bytes.Contains(text, []byte(secretWord)) {
					t.Errorf("%s has the chat", path)
				}
				return nil
			})
		})
	}
}
