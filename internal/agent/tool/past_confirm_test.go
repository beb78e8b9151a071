package tool_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func TestOnlyAConfirmationAllowsACallInDoubt(t *testing.T) {
	made := tool.Past{Tool: "refund", Same: "a", Outcome: events.CallMade, Value: []byte("1")}
	erased := tool.Past{Tool: "refund", Same: "a", Outcome: events.CallMade}
	unknown := tool.Past{Tool: "refund", Same: "a", Outcome: events.CallUnknown}

	// A word is the arguments of a refund, with ! if it is confirmed, and what becomes of it.
	for script, before := range map[string][]tool.Past{
		"a:refused a:refused b:refused b:refused !b:made a:refused !a:made a:refused": {unknown},

		"b:refused b:refused a:replayed c:refused !c:made": {made},
		"a:replayed b:made":             {made},
		"a:refused a:refused b:refused": {erased},
		"!a:replayed a:refused":         {unknown, made},
		"a:made b:made":                 {{Tool: "refund", Same: "a", Outcome: events.CallFailed}},
	} {
		earlier := tool.NewEarlier(tool.Run{}, before, false)
		earlier.RequireConfirmation()

		for i, word := range strings.Fields(script) {
			same, want, _ := strings.Cut(strings.TrimPrefix(word, "!"), ":")
			call := func() {
				_, err, answered := earlier.Answer(tool.Tool{Name: "refund"}, same)
				if answered != (want != "made") || (err != nil) != (want == "refused") {
					t.Errorf("%s: at word %d, answered is %v: %v", script, i+1, answered, err)
				}
			}

			if word[0] == '!' {
				earlier.Confirmed(call)
			} else {
				call()
			}
		}
	}
}

func TestOnlyAModelsRewordedMailNeedsConfirmation(t *testing.T) {
	earlier := tool.NewEarlier(tool.Run{}, []tool.Past{{Tool: "send", Same: "made", Outcome: events.CallMade}}, false)
	earlier.RequireConfirmation()

	for _, want := range []bool{false, true, true} {
		if _, _, refused := earlier.Answer(tool.Tool{Name: "send", Once: true}, "other"); refused != want {
			t.Errorf("refused is %v, want %v", refused, want)
		}
		earlier.ExpectRewording()
	}
}

func TestOnlyAConfirmationPassesSeveralUnknownCallsOfAProgram(t *testing.T) {
	unknown := tool.Past{Tool: "refund", Same: "a", Outcome: events.CallUnknown}
	earlier := tool.NewEarlier(tool.Run{}, []tool.Past{unknown, unknown}, false)
	earlier.Confirmed(func() {
		if _, err, answered := earlier.Answer(tool.Tool{Name: "refund"}, "a"); answered {
			t.Errorf("the call was not made: %v", err)
		}
	})
}
