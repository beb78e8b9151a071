package graph_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/projections/erasure"
)

type eraseFunc func(context.Context, erasure.Request) (erasure.State, error)

func (f eraseFunc) Erase(ctx context.Context, r erasure.Request) (erasure.State, error) {
	return f(ctx, r)
}

func (eraseFunc) Copies(string) *erasure.Copies { return nil }

func TestErasuresAreForAdmins(t *testing.T) {
	w := acme(t)
	w.add(t, events.StreamFleet, events.ErasureRequested{ID: "e1", Kind: events.EraseSender, Subject: "s", By: "ann", Reason: "r"})
	for role, want := range map[string]string{"admin": "", "operate": "FORBIDDEN", "read": "FORBIDDEN", "send": "FORBIDDEN", "operate seats=dev": "FORBIDDEN"} {
		deps := w.deps(t)
		deps.Tokens = tokens(t, "ann:"+annsToken+" "+role)
		deps.Eraser = eraseFunc(func(context.Context, erasure.Request) (erasure.State, error) { return erasure.State{ID: "e1"}, nil })
		for _, query := range []string{`{ erasure(id: "e1") { id } }`, `{ erasures { edges { node { id } } } }`, `mutation { erase(sender: "ada", reason: "r") { id } }`} {
			if got := post(graph.New(deps), request(query, nil)); got.code() != want || strings.Contains(got.Raw, `"e1"`) != (want == "") {
				t.Errorf("%s asks %s: %s", role, query, got.Raw)
			}
		}
	}
}

func TestEraseAnswers(t *testing.T) {
	deps := acme(t).deps(t)
	deps.Eraser = eraseFunc(func(ctx context.Context, r erasure.Request) (erasure.State, error) {
		switch _, bounded := ctx.Deadline(); {
		case !bounded || r.Name == "lost":
			return erasure.State{}, events.ErrUnknown
		case r.DryRun:
			return erasure.State{Kind: r.Kind, By: r.By}, nil
		}
		return erasure.State{ID: "e1", Kind: r.Kind, By: r.By}, nil
	})
	for arguments, want := range map[string]string{
		`sender: "ada"`:                     `{"id":"e1","kind":"sender","by":"ann","done":false}`,
		`conversation: "c" dryRun: true`:    `{"id":null,"kind":"conversation","by":"ann","done":true}`,
		`sender: "email:Bob@x.org"`:         "it names the sender",
		`sender: "web:shop:user:42"`:        `"id":"e1"`,
		`sender: "lost"`:                    `"outcome":"unknown"`,
		``:                                  "write either sender or conversation",
		`sender: "ada" conversation: "c"`:   "write either sender or conversation",
		`sender: ""`:                        "0 bytes are not between",
		`conversation: "ada\nand the rest"`: "without control characters",
	} {
		if got := post(graph.New(deps), request(`mutation { erase(reason: "request 42 of bob@x.org" `+arguments+`) { id kind by done } }`, nil)); !strings.Contains(got.Raw, want) {
			t.Errorf("%s: got %s, want %s", arguments, got.Raw, want)
		}
	}
}

func TestEventsThatWereShownAreMaskedLater(t *testing.T) {
	w := acme(t)
	h := graph.New(w.deps(t))
	shown := func() string {
		return post(h, request(`{ events(filter: {types: ["turn-trigger-skipped"]}) { edges { node { data } } } }`, nil)).Raw
	}
	for _, who := range []string{"ada", "bob"} {
		w.add(t, events.StreamFleet, events.TriggerSkipped{Handle: "dev", Epoch: 1, Owner: nodeA, EventID: who[:1], Why: events.SkipPanicked, Detail: "about " + who})
	}
	before := shown()
	w.add(t, events.StreamFleet, events.ErasureFound{ID: "e1", Mail: []string{events.MailToken("dev", "a")}})
	if after := shown(); !strings.Contains(before, "about ada") || after != strings.Replace(before, "about ada", erasure.Gone, 1) {
		t.Errorf("before: %s\nafter: %s", before, after)
	}
}
