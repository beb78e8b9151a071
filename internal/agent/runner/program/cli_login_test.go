package program_test

import (
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// renews does what Claude Code and Codex do: it makes a lock beside the login's real file, and replaces that file.
const renews = `#!/bin/sh -e
cat >/dev/null
login=$(realpath "$CLAUDE_SECURESTORAGE_CONFIG_DIR/.credentials.json")
cat "$login" >&2
mkdir "$login.lock"
printf '{"o":{"expiresAt":2}}' >"$login.tmp"
mv "$login.tmp" "$login"`

func TestAnIsolatedAgentRenewsTheUsersLogin(t *testing.T) {
	const old, renewed = `{"o":{"expiresAt":1}}`, `{"o":{"expiresAt":2}}`
	for name, hidden := range map[string]bool{"by default": false, "unless that is hidden": true} {
		t.Run(name, func(t *testing.T) {
			home := isolationtest.Dir(t)
			isolationtest.Write(t, home, map[string]string{".claude/.credentials.json": old, "bin/claude": renews})
			t.Setenv("HOME", home)
			t.Setenv("CLAUDE_CONFIG_DIR", "")
			t.Setenv("CLAUDE_SECURESTORAGE_CONFIG_DIR", "")
			agent, _ := scriptedCLI(t, program.CLIKinds["claude-code"], "")
			agent.Kind.Program = []string{home + "/bin/claude"}

			var data string
			agent.Exec, data = isolatedShell(t, "")
			want := renewed
			if hidden {
				agent.Isolation = isolated(nodeconfig.Config{DataDir: data, Confine: nodeconfig.ConfineSection{Hide: []string{home + "/.claude"}}})
				want = old
			}

			_, err := agent.Run(t.Context(), runnertest.Request(), &witness{t: t}) // it fails, for it lists no tools
			if err == nil || strings.Contains(err.Error(), old) == hidden {
				t.Errorf("got %v", err)
			}

			login, _ := os.ReadFile(home + "/.claude/.credentials.json")
			if entries, _ := os.ReadDir(home + "/.claude"); string(login) != want || len(entries) != 1 {
				t.Errorf("it left the login %s, in %v", login, entries)
			}
		})
	}
}
