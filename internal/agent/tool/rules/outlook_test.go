package rules_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestUnknownTotalsAreNotTakenForZero(t *testing.T) {
	t.Parallel()
	c, err := company.Parse("company.yaml", []byte(`company: {name: Acme}
roles:
  - handle: dev
    runner: {exec: [a]}
    rules:
      - {tool: send, when: "args.eur > 500", then: deny}
      - {tool: send, when: "args.eur > 50", then: require_approval}
      - {tool: send, when: "args.eur > 1", total: {of: args.eur, day: 300}, then: require_approval}`))
	if err != nil {
		t.Fatal(err)
	}
	for eur, want := range map[string]rules.Fate{"1": rules.Allowed, "40": rules.Undecided, "60": rules.NeedsApproval, "501": rules.Denied} {
		got := rules.ForeseeUnheld(c, c.Roles[0], rules.Call{Tool: "send", Args: json.RawMessage(`{"eur":` + eur + `}`), At: time.Now()})
		if got.Fate != want || eur != "1" && (len(got.Totals) != 1 || got.Totals[0].Counted != nil) {
			t.Errorf("%s: got %+v, want %s and a total that is not known", eur, got, want)
		}
	}
}

func TestToolsThatTheRoleLacksAreNotOffered(t *testing.T) {
	t.Parallel()
	c, err := company.Parse("company.yaml", []byte(`company: {name: Acme}
servers: {shop: {command: [shop]}, bank: {command: [bank]}}
roles: [{handle: dev, runner: {exec: [a]}, servers: [shop], tools: {shop: [order]}}]`))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]rules.Fate{"shop__order": rules.Allowed, "shop__refund": rules.NotOffered, "bank__pay": rules.NotOffered} {
		if got := rules.ForeseeUnheld(c, c.Roles[0], rules.Call{Tool: name, Args: json.RawMessage(`{}`)}); got.Fate != want {
			t.Errorf("%s: got %+v, want %s", name, got, want)
		}
	}
}
