package acp_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/acp"
)

func TestCodexAsksAndUsesItsKey(t *testing.T) {
	for variable, logsIn := range map[string]bool{"CODEX_API_KEY=k": true, "OPENAI_API_KEY=k": true, "OPENAI_API_KEY=": false, "GEMINI_API_KEY=k": false} {
		got := acp.Defaults([]string{variable})
		if !slices.Contains(got, "INITIAL_AGENT_MODE=read-only") || slices.Contains(got, `DEFAULT_AUTH_REQUEST={"methodId":"api-key"}`) != logsIn {
			t.Errorf("with %s: got %q", variable, got)
		}
	}
}

func TestGeminiUsesItsKey(t *testing.T) {
	for variable, want := range map[string]bool{"GEMINI_API_KEY=k": true, "GEMINI_API_KEY=": false} {
		if got := acp.Defaults([]string{variable}); slices.Contains(got, "GEMINI_CLI_AUTH_OVERRIDE=gemini-api-key") != want {
			t.Errorf("with %s: got %q", variable, got)
		}
	}
}
