package tool_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func TestLeveled(t *testing.T) {
	for _, tc := range []struct {
		name  string
		fleet int
		runs  bool
	}{{tool.NameSend, level.Base, true}, {"new_tool", level.Base, false}, {"new_tool", level.Max, true}, {"shop__order", level.Base, true}} {
		ran := false
		one := tool.New(tc.name, "", true, func(context.Context, tool.Call, struct{}) (any, error) { ran = true; return nil, nil })
		if strings.Contains(tc.name, "__") {
			one.Hints = []byte("{}")
		}
		one = tool.Leveled(one, func(_ context.Context, needs int, what string) error { return level.Check(what, needs, tc.fleet) })
		kit, err := tool.NewKit(tool.Run{ID: "run"}, []tool.Tool{one})
		if err != nil {
			t.Fatal(err)
		}
		_, err = kit.Call(t.Context(), tc.name, []byte("{}"))
		refused := err != nil && strings.Contains(err.Error(), "NEEDS_UPGRADE")
		if ran != tc.runs || kit.Reached() != tc.runs || refused == tc.runs {
			t.Errorf("%+v: ran %v, reached outside %v, error %v", tc, ran, kit.Reached(), err)
		}
	}
}
