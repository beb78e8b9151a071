package graph_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
)

func TestBothRoutesNameTheUserOfASendToken(t *testing.T) {
	const mutation = `mutation { sendMessage(handle: "ada", type: "task_assigned", data: {}, sender: {platform: "chat", id: "42"}) { id } }`
	for role, want := range map[string]events.Requester{
		"send":    {Sender: "token:ann/chat:42", Channel: "api", User: "42", Issuer: "token:ann"},
		"operate": {},
	} {
		w := acme(t)
		deps := w.deps(t)
		deps.Tokens = tokens(t, "ann:"+annsToken+" "+role)
		plain := httptest.NewRequest(http.MethodPost, "/seats/ada/mail?from=chat:42", strings.NewReader(`{}`))
		plain.Header.Set("Content-Type", "application/json")
		for i, r := range []*http.Request{request(mutation, nil), asAnn(plain)} {
			if got := post(graph.New(deps), r); len(w.sent) != i+1 || w.sent[i].Baggage.Requester != want {
				t.Fatalf("%s on %s: got %s, and sent %+v", role, r.URL, got.Raw, w.sent)
			}
		}
	}
}

func TestTheRequesterOfACheckedCall(t *testing.T) {
	const check = `query($who: RequesterInput) { checkCall(handle: "ada", tool: "send", arguments: "{}", requester: $who) { verdict } }`
	for name, c := range map[string]struct {
		who  vars
		want events.Requester
		code string
	}{
		"a user of the seat's chat": {who: vars{"user": "42"}, want: events.Requester{User: "42", Issuer: "web:ada"}},
		"a user of a token":         {who: vars{"user": "42", "issuer": "token:app"}, want: events.Requester{User: "42", Issuer: "token:app"}},
		"no user":                   {who: vars{"sender": "kim"}, want: events.Requester{Sender: "kim"}},
		"an issuer alone":           {who: vars{"issuer": "token:app"}, code: "BAD_REQUEST"},
		"a line break":              {who: vars{"user": "4\n2"}, code: "BAD_REQUEST"},
	} {
		var asked events.Requester
		deps := acme(t).deps(t)
		deps.Rules = func(_ context.Context, q rules.Question) (rules.Answer, error) {
			asked = q.Requester
			return rules.Answer{}, events.ErrUnavailable
		}
		if got := post(graph.New(deps), request(check, vars{"who": c.who})); got.code() != c.code || asked != c.want {
			t.Errorf("%s: the holder was asked about %+v, and the answer is %s", name, asked, got.Raw)
		}
	}
}
