package tool_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/tool"
)

func TestOnlyAConfirmationAllowsACallInDoubt(t *testing.T) {
	// A word is the arguments of a refund, with + if it is to be made, or ! and the tool to confirm.
	for _, script := range []string{
		"unknown unknown !refund +unknown unknown",
		"made made",
		"other other !refund +other other",
		"!refund other other",
		"other !cancel other",
		"a b !refund +b a",
		"a !refund b b",
		"made unknown +other unknown made",
	} {
		earlier := tool.NewEarlier(tool.Run{}, []tool.Past{
			{Tool: "refund", Same: "made", Outcome: events.CallMade},
			{Tool: "refund", Same: "unknown", Outcome: events.CallUnknown},
		}, false)
		earlier.RequireConfirmation()

		for i, word := range strings.Fields(script) {
			if name, confirms := strings.CutPrefix(word, "!"); confirms {
				earlier.Confirm(name)
				continue
			}

			same, made := strings.CutPrefix(word, "+")
			if _, _, refused := earlier.Answer(tool.Tool{Name: "refund"}, same); refused == made {
				t.Errorf("%s: at word %d, refused is %v", script, i+1, refused)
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
