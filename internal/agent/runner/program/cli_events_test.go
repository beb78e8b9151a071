package program_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
)

// FuzzAgentEvents reads lines as Claude Code and Codex write them.
func FuzzAgentEvents(f *testing.F) {
	cases := map[string]string{
		`{"type":"assistant","message":{"id":"m","usage":{"input_tokens":100,"cache_read_input_tokens":1000,"cache_creation_input_tokens":10,"output_tokens":1}}}`: "{1110 1000 1 0 false 10}",
		`{"type":"result","total_cost_usd":0.5,"modelUsage":{"a":{"inputTokens":1,"cacheReadInputTokens":2},"b":{"cacheCreationInputTokens":4,"outputTokens":8}}}`: "&{7 2 8 0.5 true 4}",
		`{"type":"result","subtype":"error_max_turns","errors":["Out of turns"],"permission_denials":[{"tool_name":"Write"}]}`:                                     "[Write] error_max_turns: Out of turns",
		`{"type":"result","subtype":"success","is_error":true,"api_error_status":429}`:                                                                             "limited true",
		`{"type":"rate_limit_event","rate_limit_info":{"status":"rejected","resetsAt":1800000000}}`:                                                                time.Unix(1800000000, 0).Format(time.DateTime),
		`{"type":"turn.completed","usage":{"input_tokens":9,"cached_input_tokens":4,"cache_write_input_tokens":5,"output_tokens":3,"reasoning_output_tokens":2}}`:  "&{9 4 3 0 false 5}",
		`{"type":"item.started","item":{"type":"collab_tool_call"}}`:                                                                                               "unreported true",
		`{"type":"turn.failed","error":{"message":"You’ve hit your usage limit. Try again at Dec 28th, 2026 3:40 PM."}}`:                                           "limited true 2026-12-28 15:41:00",
		`{"type":"turn.failed","error":{"message":"You’ve hit your usage limit, try again at 9:05 AM."}}`:                                                          " 09:06:00",
		`{"type":"turn.failed","error":{"message":"exceeded retry limit, last status: 429 Too Many Requests"}}`:                                                    "limited true 0001",
	}
	for line := range cases {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if got := program.ReadLine("claude-code", line) + program.ReadLine("codex", line); !strings.Contains(got, cases[line]) {
			t.Errorf("%s: got %s, want %s", line, got, cases[line])
		}
	})
}
