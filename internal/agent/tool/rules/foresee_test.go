package rules_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// shopTools has a tool that takes the customer as a number, and one that takes none.
func shopTools() []tool.Tool {
	return []tool.Tool{{Name: refund, Args: schema(`,"customer":{"type":"integer"}`)}, {Name: "shop__search", Args: schema("")}}
}

func (d *desk) foresee(call string) rules.Outlook {
	name, args, _ := strings.Cut(call, " ")
	d.call.Tool, d.call.Args = name, json.RawMessage(args)
	return rules.Foresee(d.c, d.c.Roles[0], shopTools(), d.call)
}

func TestForesee(t *testing.T) {
	for name, c := range map[string]struct {
		keys, call string
		fate       rules.Fate
		says       string // in the rule, the reason or the arguments
	}{
		"no server has the tool":  {tiers, `shop__cancel {}`, rules.NotOffered, "no server of the seat"},
		"it lacks the argument":   {bound, `shop__search {}`, rules.NotOffered, "bound argument customer"},
		"the role leaves it out":  {"seat_tools: [ask]", `send {}`, rules.NotOffered, "does not have this tool"},
		"the role has chosen it":  {"seat_tools: [ask]", `ask {}`, rules.Allowed, ""},
		"bound as the tool wants": {bound, `shop__refund {"customer":"7"}`, rules.Allowed, `{"customer":42}`},
		"a rule asks":             {tiers, `shop__refund {"amount":51}`, rules.NeedsApproval, "rules[0]"},
		"approve asks":            {tiers + ", approve: [shop__refund]", `shop__refund {"amount":1}`, rules.NeedsApproval, "approve"},
		"a rule denies":           {tiers + ", approve: [shop__refund]", `shop__refund {"amount":501}`, rules.Denied, "Call us."},
		"a rule of another tool":  {tiers, `shop__search {"amount":501}`, rules.NeedsApproval, "rules[2]"},
	} {
		d := deskWith(t, c.keys)
		d.call.Requester = ada
		if got := d.foresee(c.call); got.Fate != c.fate || !strings.Contains(got.Rule+got.Reason+got.Args, c.says) {
			t.Errorf("%s: got %+v, want %s and %q", name, got, c.fate, c.says)
		}
	}
}

func TestForeseeCountsOnlyThisPeriod(t *testing.T) {
	d := deskWith(t, daily)
	d.want(t, "m", 70)
	for days, want := range []float64{70, 0} {
		d.call.At = noon.AddDate(0, 0, days)
		got := d.foresee(`shop__refund {"amount":40}`).Totals
		if len(got) != 1 || got[0].Counted == nil || *got[0].Counted != want || got[0].Adds != 40 || got[0].Limit != 100 {
			t.Errorf("after %d days: got %+v, want %v counted", days, got, want)
		}
	}
}

func TestWithheldNamesOnlyToolsThatLackABoundArgument(t *testing.T) {
	got := rules.Withheld(deskWith(t, bound).c.Roles[0], append(shopTools(), tool.Tool{Name: "bank__pay"}, tool.Tool{Name: "shop__ping"}))
	if want := []rules.WithheldTool{{Tool: "shop__search", Argument: "customer"}, {Tool: "shop__ping", Argument: "customer"}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestBindDeniesWhatTheRequesterLacks(t *testing.T) {
	for _, c := range []struct {
		field string
		who   events.Requester
		says  string
	}{
		{"sender", events.Requester{Channel: "api"}, "needs the requester's sender"},
		{"channel", events.Requester{Sender: "kim"}, "needs the requester's channel"},
		{"user", events.Requester{Sender: "kim"}, "sign in"},
		{"issuer", events.Requester{User: "42", Issuer: "token:other"}, "sign in"},
	} {
		d := deskWith(t, strings.Replace(bound, "user", c.field, 1))
		d.call.Requester = c.who
		if v := d.check(`{"customer":"7"}`); v.Then != company.Deny || v.Rule != "bind" || !strings.Contains(v.Reason, c.says) {
			t.Errorf("%s: got %q by %q: %s", c.field, v.Then, v.Rule, v.Reason)
		}
	}
}

// The rules have no condition, which would fail and so deny the call anyway.
func TestArgumentsThatAreNoObjectAreDenied(t *testing.T) {
	if v := deskWith(t, `rules: [{tool: shop__refund, total: {day: 9}, then: require_approval}]`).check(`[1]`); v.Then != company.Deny {
		t.Errorf("got %+v", v)
	}
}

func TestAnAmountThatIsNotKnownCountsAsTooMuch(t *testing.T) {
	deskWith(t, daily).want(t, "wwm", `"forty"`, "null", 100)
}

func TestACallCountsIfItsConditionCannotBeEvaluated(t *testing.T) {
	v := deskWith(t, `rules: [{tool: shop__refund, when: "args.amount > 10", total: {day: 2}, then: require_approval}]`).check(`{}`)
	if v.Then != company.RequireApproval || len(v.Totals) != 1 {
		t.Errorf("got %+v", v)
	}
}

func TestASharedTotalHasTheLowestLimitAndIsFilledToTheHighest(t *testing.T) {
	const rule = `{tool: shop__refund, total: {of: args.amount, day: %d}, then: require_approval}`
	for _, limits := range [][]any{{100, 150}, {150, 100}} {
		v := deskWith(t, fmt.Sprintf("rules: ["+rule+", "+rule+"]", limits...)).check(`{"amount":"forty"}`)
		if len(v.Totals) != 1 || *v.Totals[0].Limit != 100e6 || v.Totals[0].Amount != 150e6 {
			t.Errorf("%v: it charges %+v", limits, v.Totals)
		}
	}
}

func TestATotalNeitherOverflowsNorFallsBelowZero(t *testing.T) {
	d := deskWith(t, daily)
	d.call.Approved = true
	huge := d.check(`{"amount":1e300}`).Totals[0]
	full, _ := rules.Charge(events.TotalCounted{}, huge)
	if again, _ := rules.Charge(full, huge); again.Sum != full.Sum {
		t.Errorf("a full total of %d became %d", full.Sum, again.Sum)
	}
	if got := rules.Refund(full, huge); got.Sum != full.Sum { // it may have had more in it than it can say
		t.Errorf("a refund lowered a full total to %d", got.Sum)
	}
	if got := rules.Refund(events.TotalCounted{Sum: 5, Until: noon}, events.TotalCharge{Amount: 6, Until: noon}); got.Sum != 0 {
		t.Errorf("a refund left %d", got.Sum)
	}
}

func TestAVerdictsTextsAreBounded(t *testing.T) {
	long := strings.Repeat("x", 400)
	v := deskWith(t, `rules: [{tool: shop__refund, when: "args.`+long+` > 1", then: deny, reason: No.}]`).check(`{}`)
	if v.Then != company.Deny || len(v.Rule) > 320 || len(v.Reason) > 400 {
		t.Errorf("got %q by %q: %s", v.Then, v.Rule, v.Reason)
	}
}
