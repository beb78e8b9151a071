package turn_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// TestReplyThatCannotBeKept proves that a turn is done, and its record can be read, whatever its agent replies.
func TestReplyThatCannotBeKept(t *testing.T) {
	for reply, why := range map[string]string{
		strings.Repeat("[", 9_999) + strings.Repeat("]", 9_999): "nested more than 500 levels deep",
		"\"K\xf6ln\"": "not UTF-8",
	} {
		synctest.Test(t, func(t *testing.T) {
			f, a := fleetOf(t), &agent{}
			a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
				return runner.Reply{JSON: json.RawMessage(reply)}, nil
			})
			sit(t, f, a)
			send(t, f, "e1")
			f.Advance(time.Second)
			if c, ok := completed(t, f, "e1"); !ok || c.Reply != nil || !strings.Contains(c.Why, why) {
				t.Errorf("recorded: %t, %.200s, %q", ok, c.Reply, c.Why)
			}
		})
	}
}
