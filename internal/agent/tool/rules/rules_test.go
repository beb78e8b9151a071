package rules_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	refund = "shop__refund"
	tiers  = `rules: [
    {tool: shop__refund, when: "args.amount > 50", then: require_approval},
    {tool: shop__refund, when: "args.amount > 500", then: deny, reason: Call us.},
    {tool: "shop__*", when: "args.amount > 5", then: require_approval}]`
	daily = `rules: [{tool: shop__refund, total: {of: args.amount, day: 100}, then: require_approval}]`
	bound = `bind: {"shop__*": {customer: requester.user}}`
)

var (
	noon = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	ada  = events.Requester{Sender: "web:support:user:42", Channel: "web", User: "42", Issuer: "web:support"}
)

// desk is a role with its totals.
type desk struct {
	c      company.Company
	totals map[string]events.TotalCounted
	call   rules.Call
}

func deskWith(t testing.TB, keys string) *desk {
	t.Helper()
	c, err := company.Parse("", []byte(`company: {name: Acme, timezone: Europe/Berlin}
servers: {shop: {url: "https://shop.example/mcp"}}
roles:
  - {handle: support, runner: {exec: [a]}, servers: [shop], `+keys+`}
  - {handle: ops, runner: {echo: {}}}
  - {handle: ada, kind: human}`))
	if err != nil {
		t.Fatal(err)
	}
	d := &desk{c: c, totals: map[string]events.TotalCounted{}}
	d.call = rules.Call{Tool: refund, At: noon, Total: func(key string) events.TotalCounted { return d.totals[key] }}
	return d
}

func (d *desk) check(args string) rules.Verdict {
	d.call.Args = json.RawMessage(args)
	return rules.Check(d.c, d.c.Roles[0], d.call)
}

// refunds makes the calls that may be made, and returns a letter for each: made, waits or denied.
func (d *desk) refunds(amounts ...any) (letters string) {
	for _, amount := range amounts {
		v := d.check(fmt.Sprintf(`{"amount":%v}`, amount))
		letters += map[company.RuleEffect]string{"": "m", company.RequireApproval: "w", company.Deny: "d"}[v.Then]
		for _, c := range v.Totals {
			if total, err := rules.Charge(d.totals[c.Key], c); v.Then == "" && err == nil {
				d.totals[c.Key] = total
			}
		}
	}
	return letters
}

func (d *desk) want(t *testing.T, letters string, amounts ...any) {
	t.Helper()
	if got := d.refunds(amounts...); got != letters {
		t.Errorf("%v: got %s, want %s", amounts, got, letters)
	}
}

func TestDenyWinsAndDoubtMatches(t *testing.T) {
	d := deskWith(t, tiers)
	d.want(t, "mwwddd", 5, 6, 500, 501, `"5"`, "null")
	if v := d.check(`{"amount":501}`); v.Rule != "rules[1]: shop__refund when args.amount > 500" || v.Reason != "Call us." {
		t.Errorf("got %+v", v)
	}
	if v := d.check(`{"amount":51}`); !strings.HasPrefix(v.Rule, "rules[0]") || !strings.Contains(v.Reason, "args.amount > 50") {
		t.Errorf("got %+v", v)
	}
	if v := d.check(`{}`); !strings.Contains(v.Reason, "no such key: amount") {
		t.Errorf("the agent reads %q", v.Reason)
	}
	if v := d.check(`[1]`); v.Then != company.Deny {
		t.Errorf("got %+v", v)
	}
	d.call.Approved = true
	d.want(t, "md", 500, 501)
	d.call.Tool, d.call.Approved = "bank__pay", false
	if v := d.check(`{"amount":501, "amount":502}`); v.Then != "" || string(v.Args) != `{"amount":501, "amount":502}` {
		t.Errorf("a tool without rules: %+v", v)
	}
}

func TestToolGetsWhatWasChecked(t *testing.T) {
	v := deskWith(t, tiers).check(`{"amount":900, "id":9007199254740993, "\u0061mount":1.50, "note":"<a>"}`)
	if want := `{"amount":1.50,"id":9007199254740993,"note":"<a>"}`; v.Then != "" || string(v.Args) != want {
		t.Errorf("got %s, %q", v.Args, v.Then)
	}
}

func TestRuleOnSendCoversEveryWayToWakeAnAgent(t *testing.T) {
	d := deskWith(t, `rules: [{tool: send, when: 'args.to == "ops"', then: deny}]`)
	for call, want := range map[string]company.RuleEffect{
		`send {"to":"ops"}`: company.Deny, `send {"to":"sales"}`: "", `ask {"to":"ops"}`: company.Deny, `ask {"to":"ada"}`: "",
		`add_task {"owner":"ops"}`: company.Deny, `add_task {"title":"t"}`: "", `recall {"to":"ops"}`: "",
	} {
		name, args, _ := strings.Cut(call, " ")
		d.call.Tool = name
		if v := d.check(args); v.Then != want {
			t.Errorf("%s: got %q, want %q", call, v.Then, want)
		}
	}
}

