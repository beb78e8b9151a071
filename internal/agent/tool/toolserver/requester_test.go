package toolserver_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

func TestOnlyAServerThatAsksGetsTheRequester(t *testing.T) {
	t.Parallel()
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		meta, _ := json.Marshal(r.Params.Meta)
		r.Reply(mcptest.Text(strings.ReplaceAll(string(meta), `"`, "")))
	}})
	b := upWith(t, bankAt(s), toolserver.Spec{Name: "shop", URL: s.URL, PassRequester: true})
	who := events.Requester{Sender: "kim", Channel: "web", User: "42", Issuer: "web:writer"}
	kit, _ := tool.NewKit(tool.Run{ID: "run", Baggage: events.Baggage{Requester: who}}, b.Tools("writer"))
	for name, want := range map[string]string{
		"bank__pay": "null",
		"shop__pay": "{io.github.seat-tenure/requester:{channel:web,issuer:web:writer,sender:kim,user:42}}",
	} {
		if got, err := kit.Call(t.Context(), name, []byte(`{}`)); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%s got the _meta %s, %v; want %s", name, got, err, want)
		}
	}
}

func TestATracedCallKeepsItsRequester(t *testing.T) {
	t.Parallel()
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		meta, _ := json.Marshal(r.Params.Meta)
		r.Reply(mcptest.Text(strings.ReplaceAll(string(meta), `"`, "")))
	}})
	b := upWith(t, toolserver.Spec{Name: "shop", URL: s.URL, PassRequester: true})
	kit, _ := tool.NewKit(tool.Run{ID: "run"}, b.Tools("writer"))
	ctx, _ := tracing.Tracer{}.StartAttempt(t.Context(), tracing.Attempt{Parent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"})
	const want = "{io.github.seat-tenure/requester:{},traceparent:00-4bf92f35"
	if got, err := kit.Call(ctx, "shop__pay", []byte(`{}`)); err != nil || !strings.Contains(string(got), want) {
		t.Errorf("got the _meta %s, %v; want %s", got, err, want)
	}
}
