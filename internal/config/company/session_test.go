package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestSession(t *testing.T) {
	const claude = "agent: claude-code, prompt: Help., "
	for runner, want := range map[string]any{
		claude + "timeout: 1m":                                                0,
		claude + "session: conversation":                                      64 << 20,
		claude + "session: conversation, session_size: 200 MB":                200_000_000,
		"acp: [gemini, --acp], prompt: Help., session: conversation":          64 << 20,
		"agent: codex, prompt: Help., args: [-c, a=b], session: conversation": 64 << 20,
		"agent: codex, prompt: Help., args: [--cd=/x], session: conversation": "argument --cd",
		claude + "args: [-c], session: conversation":                          "argument -c",
		claude + "session: true":                                              "write conversation",
		claude + "session_size: 1GiB":                                         "add session: conversation",
		claude + "session: conversation, session_size: 64":                    "from 64KiB to 1GiB",
		claude + "session: conversation, session_size: 2GiB":                  "from 64KiB to 1GiB",
		"exec: [agent.sh], session: conversation":                             64 << 20,
		"model: {prompt: Help.}, session: conversation":                       "only for exec, cli, agent and acp",
	} {
		c, err := company.Parse("", []byte("company: {name: Acme}\nroles:\n  - {handle: dev, runner: {"+runner+"}}\n"))
		if refused, is := want.(string); is {
			if err == nil || !strings.Contains(err.Error(), refused) {
				t.Errorf("%s: got %v, want %q", runner, err, refused)
			}
		} else if err != nil || int(c.Roles[0].Runner.SessionSize) != want {
			t.Errorf("%s: got %+v (%v), want the size %d", runner, c.Roles, err, want)
		}
	}
}
