package e2e_test

import (
	"fmt"
	"strings"
	"testing"
)

// TestSandboxedAgentsAskTheListedModels: Claude Code and Codex name a listed model themselves, so they shape their
// requests for it, and the proxy replaces nothing.
func TestSandboxedAgentsAskTheListedModels(t *testing.T) {
	needsAgents(t)
	const (
		claude   = `model_provider: anthropic, command: [claude, -p, --allowedTools, Agent], env: {CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC: "1"}, `
		subagent = `Agent {"description":"Look","prompt":"Look.","subagent_type":"general-purpose","model":"haiku","run_in_background":false}`
		sonnet   = "claude-sonnet-4-6"
		haiku    = "claude-haiku-4-5"
	)
	codex := fmt.Sprintf("model_provider: openai, models: [gpt-5.4, gpt-5.5], command: [sh, -c, %q, codex.sh", read(t, "../../examples/coding/codex.sh"))

	for name, c := range map[string]struct {
		sandbox       string
		script, asked []string
	}{
		"claude-code":            {claude + "models: [" + sonnet + "]", []string{subagent, "done"}, []string{sonnet, sonnet, sonnet}},
		"claude-code with Haiku": {claude + "models: [" + sonnet + ", " + haiku + "]", []string{subagent, "done"}, []string{sonnet, haiku, sonnet}},
		"codex":                  {codex + "]", []string{"done"}, []string{"gpt-5.4"}},
		"codex with --model":     {codex + ", --model, gpt-5.5]", []string{"done"}, []string{"gpt-5.5"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := &countingModel{script: c.script}
			shown := startProxiedSeat(t, m, "", c.sandbox).ended(t)
			if !strings.Contains(shown, "Done.") || strings.Contains(shown, "tenure: the model proxy") {
				t.Errorf("the agent has failed, or the proxy has changed a request:\n%s", shown)
			}

			for i, model := range c.asked {
				if !m.saw(i, `"model":"`+model+`"`) {
					t.Errorf("request %d of %d did not ask %s", i+1, m.requests.Load(), model)
				}
			}
		})
	}
}
