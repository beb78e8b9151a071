package program_test

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestForSeat(t *testing.T) {
	t.Parallel()
	const all = "claude --disallowedTools=CronCreate,CronDelete,CronList,ScheduleWakeup,SendMessage,ListAgents -p"
	for _, c := range []struct {
		agent, args string
		want        string // … stands for the rest of the kind's own arguments
	}{
		{"claude-code", "--continue --model m -c", all + "… --model m"},
		{"claude-code", "--append-system-prompt SendMessage", all + "… --append-system-prompt SendMessage"},
		{"claude-code", "--tools=Read,CronList --allowedTools Bash SendMessage",
			"claude --disallowedTools=CronCreate,CronDelete,ScheduleWakeup,ListAgents -p… --tools=Read,CronList --allowedTools Bash SendMessage"},
		{"codex", "-m m --ephemeral", "codex exec… -m m --ephemeral"},
		{"codex", "resume --last --all -", "codex exec… -"},
	} {
		kind := program.CLIKinds[c.agent]
		args := strings.Fields(c.args)
		got := strings.Replace(strings.Join(kind.ForSeat(args).Program, " "), " "+strings.Join(kind.Program[2:], " "), "…", 1)
		if got != c.want || strings.Join(args, " ") != c.args {
			t.Errorf("%s: got %s, want %s; the role's are now %q", c.args, got, c.want, args)
		}
	}
}

// scriptedCLI returns an agent of that kind whose program is a shell script, and the folder that the script has as $0.
func scriptedCLI(t *testing.T, kind program.CLIKind, script string) (program.CLI, string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	e, _ := execOf(t)
	dir := t.TempDir()
	e.Program, e.Folder, kind.Program = []string{"sh"}, subprocess.Folder{Path: t.TempDir()}, []string{"sh", "-c", script, dir}
	return program.CLI{Exec: e, Kind: kind, Gateway: gateway.New(l)}, dir
}

// TestAgentsReadNoMentions: whatever strangers write, the turn line has no @, and decodes to what they wrote.
func TestAgentsReadNoMentions(t *testing.T) {
	t.Parallel()
	random, pieces := rand.New(rand.NewPCG(1, 2)), []string{"@", `\`, `\u0040`, `"`, " ", "\n", "../a.txt", "é"}
	var text string
	for range 2000 {
		text += pieces[random.IntN(len(pieces))]
	}
	quoted, _ := json.Marshal(text)
	for name, kind := range map[string]program.CLIKind{"claude-code": program.CLIKinds["claude-code"], "another": program.OtherCLI(nil, nil, "")} {
		agent, dir := scriptedCLI(t, kind, `cat > "$0/read"`)
		agent.Task = "Follow @style.md."
		req := runnertest.Request()
		req.Events = []runner.TriggerEvent{{Data: quoted, SenderName: text}}
		req.Thread, req.Remembers = quoted, func() json.RawMessage { return quoted }
		_, _ = agent.Run(t.Context(), req, &witness{t: t}) // it fails, for it lists no tools
		read, _ := os.ReadFile(filepath.Join(dir, "read"))
		task, line, _ := strings.Cut(string(read), "\n\n")
		var got struct {
			Events         []struct{ Data string }
			Thread, Memory string
		}
		err := json.Unmarshal([]byte(line), &got)
		if err != nil || task != agent.Task || strings.Contains(line, "@") || got.Events[0].Data != text || got.Thread != text || got.Memory != text {
			t.Errorf("%s read %.300s (%v)", name, read, err)
		}
	}
}

// TestClaudeCodeVariables: a role can turn on what is off by default, but not memory that would cross scopes.
func TestClaudeCodeVariables(t *testing.T) {
	t.Parallel()
	on := []string{"CLAUDE_CODE_DISABLE_FILE_MENTIONS=0", "CLAUDE_CODE_DISABLE_AUTO_MEMORY=0"}
	for _, c := range []struct {
		role []string
		want string
	}{{nil, "11"}, {on, "01"}} {
		agent, dir := scriptedCLI(t, program.CLIKinds["claude-code"].ForSeat(nil),
			`cat >/dev/null; printf %s "$CLAUDE_CODE_DISABLE_FILE_MENTIONS$CLAUDE_CODE_DISABLE_AUTO_MEMORY" > "$0/env"`)
		agent.Env = func(context.Context) (program.Env, error) { return program.Env{Vars: c.role}, nil }
		_, _ = agent.Run(t.Context(), runnertest.Request(), &witness{t: t}) // it fails, for it lists no tools
		if got, err := os.ReadFile(filepath.Join(dir, "env")); string(got) != c.want {
			t.Errorf("with %q: got %s (%v), want %s", c.role, got, err, c.want)
		}
	}
}

func TestEmptyCreditIsALimit(t *testing.T) {
	t.Parallel()
	const (
		unpaid = `{"type":"assistant","message":{"id":"a"},"error":"billing_error"}` + "\n"
		works  = `{"type":"assistant","message":{"id":"b","usage":{"input_tokens":5}}}` + "\n"
		fails  = `{"type":"result","subtype":"success","is_error":true,"api_error_status":400,"result":"No."}`
	)
	for _, c := range []struct {
		agent, lines string
		want         bool
	}{
		{"claude-code", works + unpaid + fails, true},
		{"claude-code", unpaid + works + fails, false},
		{"claude-code", strings.Replace(fails, "400", "402", 1), true},
		{"codex", `{"type":"turn.failed","error":{"message":"unexpected status 402 Payment Required"}}`, true},
		{"codex", `{"type":"turn.failed","error":{"message":"unexpected status 401 Unauthorized"}}`, false},
	} {
		agent, _ := scriptedCLI(t, program.CLIKinds[c.agent], "cat >/dev/null; echo '"+c.lines+"'")
		_, err := agent.Run(t.Context(), runnertest.Request(), &witness{t: t})
		if err == nil || runnertest.IsLimit(err) != c.want || strings.Contains(c.lines, "401") != strings.Contains(err.Error(), "CODEX_API_KEY") {
			t.Errorf("%s: got %v, want a limit: %t", c.lines, err, c.want)
		}
	}
}
