package tool_test

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

func TestSuspendStopsOnlyTheToolItNames(t *testing.T) {
	answering := func(name, answer string) tool.Tool {
		return tool.OfServer(tool.Tool{Name: name}, func(context.Context, json.RawMessage) (json.RawMessage, error) { return []byte(answer), nil })
	}
	never, asks := func(json.RawMessage) bool { return false }, answering("", `"asked"`)
	refund, order := tool.Suspending(answering("refund", `"made"`), never, asks), tool.Suspending(answering("order", `"made"`), never, asks)
	kit, _ := tool.NewKit(tool.Run{ID: "run"}, []tool.Tool{refund, order})
	for name, want := range map[string]string{"refund": `"asked"`, "order": `"made"`} {
		if got, err := kit.Call(refund.Suspend(t.Context()), name, []byte(`{}`)); string(got) != want {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
}

func TestAServersToolGetsTheRequesterOfItsRun(t *testing.T) {
	kim, got := events.Requester{User: "42", Issuer: "web:dev"}, events.Requester{}
	refund := tool.OfServerFor(tool.Tool{Name: "refund"}, func(_ context.Context, who events.Requester, _ json.RawMessage) (json.RawMessage, error) {
		got = who
		return []byte(`{}`), nil
	})
	kit, _ := tool.NewKit(tool.Run{ID: "run", Baggage: events.Baggage{Requester: kim}}, []tool.Tool{refund})
	if _, err := kit.Call(t.Context(), "refund", []byte(`{}`)); err != nil || got != kim {
		t.Errorf("got %+v, %v", got, err)
	}
}
