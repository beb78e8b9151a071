package toolserver_test

import (
	"slices"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
)

func TestListedHasTheNextTurnsToolsAndReplacesNoServer(t *testing.T) {
	t.Parallel()
	b := upWith(t, bankAt(mcptest.New(t, nil)))
	lists := func(name string) bool {
		return slices.ContainsFunc(b.Listed("writer"), func(t tool.Tool) bool { return t.Name == name })
	}
	if !lists("bank__pay") || b.Listed("elsewhere") != nil {
		t.Errorf("it lists %d tools, and %d of a seat that is not here", len(b.Listed("writer")), len(b.Listed("elsewhere")))
	}
	kit := b.turn()
	b.desire(bankAt(mcptest.New(t, mcptest.Handlers{"tools/list": replies(mcptest.Tools("new"))})))
	b.Applied()
	b.Settled()
	if lists("bank__pay") || !lists("bank__new") {
		t.Error("it does not list the tools of the new revision")
	}
	if _, err := kit.Call(t.Context(), "bank__pay", nil); err != nil {
		t.Errorf("the turn under way: %v", err)
	}
}

func TestRelistHasCurrentToolsOrNone(t *testing.T) {
	t.Parallel()
	var list atomic.Value
	list.Store(mcptest.Tools("old"))
	b := upWith(t, bankAt(mcptest.New(t, mcptest.Handlers{"tools/list": func(r *mcptest.Request) { r.Reply(list.Load().(string)) }})))

	list.Store(mcptest.Tools("new"))
	if got := b.Relist(t.Context(), "writer"); len(got) != 1 || got[0].Name != "bank__new" {
		t.Errorf("after a deployment: %v", got)
	}

	list.Store(`{"tools":1}`)
	if got := b.Relist(t.Context(), "writer"); got != nil {
		t.Errorf("of a server that fails: %v", got)
	}

	b = upWith(t, bankAt(mcptest.New(t, nil)))
	b.desire(bankAt(mcptest.New(t, mcptest.Handlers{"tools/list": replies(`{"tools":1}`)})))
	b.Applied()
	if got := b.Relist(t.Context(), "writer"); got != nil {
		t.Errorf("of a server that was not replaced: %v", got)
	}
}
