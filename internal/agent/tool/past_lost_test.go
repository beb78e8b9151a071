package tool_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func TestCallsThatARestoreHasLost(t *testing.T) {
	// lost is a refund that may have had any of these arguments.
	lost := func(outcome events.CallOutcome, mayBe string) tool.Past {
		resembles := func(args json.RawMessage) bool { return strings.Contains(mayBe, string(args)) }
		return tool.Past{Tool: "refund", Outcome: outcome, Resembles: resembles}
	}
	made := lost(events.CallMade, "1")

	// A word of a script is the arguments of a refund, with ! if it is confirmed, and what becomes of it.
	for _, c := range []struct {
		agent, script string
		before        []tool.Past
	}{
		{"program", "2:made 1:refused 1:made", []tool.Past{made}},
		{"program", "1:refused 1:made", []tool.Past{lost(events.CallUnknown, "1")}},
		{"program", "1:made", []tool.Past{lost(events.CallFailed, "1")}},
		{"program", "1:refused 1:refused 1:made", []tool.Past{made, made}},
		{"program", "3:refused 2:refused 1:refused 3:made", []tool.Past{lost(events.CallMade, "123")}},
		{"model", "1:refused 1:made", []tool.Past{made}},
		{"model", "1:refused 1:made", []tool.Past{made, made, made}},
		{"program", "!1:made", []tool.Past{made, made, made}},
		{"model", "2:refused 3:refused 1:refused 2:made", []tool.Past{made}},
		{"service", "1:refused 1:refused 2:refused !1:made 1:refused", []tool.Past{made}},
	} {
		earlier := tool.NewEarlier(tool.Run{}, c.before, c.agent == "model")
		if c.agent == "service" {
			earlier.RequireConfirmation()
		}

		for i, word := range strings.Fields(c.script) {
			args, want, _ := strings.Cut(strings.TrimPrefix(word, "!"), ":")
			got := "made"
			call := func() {
				refund := tool.Tool{Name: "refund"}
				earlier.Recognize(refund, json.RawMessage(args))
				_, err, _ := earlier.Answer(refund, tool.SameCall("refund", json.RawMessage(args)))
				switch {
				case err != nil && strings.Contains(err.Error(), "as done"): // nothing shows that it is the same call
					got = "reported as done"
				case err != nil:
					got = "refused"
				}
			}

			if word[0] == '!' {
				earlier.Confirmed(call)
			} else {
				call()
			}
			if got != want {
				t.Errorf("%s, %q: call %d was %s", c.agent, c.script, i+1, got)
			}
		}
	}
}
