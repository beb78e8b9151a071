package session_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

func TestLayoutOf(t *testing.T) {
	for command, want := range map[string]string{
		"gemini --acp": "gemini", "/opt/bin/opencode acp": "opencode", "npx --yes @google/gemini-cli@0.72.0 --acp": "gemini",
		"node /x/gemini-cli/bundle/gemini.js": "gemini", "node /x/claude-agent-acp/dist/index.js": "claude", "npx -y @agentclientprotocol/codex-acp": "codex",
		"goose acp --provider gemini": "other", "": "other",
	} {
		if got := session.LayoutOf(strings.Fields(command)).Agent; got != want {
			t.Errorf("%q: got %s, want %s", command, got, want)
		}
	}
}

func TestScratchLinksFromTheUsualFolder(t *testing.T) {
	home := t.TempDir()
	for _, name := range []string{".claude.json", ".claude/settings.json", "own/.claude.json", "own/settings.json"} {
		must(t, os.MkdirAll(filepath.Join(home, filepath.Dir(name)), 0o700))
		must(t, os.WriteFile(filepath.Join(home, name), []byte(name), 0o600))
	}
	for set, want := range map[string]string{"": ".claude.json .claude/settings.json", home + "/own": "own/.claude.json own/settings.json"} {
		dir := t.TempDir()
		vars, err := session.Claude.Scratch(dir, []string{"HOME=/elsewhere", "HOME=" + home, "CLAUDE_CONFIG_DIR=" + set}, nil)
		must(t, err)
		if !slices.Contains(vars, "CLAUDE_CONFIG_DIR="+dir+"/state") || !slices.Contains(vars, "CLAUDE_SECURESTORAGE_CONFIG_DIR="+set) {
			t.Errorf("got the variables %q", vars)
		}
		first, _ := os.ReadFile(dir + "/state/.claude.json")
		second, _ := os.ReadFile(dir + "/state/settings.json")
		if got := string(first) + " " + string(second); got != want {
			t.Errorf("linked %s, want %s", got, want)
		}
	}
}
