package program_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

func TestAgentsShowTheirOwnWordsAndTools(t *testing.T) {
	t.Parallel()
	const begins = `{"type":"stream_event","event":{"type":"message_start"}}`
	delta := func(parent, delta string) string {
		return `{"type":"stream_event","parent_tool_use_id":` + parent + `,"event":{"type":"content_block_delta","delta":` + delta + `}}`
	}
	message := func(blocks string) string { return `{"type":"assistant","message":{"content":[` + blocks + `]}}` }
	for name, c := range map[string]struct {
		agent string
		lines []string
		want  string
	}{
		"in pieces": {"claude-code", []string{
			begins, delta("null", `{"type":"thinking_delta","thinking":"§"}`), delta("null", `{"type":"text_delta","text":"Half"}`),
			begins, delta("null", `{"type":"text_delta","text":"Looking."}`), message(`{"type":"text","text":"Looking."}`),
			message(`{"type":"tool_use","id":"1","name":"Task"},{"type":"tool_use","id":"2","name":"mcp__seat__recall"}`),
			delta(`"1"`, `{"type":"text_delta","text":"§ of a sub-agent"}`),
			`{"type":"user","message":{"content":[{"type":"tool_result","tool_use_id":"2","content":"§"}]}}`,
			begins, `{"type":"assistant","error":"unknown","message":{"content":[{"type":"text","text":"API Error: §"}]}}`,
		}, "[{text Half} {reset } {text Looking.} {step Task}]"},
		"whole": {"claude-code", []string{
			message(`{"type":"thinking","thinking":"§"}`), message(`{"type":"text","text":"One"}`), message(`{"type":"text","text":"Two"}`),
		}, "[{text One} {reset } {text Two}]"},
		"items": {"codex", []string{
			`{"type":"item.completed","item":{"id":"0","type":"reasoning","text":"§"}}`,
			`{"type":"item.started","item":{"id":"1","type":"mcp_tool_call","server":"seat","tool":"recall"}}`,
			`{"type":"item.started","item":{"id":"2","type":"mcp_tool_call","server":"docs","tool":"find"}}`,
			`{"type":"item.completed","item":{"id":"2","type":"mcp_tool_call","server":"docs","tool":"find"}}`,
			`{"type":"item.completed","item":{"id":"3","type":"agent_message","text":"Found."}}`,
		}, "[{step mcp__docs__find} {text Found.}]"},
	} {
		var shown []preview.Event
		ctx := preview.With(t.Context(), preview.NewWriter(func(e preview.Event) { shown = append(shown, e) }))
		agent, _ := scriptedCLI(t, program.CLIKinds[c.agent], "cat >/dev/null; cat <<'END'\n"+strings.Join(c.lines, "\n")+"\nEND")
		_, _ = agent.Run(ctx, runnertest.Request(), &witness{t: t}) // it fails, for it lists no tools
		if got := fmt.Sprint(shown); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
