package node_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/projections"
)

// longWinded replies with more than the views keep.
type longWinded struct{}

func (longWinded) Traits() runner.Traits { return runner.Traits{} }

func (longWinded) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	return runner.Reply{JSON: []byte(`"` + strings.Repeat("x", projections.MaxReply) + `END"`)}, nil
}

func TestCallersGetALongReply(t *testing.T) {
	with := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return longWinded{} } }
	whileWatched(t, narratorDoc, with, func(t *testing.T, w *watched) {
		for _, c := range []struct{ id, line, body string }{
			{"m", "POST /seats/support/mail?wait=1m", `{}`},
			{"n", streamMail, `{}`},
			{"", "GET /seats/support/completions/m", ""},
			{"", "GET /seats/support/completions/m?follow=true", ""},
			{"", "POST /graphql", `{"query":"{completion(handle: \"support\", eventId: \"m\") {reply}}"}`},
		} {
			header := map[string][]string{"Authorization": {"Bearer " + memoryToken}, "Content-Type": {"application/json"}}
			if c.id != "" {
				header["Idempotency-Key"] = []string{c.id}
			}
			if got := w.front.API.Listener.(*memoryListener).request(c.line, c.body, header); !strings.Contains(got, `xEND"`) {
				t.Errorf("%s: got %.400s", c.line, got)
			}
		}
	})
}
