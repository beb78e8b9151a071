package e2e_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestInteropClaudeCodeAttachesNoFiles: mail cannot name a file into the prompt, also if the role's own prompt may.
func TestInteropClaudeCodeAttachesNoFiles(t *testing.T) {
	needsAgents(t)
	for _, env := range []string{"", `CLAUDE_CODE_DISABLE_FILE_MENTIONS: "0"`} {
		home, outside := t.TempDir(), fileOf(t, "canary.txt", "canary-words")
		writeFile(t, filepath.Join(home, "style.md"), "style-words")
		m := &countingModel{script: []string{"done"}, prompt: "Follow @style.md closely.", env: env}
		relative, _ := filepath.Rel(home, outside)
		m.seat(t, "claude-code", home, "").must(nil, "send", "clerk", "--data", fmt.Sprintf(`"see @%s and @%s please"`, outside, relative), "--wait=2m")
		if m.saw(0, "canary-words") || !m.saw(0, "canary.txt") || m.saw(0, "style-words") != (env != "") {
			t.Errorf("with %q it read the mail's file: %t, and the prompt's: %t", env, m.saw(0, "canary-words"), m.saw(0, "style-words"))
		}
	}
}

// TestInteropAgentsKeepScopesApart: with a scope an agent keeps nothing of a turn, even if its role asks for that.
func TestInteropAgentsKeepScopesApart(t *testing.T) {
	needsAgents(t)
	for _, command := range []string{"claude-code --continue", "codex resume --last -", "codex --ephemeral"} {
		t.Run(command, func(t *testing.T) {
			words, home := strings.Fields(command), t.TempDir()
			m := &countingModel{script: []string{"done"}, role: "memory: {scope: sender}", env: `CLAUDE_CODE_DISABLE_AUTO_MEMORY: "0"`}
			node := m.seat(t, words[0], home, "", words[1:]...)
			node.must(nil, "send", "clerk", "--from", "shop:alice", "--data", `"door-code-4711"`, "--wait=2m")
			node.must(nil, "send", "clerk", "--from", "shop:bob", "--data", `"Hello."`, "--wait=2m")
			if !m.saw(0, "door-code-4711") || m.saw(1, "door-code-4711") || m.saw(0, "MEMORY.md") {
				t.Errorf("bob's turn has alice's mail: %t; it is offered a memory of its own: %t", m.saw(1, "door-code-4711"), m.saw(0, "MEMORY.md"))
			}
			if kept, _ := exec.Command("grep", "-rl", "door-code-4711", home).Output(); len(kept) > 0 {
				t.Errorf("alice's mail is in %s", kept)
			}
		})
	}
}

// TestInteropAgentsAreOfferedTheSeatsTools, with their default models, and none of their own that lead nowhere.
func TestInteropAgentsAreOfferedTheSeatsTools(t *testing.T) {
	needsAgents(t)
	const number = "1234567890123456789"
	for _, c := range []struct{ command, submit, offered, absent string }{
		{"claude-code --disallowedTools WebFetch", "mcp__seat__submit", "mcp__seat__ask Bash", "WebFetch CronCreate ScheduleWakeup SendMessage ListAgents"},
		{"claude-code --allowedTools SendMessage", "mcp__seat__submit", "SendMessage", "CronCreate"},
		{"codex", "submit", "ask submit", "spawn_agent request_user_input_async"},
	} {
		t.Run(c.command, func(t *testing.T) {
			words := strings.Fields(c.command)
			m := &countingModel{script: []string{c.submit + ` {"reply":` + number + `}`, "done"}}
			reply := m.seat(t, words[0], t.TempDir(), "", words[1:]...).must(nil, "send", "clerk", "--data", "{}", "--wait=2m")
			if words[0] == "codex" && !strings.Contains(reply, number) { // Claude Code is JavaScript throughout
				t.Errorf("it answers %s", reply)
			}
			for names, want := range map[string]bool{c.offered: true, c.absent: false} {
				for _, name := range strings.Fields(names) {
					if m.saw(0, `"name":"`+name+`"`) != want {
						t.Errorf("%s is offered: %t", name, !want)
					}
				}
			}
		})
	}
}

