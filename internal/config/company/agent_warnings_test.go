package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestAgentWarnings(t *testing.T) {
	const scoped = ", memory: {scope: sender}"
	for role, want := range map[string]string{
		`{agent: claude-code, prompt: "Follow @docs/style.md."}`:                                          `"@docs/style.md"`,
		`{agent: claude-code, prompt: "Follow @style.md"}, env: {CLAUDE_CODE_DISABLE_FILE_MENTIONS: "0"}`: "",
		`{agent: claude-code, prompt: "Thank @ann. Write to ann@shop.example."}`:                          "",
		`{agent: codex, prompt: "Follow @style.md"}`:                                                      "",
		`{agent: claude-code, prompt: Help., args: [--continue]}`:                                         "",
		`{agent: claude-code, prompt: Help., args: [--continue]}` + scoped:                                "--continue would show",
		`{agent: codex, prompt: Help., args: [resume, --last, "-"]}` + scoped:                             "--last would show",
		`{agent: codex, prompt: Help., args: [-c, a=b], session: conversation}` + scoped:                  "",
	} {
		document := []byte("company: {name: Acme}\nroles:\n  - {handle: a, runner: " + role + "}")
		if _, err := company.Parse("c.yaml", document); err != nil {
			t.Fatal(err)
		}
		if got := company.Warnings("c.yaml", document); (len(got) == 0) != (want == "") || want != "" && !strings.Contains(got.Error(), want) {
			t.Errorf("%s: got %v, want %q", role, got, want)
		}
	}
}

func TestCodexACPThatMayNotWriteIsWarnedOf(t *testing.T) {
	const runner = `{acp: [npx, -y, "@agentclientprotocol/codex-acp@2"], prompt: Help.`
	for role, want := range map[string]bool{
		runner + "}":                                   true,
		runner + ", permit: [edit]}":                   true,
		runner + ", permit: [execute]}":                true,
		runner + ", permit: [edit, execute]}":          false,
		runner + "}, env: {INITIAL_AGENT_MODE: agent}": false,
		"{acp: [gemini, --acp], prompt: Help.}":        false,
	} {
		document := []byte("company: {name: Acme}\nroles:\n  - {handle: a, runner: " + role + "}")
		if _, err := company.Parse("c.yaml", document); err != nil {
			t.Fatal(err)
		}
		if got := company.Warnings("c.yaml", document); strings.Contains(got.Error(), "starts read-only") != want {
			t.Errorf("%s: got %v", role, got)
		}
	}
}
