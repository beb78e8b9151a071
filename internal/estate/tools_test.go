package estate_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
)

func TestATaskHasAScopeThatNamesNobody(t *testing.T) {
	s := &estate.Service{Deps: estate.Deps{Company: func() company.Company { return company.Company{} }}}
	stored := func(scope, call string) string {
		var c tool.Call
		c.Baggage.Scope, c.Baggage.Requester.Sender = scope, "email:kim@c.example"
		q := records.Request{
			Method: records.Add, Kind: events.EstateTask, Title: new("t"), Owner: new("billing"), By: records.BySeat("support"), Op: records.OpID(call),
		}
		if err := estate.ExtendChain(s, t.Context(), c, &q); err != nil {
			t.Fatal(err)
		}
		if q.Baggage.Requester != (events.Requester{}) {
			t.Errorf("a task keeps %+v", q.Baggage.Requester)
		}
		return q.Baggage.Scope
	}
	hers, his := stored("sender:email:kim@c.example", "1"), stored("conversation:lee", "2")
	if hers == "" || hers == his || strings.Contains(hers, "kim") || strings.Contains(his, "lee") {
		t.Errorf("the tasks of two customers have the scopes %q and %q", hers, his)
	}
	if got := stored("", "3"); got != "" {
		t.Errorf("a task of the company's own has the scope %q", got)
	}
}