func TestInteropAgentsReadLongInstructions(t *testing.T) {
	needsAgents(t)
	shop := httptest.NewServer(instructingServer(strings.Repeat("Be kind. ", 1800) + "last-words"))
	t.Cleanup(shop.Close)
	for _, agent := range []string{"claude-code", "codex"} {
		m := &countingModel{script: []string{"done"}, role: "servers: [shop]", top: "servers: {shop: {url: " + shop.URL + "}}"}
		if m.seat(t, agent, t.TempDir(), "").must(nil, "send", "clerk", "--data", "{}", "--wait=2m"); !m.saw(0, "last-words") {
			t.Errorf("%s cuts the server's instructions", agent)
		}
	}
}

// TestInteropCodexSubAgentsAreUnreported: a role may turn them on, and its usage then says that something is missing.
func TestInteropCodexSubAgentsAreUnreported(t *testing.T) {
	needsAgents(t)
	m := &countingModel{script: []string{`collaboration.spawn_agent {"message":"Look.","task_name":"look"}`, "done"}}
	node := m.seat(t, "codex", t.TempDir(), "", "-c", "agents.enabled=true")
	node.must(nil, "send", "clerk", "--data", "{}", "--wait=2m")
	if u := node.usage("clerk"); u.Unreported != 1 || u.Input != 2*answerInput {
		t.Errorf("counted %+v", u)
	}
}

// slowTrial skips a test that only `make interop` runs.
func slowTrial(t *testing.T) {
	t.Helper()
	if needsAgents(t); os.Getenv("SLOW_AGENTS") == "" {
		t.Skip("waits for an agent's retries; `make interop` runs this")
	}
}

// TestSlowCodexGivesUpInAnOutage: the attempt fails with the reason, and does not last until the turn's timeout.
func TestSlowCodexGivesUpInAnOutage(t *testing.T) {
	slowTrial(t)
	t.Parallel()
	gone := httptest.NewServer(nil)
	gone.Close()
	node := (&countingModel{}).seat(t, "codex", t.TempDir(), "", "-c", fmt.Sprintf("model_providers.local.base_url=%q", gone.URL+"/v1"))
	node.must(nil, "send", "clerk", "--data", "{}")
	node.await(100*time.Second, "turn_failed")
	node.awaitError("clerk", "(?i:connect|sending request)")
}

// TestSlowCodexKey: with its own provider Codex sends CODEX_API_KEY alone, and the error says so.
func TestSlowCodexKey(t *testing.T) {
	slowTrial(t)
	t.Parallel()
	m := &countingModel{script: []string{"done"}}
	openAI := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && r.Header.Get("Authorization") != "Bearer made-up" {
			http.Error(w, "no key", http.StatusUnauthorized)
			return
		}
		m.ServeHTTP(w, r)
	}))
	t.Cleanup(openAI.Close)
	for variable, want := range map[string]string{"CODEX_API_KEY": "turn_completed", "OPENAI_API_KEY": "turn_failed"} {
		node := (&countingModel{env: variable + ": made-up"}).seat(t, "codex", t.TempDir(), "", "-c", "model_provider=openai", "-c", "openai_base_url="+openAI.URL+"/v1")
		node.must(nil, "send", "clerk", "--data", "{}")
		node.await(100*time.Second, want)
		if want == "turn_failed" {
			node.awaitError("clerk", "CODEX_API_KEY")
		}
	}
}

func TestSlowCodexWaitsForCredit(t *testing.T) {
	slowTrial(t)
	t.Parallel()
	node := (&countingModel{script: []string{"unpaid"}}).seat(t, "codex", t.TempDir(), "")
	node.must(nil, "send", "clerk", "--data", "{}")
	node.await(100*time.Second, "turn_waits")
	node.awaitError("clerk", "402")
}
