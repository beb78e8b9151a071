package program_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
)

func carriedScope(req runner.Request) string { return req.Baggage.Scope }

func TestACLIAgentKeepsNothingOfATurnWithAScope(t *testing.T) {
	t.Parallel()
	const script = `cat >/dev/null; printf %s "$KEEPS" > "$0/env"`
	for scope, want := range map[string]string{"": "all", "sender:kim": "nothing"} {
		agent, dir := scriptedCLI(t, program.CLIKinds["claude-code"], script)
		agent.Scope, agent.ScopedKind = carriedScope, agent.Kind
		agent.Kind.Env, agent.ScopedKind.Env = []string{"KEEPS=all"}, []string{"KEEPS=nothing"}
		req := runnertest.Request()
		req.Baggage.Scope = scope
		_, _ = agent.Run(t.Context(), req, &witness{t: t}) // it fails, for it lists no tools
		if got, err := os.ReadFile(filepath.Join(dir, "env")); string(got) != want {
			t.Errorf("in the scope %q it keeps %s (%v), want %s", scope, got, err, want)
		}
	}
}

func TestAnACPAgentKeepsNothingOfATurnWithAScope(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		scope   string
		forgets bool
	}{{}, {scope: "sender:kim"}, {forgets: true}} {
		agent, req := acpAgent(t, "env GEMINI_CLI_HOME", "say Home:", "tell")
		agent.Program = append(agent.Program, "gemini")
		agent.Scope, agent.Forgets, req.Baggage.Scope = carriedScope, c.forgets, c.scope
		reply, err := agent.Run(t.Context(), req, &witness{t: t})
		if scratch := strings.Contains(string(reply.JSON), agent.Folder.Path); err != nil || scratch != (c.scope != "" || c.forgets) {
			t.Errorf("with %+v its home is %s (%v)", c, reply.JSON, err)
		}
	}
}
