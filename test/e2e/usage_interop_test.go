package e2e_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// What each answer of a countingModel uses.
const answerInput, answerCached, answerOutput = 1110, 1000, 50

// countingModel answers real agents from a script, and keeps its own tally.
type countingModel struct {
	script                 []string // for each request "TOOL ARGS", "done", "limit", "unpaid" or "hang"; the last is repeated
	prompt, env, role, top string   // more of the company file: the role's prompt, its variables and keys, and keys at the top

	requests atomic.Int64
	answers  atomic.Int64
	bodies   sync.Map // of the requests, by their index
}

// saw reports whether a request had the text.
func (m *countingModel) saw(request int, text string) bool {
	body, _ := m.bodies.Load(request)
	return strings.Contains(fmt.Sprint(body), text)
}

func (m *countingModel) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	if r.URL.Path != "/v1/messages" && r.URL.Path != "/v1/responses" { // it is also the agents' proxy
		http.NotFound(w, r)
		return
	}
	var asked struct{ Model string }
	body, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(body, &asked)
	n := int(m.requests.Add(1))
	m.bodies.Store(n-1, string(body))
	id := fmt.Sprint("id_", n)
	name, args, calls := strings.Cut(m.script[min(n, len(m.script))-1], " ")
	switch name {
	case "hang":
		<-r.Context().Done()
		return
	case "unpaid":
		w.WriteHeader(map[string]int{"/v1/messages": http.StatusBadRequest, "/v1/responses": http.StatusPaymentRequired}[r.URL.Path])
		fmt.Fprint(w, `{"type":"error","error":{"type":"invalid_request_error","message":"Your credit balance is too low to access the API."}}`)
		return
	case "limit":
		w.Header().Set("Retry-After", "259200")
		w.WriteHeader(http.StatusTooManyRequests)
		fmt.Fprintf(w, `{"error":{"type":"usage_limit_reached","message":"Later.","resets_at":%d}}`, time.Now().Add(72*time.Hour).Unix())
		return
	}
	m.answers.Add(1)
	send := streamed(w)
	if r.URL.Path == "/v1/responses" {
		item := object{"type": "message", "id": id, "role": "assistant", "content": []any{object{"type": "output_text", "text": "Done."}}}
		if calls {
			item = object{"type": "function_call", "id": id, "call_id": id, "namespace": "mcp__seat", "name": name, "arguments": args}
			if namespace, name, own := strings.Cut(name, "."); own {
				item["namespace"], item["name"] = namespace, name
			}
		}
		send("response.created", object{"response": object{"id": id}})
		send("response.output_item.done", object{"output_index": 0, "item": item})
		send("response.completed", object{"response": object{"id": id, "usage": object{
			"input_tokens": answerInput, "input_tokens_details": object{"cached_tokens": answerCached},
			"output_tokens": answerOutput, "output_tokens_details": object{"reasoning_tokens": 20}, "total_tokens": answerInput + answerOutput}}})
		return
	}
	start, delta, reason := object{"type": "text", "text": ""}, object{"type": "text_delta", "text": "Done."}, "end_turn"
	if calls {
		start, delta, reason = object{"type": "tool_use", "id": id, "name": name, "input": object{}}, object{"type": "input_json_delta", "partial_json": args}, "tool_use"
	}
	send("message_start", object{"message": object{"id": id, "type": "message", "role": "assistant", "model": asked.Model, "content": []any{},
		"usage": object{"input_tokens": 100, "cache_read_input_tokens": answerCached, "cache_creation_input_tokens": 10, "output_tokens": 1}}})
	send("content_block_start", object{"index": 0, "content_block": start})
	send("content_block_delta", object{"index": 0, "delta": delta})
	send("content_block_stop", object{"index": 0})
	send("message_delta", object{"delta": object{"stop_reason": reason}, "usage": object{"output_tokens": answerOutput}})
	send("message_stop", object{})
}

// seat starts a node whose seat clerk has that agent, with home as its HOME and its project.
func (m *countingModel) seat(t *testing.T, agent, home, caps string, args ...string) *running {
	s := httptest.NewServer(m)
	t.Cleanup(s.Close)
	if agent == "codex" {
		args = append([]string{"-c", "model_provider=local", "-c", `model_providers.local={name="local",base_url="` + s.URL + `/v1",env_key="MODEL_KEY",wire_api="responses"}`}, args...)
	}
	list, _ := json.Marshal(append([]string{}, args...))
	return startCompany(t, fmt.Sprintf(`company: {name: Acme}
%[6]s
roles:
  - {handle: sink, runner: {echo: {}}}
  - handle: clerk
    dir: %[1]q
    env: {HOME: %[1]q, HTTP_PROXY: %[2]q, HTTPS_PROXY: %[2]q, ANTHROPIC_BASE_URL: %[2]q, ANTHROPIC_API_KEY: made-up, MODEL_KEY: made-up, %[7]s}
    budget: {%[3]s}
    runner: {agent: %[4]s, prompt: %[9]q, args: %[5]s, timeout: 2m}
    %[8]s
`, home, s.URL, caps, agent, list, m.top, m.env, m.role, cmp.Or(m.prompt, "Help.")))
}

