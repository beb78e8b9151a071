package tool_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// TestShown: what an agent is told of earlier calls is bounded, and the newest calls have their texts first.
func TestShown(t *testing.T) {
	long, short := json.RawMessage(`"`+strings.Repeat("x", 5_000)+`"`), json.RawMessage(`"`+strings.Repeat("x", 3_000)+`"`)
	before := []tool.Past{{Args: short}, {Args: short, Value: long}}
	for range 20 {
		before = append(before, tool.Past{Args: short})
	}
	shown := tool.Shown(before)
	if len(shown) != 22 || shown[0].Args != nil || shown[1].Value != nil || shown[21].Args == nil || before[0].Args == nil {
		t.Errorf("of %d calls, %d are shown, the first with %d bytes", len(before), len(shown), len(shown[0].Args))
	}
	for range 25 * 128 { // as many as attempts can make
		before = append(before, tool.Past{Tool: strings.Repeat("x", 64), Outcome: events.CallFailed, Why: strings.Repeat("x", 1_000)})
	}
	if line, err := json.Marshal(tool.Shown(before)); err != nil || len(line) > 200_000 {
		t.Errorf("%d calls take %d bytes of a turn: %v", len(before), len(line), err)
	}
}