func TestTotals(t *testing.T) {
	t.Run("what waits counts nothing, and the limit itself is allowed", func(t *testing.T) {
		deskWith(t, daily).want(t, "mmwmw", 40, 40, 40, 20, 0.01)
	})
	t.Run("a negative amount lowers nothing", func(t *testing.T) { deskWith(t, daily).want(t, "mmw", 100, -50, 1) })
	t.Run("prices add up exactly", func(t *testing.T) { deskWith(t, daily).want(t, "mmmmw", 99.7, 0.1, 0.1, 0.1, 1e-9) })
	t.Run("an approved call counts", func(t *testing.T) {
		for _, amount := range []any{101, `"forty"`, 1e300} {
			d := deskWith(t, daily)
			d.want(t, "w", amount)
			d.call.Approved = true
			d.want(t, "mmm", amount, amount, amount)
			d.call.Approved = false
			d.want(t, "w", 1)
		}
	})
	t.Run("two rules share a total", func(t *testing.T) {
		d := deskWith(t, strings.Replace(daily, "]", ", {tool: shop__refund, total: {of: args.amount, day: 150}, then: deny}]", 1))
		d.want(t, "mwd", 100, 50, 51)
		if v := d.check(`{"amount":0}`); len(v.Totals) != 1 || *v.Totals[0].Limit != 100e6 {
			t.Errorf("charges %+v", v.Totals)
		}
		d.call.Approved = true
		d.want(t, "md", 50, 1)
	})
	t.Run("it counts the calls that its condition chooses", func(t *testing.T) {
		deskWith(t, `rules: [{tool: shop__refund, when: "args.amount > 10", total: {day: 2}, then: deny}]`).want(t, "mmmdm", 1, 11, 12, 13, 1)
	})
	t.Run("periods follow the company's calendar", func(t *testing.T) {
		d := deskWith(t, strings.Replace(daily, "day: 100", "day: 100, week: 150", 1))
		d.want(t, "mw", 100, 1)
		d.call.At = noon.Add(11 * time.Hour)
		d.want(t, "mw", 50, 1)
		d.call.At = noon.AddDate(0, 0, 7)
		d.want(t, "m", 100)
		d.call.At = noon // a clock that is behind
		d.want(t, "w", 1)
	})
	t.Run("users have their own, and strangers share one", func(t *testing.T) {
		d := deskWith(t, strings.Replace(daily, "day:", "per: user, day:", 1))
		for _, who := range []events.Requester{ada, {User: "42", Issuer: "token:other"}, {Sender: "visitor-1"}} {
			d.call.Requester = who
			d.want(t, "mw", 100, 1)
		}
		d.call.Requester = events.Requester{Sender: "visitor-2", Channel: "email"}
		d.want(t, "w", 1)
	})
}

func TestChargesNeverPassTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var total events.TotalCounted
		var sum int64
		limit := rapid.Int64Range(0, 100).Draw(t, "limit")
		for _, amount := range rapid.SliceOf(rapid.Int64Range(0, 60)).Draw(t, "amounts") {
			c := events.TotalCharge{Amount: amount, Until: noon, Limit: &limit}
			next, err := rules.Charge(total, c)
			switch {
			case errors.Is(err, rules.ErrTotalReached) != (sum+amount > limit):
				t.Fatalf("%d on top of %d: %v", amount, sum, err)
			case err != nil:
			case rapid.Bool().Draw(t, "refused"):
				total = rules.Refund(next, c)
			default:
				total, sum = next, sum+amount
			}
		}
	})
	today := events.TotalCounted{Sum: 5, Until: noon}
	if got := rules.Refund(today, events.TotalCharge{Amount: 5, Until: noon.AddDate(0, 0, -1)}); got.Sum != 5 {
		t.Errorf("yesterday's call lowered today's total to %d", got.Sum)
	}
}

func schema(customer string) (s any) {
	_ = json.Unmarshal([]byte(`{"type":"object","properties":{"order":{}`+customer+`},"required":["customer","order"]}`), &s)
	return s
}

func TestBindReplacesEverySpelling(t *testing.T) {
	d := deskWith(t, bound)
	d.call.Requester = ada
	for _, args := range []string{`{}`, `null`, `{"customer":"7"}`, `{"Customer":"7","CUSTOMER":7}`, `{"cu\u017ftomer":"7","customer":"42","customer":"7"}`, `{"_customer ":["7"]}`} {
		if v := d.check(args); v.Then != "" || string(v.Args) != `{"customer":"42"}` {
			t.Errorf("%s: got %s, %q", args, v.Args, v.Reason)
		}
	}
	d.call.Approved = true
	if d.check(`{"customer":"7"}`).Then != company.Deny || d.check(`{"customer":42}`).Then != "" {
		t.Error("an approved call is changed, or refused for nothing")
	}
}