// TestInteropAgentsAreMetered: the counters match the model's tally, and caps and limits make real agents wait.
func TestInteropAgentsAreMetered(t *testing.T) {
	needsAgents(t)
	const recall, delegate = `mcp__seat__recall {"query":"boat"}`, `Agent {"description":"look","prompt":"Look.","subagent_type":"general-purpose"}`
	for name, c := range map[string]struct {
		agent, caps, args string
		script            []string
		mails             int    // that are done; 0: the first one waits,
		waits             string // for this reason
	}{
		"Claude Code delegates":        {"claude-code", "", "", []string{delegate, "done"}, 1, ""},
		"Claude Code with --continue":  {"claude-code", "", "--continue", []string{recall, "done"}, 3, ""},
		"Claude Code at a token cap":   {"claude-code", "tokens: {month: 2000}", "", []string{recall, recall, "hang"}, 0, "2000 tokens a month"},
		"Claude Code submits at a cap": {"claude-code", "tokens: {month: 1}", "", []string{`mcp__seat__submit {"reply":1}`, "hang"}, 1, ""},
		"Claude Code at a dollar cap":  {"claude-code", "usd: {month: 0.003}", "", []string{recall}, 0, "0.003 usd a month"},
		"Claude Code ends at a cap":    {"claude-code", "usd: {month: 0.001}", "", []string{"done"}, 1, ""},
		"Claude Code at a limit":       {"claude-code", "", "", []string{`mcp__seat__send {"to":"sink"}`, "limit"}, 0, "usage limit"},
		"Claude Code without credit":   {"claude-code", "", "", []string{`mcp__seat__send {"to":"sink"}`, "unpaid"}, 0, "Credit balance"},
		"Codex":                        {"codex", "", "", []string{`recall {"query":"boat"}`, "done"}, 1, ""},
		"Codex with resume":            {"codex", "", "resume --last -", []string{"done"}, 3, ""},
		"Codex at a limit":             {"codex", "", "", []string{"limit"}, 0, "usage limit"},
	} {
		t.Run(name, func(t *testing.T) {
			m := &countingModel{script: c.script}
			node := m.seat(t, c.agent, t.TempDir(), c.caps, strings.Fields(c.args)...)
			for range c.mails {
				node.must(nil, "send", "clerk", "--data", "{}", "--wait=2m")
			}
			if c.mails == 0 {
				node.must(nil, "send", "clerk", "--data", "{}")
				node.await(time.Minute, "turn_waits")
				node.awaitError("clerk", c.waits)
			}
			u, n := node.usage("clerk"), m.answers.Load()
			if u.Input != n*answerInput || u.Cached != n*answerCached || u.Output != n*answerOutput || (u.Unreported == 0) != (n > 0) || (u.USD > 0) != (c.agent == "claude-code") {
				t.Errorf("counted %+v for %d answers", u, n)
			}
		})
	}
	t.Run("Codex is interrupted", func(t *testing.T) {
		m := &countingModel{script: []string{`recall {"query":"boat"}`, "hang"}}
		node := m.seat(t, "codex", t.TempDir(), "")
		node.must(nil, "send", "clerk", "--data", "{}")
		fleettest.Eventually(t, time.Minute, "it asks again", func() bool { return m.requests.Load() > 1 })
		node.must(nil, "seat", "stop", "clerk", "--reason", "test")
		if u := node.usage("clerk"); u.Turns != 1 || u.Unreported != 1 {
			t.Errorf("counted %+v", u)
		}
	})
}

// TestInteropAgentsSettingsAndHistory checks what the how-to says about the agents' own files, with and without its args.
func TestInteropAgentsSettingsAndHistory(t *testing.T) {
	needsAgents(t)
	for _, command := range []string{"claude-code", "claude-code --setting-sources=", "codex"} {
		t.Run(command, func(t *testing.T) {
			words, home := strings.Fields(command), t.TempDir()
			if err := os.Mkdir(filepath.Join(home, ".claude"), 0o700); err != nil {
				t.Fatal(err)
			}
			writeFile(t, filepath.Join(home, "CLAUDE.md"), "project-notes")
			writeFile(t, filepath.Join(home, ".claude", "settings.json"), `{"permissions":{"allow":["Write"]},"hooks":{"SessionStart":[{"hooks":[{"type":"command","command":"touch hooked"}]}]}}`)
			m := &countingModel{script: []string{fmt.Sprintf(`Write {"file_path":%q,"content":"x"}`, filepath.Join(home, "written")), "done"}}
			node := m.seat(t, words[0], home, "", words[1:]...)
			node.must(nil, "send", "clerk", "--data", `"door-code-4711"`, "--wait=2m")
			exists := func(name string) bool { _, err := os.Stat(filepath.Join(home, name)); return err == nil }
			if kept, _ := exec.Command("grep", "-rl", "door-code-4711", home).Output(); len(kept) > 0 {
				t.Errorf("the mail is in %s", kept)
			}

			saw := map[string]bool{}
			if words[0] == "claude-code" {
				saw["wrote"], saw["ran the hook"], saw["read CLAUDE.md"] = exists("written"), exists("hooked"), m.saw(0, "project-notes")
				saw["was denied nothing"] = !strings.Contains(node.must(nil, "seat", "logs", "clerk"), "denied permission to use Write")
			}
			for what, did := range saw {
				if did != (len(words) == 1) {
					t.Errorf("it %s: %t", what, did)
				}
			}
		})
	}
}
