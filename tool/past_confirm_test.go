package tool_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/tool"
)

func TestARepeatConfirmsACallOfAService(t *testing.T) {
	earlier := tool.NewEarlier(tool.Run{}, []tool.Past{
		{Tool: "refund", Same: "made", Outcome: events.CallMade},
		{Tool: "refund", Same: "unknown", Outcome: events.CallUnknown},
	}, false)
	earlier.ExpectRewording()

	for _, same := range []string{"unknown", "another"} {
		for _, want := range []bool{true, false} {
			if _, _, refused := earlier.Answer(tool.Tool{Name: "refund"}, same); refused != want {
				t.Errorf("%s: refused is %v, want %v", same, refused, want)
			}
		}
	}
}