func TestBindTakesOnlyUsersOfItsIssuers(t *testing.T) {
	d := deskWith(t, bound+`, issuers: ["token:app"]`)
	for issuer, accepted := range map[string]bool{"web:support": true, "token:app": true, "web:ops": false, "token:support": false, "": false} {
		d.call.Requester = events.Requester{User: "42", Issuer: issuer}
		if v := d.check(`{"customer":"42"}`); (v.Then == "") != accepted {
			t.Errorf("%q: %+v", issuer, v)
		}
	}
}

func TestBindFollowsTheSchema(t *testing.T) {
	d := deskWith(t, bound)
	for _, c := range []struct{ property, user, want string }{
		{`,"customer":{"type":"string"}`, "42", `{"customer":"42"}`},
		{`,"customer":{}`, "42", `{"customer":"42"}`},
		{`,"customer":{"type":["null","integer"]}`, "42", `{"customer":42}`},
		{`,"customer":{"anyOf":[{"type":"number"}]}`, "42", `{"customer":42}`},
		{`,"customer":{"type":"integer"}`, "042", ""},
		{`,"customer":{"type":"integer"}`, "9007199254740993", ""},
		{``, "42", ""},
	} {
		d.call.Schema, d.call.Requester = schema(c.property), events.Requester{User: c.user, Issuer: ada.Issuer}
		if v := d.check(`{}`); (v.Then == company.Deny) != (c.want == "") || v.Then == "" && string(v.Args) != c.want {
			t.Errorf("%s for %s: got %s, %q", c.property, c.user, v.Args, v.Reason)
		}
	}
}

func TestOfferHidesBoundArguments(t *testing.T) {
	role, given := deskWith(t, bound).c.Roles[0], tool.Tool{Name: refund, Args: schema(`,"customer":{}`)}
	offered, lacks := rules.Offer(role, given)
	seen, _ := json.Marshal(offered.Args)
	if want := `{"properties":{"order":{}},"required":["order"],"type":"object"}`; lacks != "" || string(seen) != want {
		t.Errorf("the agent sees %s; it lacks %q", seen, lacks)
	}
	if kept, _ := json.Marshal(given.Args); strings.Count(string(kept), "customer") != 2 {
		t.Errorf("the server's schema became %s", kept)
	}
	if _, lacks := rules.Offer(role, tool.Tool{Name: "shop__search", Args: schema(`,"customer_id":{}`)}); lacks != "customer" {
		t.Errorf("a tool without the argument lacks %q", lacks)
	}
}

// issueExample has two conditions, a total and a binding.
var issueExample = bound + `, rules: [{tool: shop__refund, when: "args.amount > 500", then: deny},
    {tool: shop__refund, when: "args.amount > 50", then: require_approval},
    {tool: shop__refund, total: {of: args.amount, day: 300}, then: require_approval}]`

// A call that passes has one amount and one customer, however a tool's JSON library reads it.
func FuzzCheck(f *testing.F) {
	f.Add(`{"amount":40,"Customer":"7"}`)
	f.Add(`{"amount":40,"AMOUNT":900}`)
	d := deskWith(f, issueExample)
	d.call.Requester = ada
	f.Fuzz(func(t *testing.T, args string) {
		v := d.check(args)
		if v.Then != "" {
			return
		}
		var read struct {
			Amount   float64
			Customer string
		}
		if err := json.Unmarshal(v.Args, &read); err != nil || read.Amount > 50 || read.Customer != "42" {
			t.Errorf("%s passes as %s: %v", args, v.Args, err)
		}
	})
}

func BenchmarkCheck(b *testing.B) {
	for name, keys := range map[string]string{"none": "title: t", "example": issueExample} {
		b.Run(name, func(b *testing.B) {
			d := deskWith(b, keys)
			d.call.Requester, d.call.Schema = ada, schema(`,"customer":{"type":"string"}`)
			for b.Loop() {
				if v := d.check(`{"order":"A-17","amount":40,"why":"It arrived torn."}`); v.Then != "" {
					b.Fatal(v.Reason)
				}
			}
		})
	}
}

func TestOnlyARuleWithATotalCountsItsTool(t *testing.T) {
	with, without := deskWith(t, daily).c.Roles[0], deskWith(t, tiers).c.Roles[0]
	if !rules.HasTotal(with, refund) || rules.HasTotal(with, "shop__search") || rules.HasTotal(without, refund) {
		t.Error("HasTotal is not true for just the refunds under a total")
	}
}

func TestAFullTotalStopsEvenACallThatCountsNothing(t *testing.T) {
	d := deskWith(t, daily)
	d.call.Total = rules.Full
	if got := d.refunds(0, 1); got != "ww" {
		t.Errorf("got %s", got)
	}
}
