package program_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

// acting notes that a runner has said that its agent acted outside.
type acting struct {
	runnertest.Calls
	acted bool
}

func (a *acting) Acted() { a.acted = true }

// listing notes that a runner has said that its program asked for the tools.
type listing struct {
	runnertest.Calls
	listed bool
}

func (l *listing) ListedTools() { l.listed = true }

func TestExecSaysThatAProgramHasListedItsTools(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]bool{"list_tools": true, "recall": false} {
		e, _ := execOf(t)
		e.Program = []string{"sh", "-c", `read -r turn; echo '{"type":"call","id":"1","tool":"` + name + `"}'; read -r result; echo '{"type":"done"}'`}

		calls := &listing{}
		if _, err := e.Run(t.Context(), runnertest.Request(), calls); err != nil || calls.listed != want {
			t.Errorf("after %s it counts as having listed them: %t; the run ended with %v", name, calls.listed, err)
		}
	}
}

// Each agent ends without an answer, as when its provider fails.
func TestAShellCommandIsAnOutsideCall(t *testing.T) {
	t.Parallel()
	uses := func(name string) string {
		return `{"type":"assistant","message":{"content":[{"type":"tool_use","id":"1","name":"` + name + `"}]}}`
	}
	const denied = `{"type":"result","is_error":true,"permission_denials":[{"tool_name":"Bash"}]}`

	for name, c := range map[string]struct {
		agent string
		lines []string
		want  bool
	}{
		"a command without an end": {"claude-code", []string{uses("Bash")}, true},
		"its own server":           {"claude-code", []string{uses("mcp__bank__pay")}, true},
		"files":                    {"claude-code", []string{uses("Read"), uses("Edit")}, false},
		"the seat's tools":         {"claude-code", []string{uses("mcp__seat__recall")}, false},
		"a denied command":         {"claude-code", []string{uses("Bash"), denied}, false},
		"one of two is denied":     {"claude-code", []string{uses("Bash"), uses("Bash"), denied}, true},
		"a command of Codex":       {"codex", []string{`{"type":"item.started","item":{"id":"1","type":"command_execution"}}`}, true},
		"a patch of Codex":         {"codex", []string{`{"type":"item.completed","item":{"id":"1","type":"file_change"}}`}, false},
	} {
		agent, _ := scriptedCLI(t, program.CLIKinds[c.agent], "cat >/dev/null; cat <<'END'\n"+strings.Join(c.lines, "\n")+"\nEND")
		calls := &acting{}
		if _, err := agent.Run(t.Context(), runnertest.Request(), calls); err == nil || calls.acted != c.want {
			t.Errorf("%s: it counts as an outside call: %t; the run ended with %v", name, calls.acted, err)
		}
	}
}

func TestACommandOfAnACPAgentIsAnOutsideCall(t *testing.T) {
	t.Parallel()
	delegated := func(fields string) string {
		return `raw {"jsonrpc":"2.0","method":"session/update","params":{"sessionId":"sub","update":{"sessionUpdate":"tool_call","toolCallId":"1",` + fields + `}}}`
	}

	for name, c := range map[string]struct {
		step   string
		permit []string
		want   bool
	}{
		"permitted":      {askToExecute, []string{"execute"}, true},
		"denied":         {askToExecute, nil, false},
		"without asking": {`update {"sessionUpdate":"tool_call","toolCallId":"1","title":"ls","kind":"execute"}`, nil, true},
		"a read":         {`update {"sessionUpdate":"tool_call","toolCallId":"1","title":"a","kind":"read","status":"completed"}`, nil, false},

		"its own server":        {`update {"sessionUpdate":"tool_call","toolCallId":"1","title":"bank_pay","status":"completed"}`, nil, true},
		"a sub-agent's command": {delegated(`"title":"ls","kind":"execute"`), nil, true},
		"a sub-agent's server":  {delegated(`"title":"bank_pay","kind":"other"`), nil, true},
		"a sub-agent's read":    {delegated(`"title":"a","kind":"read"`), nil, false},
	} {
		agent, req := acpAgent(t, c.step, "exit")
		agent.Permit = c.permit
		calls := &acting{}
		if _, err := agent.Run(t.Context(), req, calls); err == nil || calls.acted != c.want {
			t.Errorf("%s: it counts as an outside call: %t; the run ended with %v", name, calls.acted, err)
		}
	}
}
