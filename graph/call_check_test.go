package graph_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// ruled is acme with rules, bindings and a title. A node holds ada and bob, and none holds gil.
func ruled(t *testing.T) *world {
	t.Helper()
	c, err := company.Parse("company.yaml", []byte(`company: {name: Acme}
servers: {shop: {command: [shop]}}
roles:
  - handle: ada
    runner: {exec: [a]}
    servers: [shop]
    bind: {"shop__*": {customer: requester.user}}
    rules: [{tool: send, total: {of: args.eur, day: 100}, then: deny}]
    approval_titles: {send: "Pay {eur}"}
  - {handle: bob, runner: {exec: [a]}}
  - {handle: gil, runner: {exec: [a]}, servers: [shop], bind: {"shop__*": {customer: requester.user}}}
  - {handle: zoe, kind: human}`))
	if err != nil {
		t.Fatal(err)
	}
	w := acme(t)
	w.company = &c
	return w
}

type rulesHolder = func(context.Context, rules.Question) (rules.Answer, error)

func holderSays(a rules.Answer, err error) rulesHolder {
	return func(context.Context, rules.Question) (rules.Answer, error) { return a, err }
}

const checkOfACall = `query($handle: ID!, $tool: String!, $args: String!) {
	checkCall(handle: $handle, tool: $tool, arguments: $args) { verdict holderAnswered totals { counted } } }`

func TestCallsThatCannotBeChecked(t *testing.T) {
	allows := holderSays(rules.Answer{Outlook: rules.Outlook{Fate: rules.Allowed}}, nil)
	tooLong := `{"memo":"` + strings.Repeat("x", job.MaxText) + `"}`
	for name, c := range map[string]struct {
		handle, tool, args string
		holder             rulesHolder
		token, code, says  string
	}{
		"spaces around the arguments":   {"ada", "add_task", " {}\n", allows, "read", "", "ALLOW"},
		"no node runs":                  {"ada", "send", `{}`, nil, "read", "UNAVAILABLE", "only running nodes"},
		"a line break in the tool":      {"ada", "shop__a\nb", `{}`, allows, "read", "BAD_REQUEST", "control characters"},
		"a tool that no rule can cover": {"ada", "recall", `{}`, allows, "read", "BAD_REQUEST", "rules cover only"},
		"a list":                        {"ada", "send", `[1]`, allows, "read", "BAD_REQUEST", "write a JSON object"},
		"half an object":                {"ada", "send", `{"eur":`, allows, "read", "BAD_REQUEST", "write a JSON object"},
		"too long":                      {"ada", "send", tooLong, allows, "read", "BAD_REQUEST", "write a JSON object"},
		"no such seat":                  {"nobody", "send", `{}`, allows, "read", "REFUSED", "has no seat"},
		"a person":                      {"zoe", "send", `{}`, allows, "read", "REFUSED", "a human has this role"},
		"a seat of a newer revision":    {"new", "send", `{}`, holderSays(rules.Answer{}, events.ErrUnavailable), "read", "UNAVAILABLE", "does not have the revision"},
		"a token for some seats":        {"ada", "send", `{}`, allows, "read seats=ada", "FORBIDDEN", ""},
	} {
		w := ruled(t)
		w.newSeat = "new"
		deps := w.deps(t)
		deps.Rules, deps.Tokens = c.holder, tokens(t, "ann:"+annsToken+" "+c.token)
		got := post(graph.New(deps), request(checkOfACall, vars{"handle": c.handle, "tool": c.tool, "args": c.args}))
		if got.code() != c.code || !strings.Contains(got.Raw, c.says) {
			t.Errorf("%s: got %.300s, want the code %q and %q", name, got.Raw, c.code, c.says)
		}
	}
}

func TestOnlyItsHolderKnowsASeatsTotals(t *testing.T) {
	counted := rules.Answer{Outlook: rules.Outlook{Fate: rules.Allowed, Totals: []rules.TotalOutlook{{Counted: new(7.0), Until: start}}}}
	for want, holder := range map[string]rulesHolder{
		`{"verdict":"ALLOW","holderAnswered":true,"totals":[{"counted":7}]}`:       holderSays(counted, nil),
		`{"verdict":"UNKNOWN","holderAnswered":false,"totals":[{"counted":null}]}`: holderSays(rules.Answer{}, events.ErrUnavailable),
	} {
		deps := ruled(t).deps(t)
		deps.Rules = holder
		got := post(graph.New(deps), request(checkOfACall, vars{"handle": "ada", "tool": "send", "args": `{"eur":5}`}))
		if string(got.Data) != `{"checkCall":`+want+`}` {
			t.Errorf("got %s, want %s", got.Raw, want)
		}
	}
}

func TestWithheldToolsAreNullUnlessKnown(t *testing.T) {
	one := holderSays(rules.Answer{Withheld: []rules.WithheldTool{{Tool: "shop__search", Argument: "customer"}}}, nil)
	silent := holderSays(rules.Answer{}, events.ErrUnavailable)
	for name, c := range map[string]struct {
		handle    string
		holder    rulesHolder
		noCompany bool
		want      string
	}{
		"the holder names one":     {handle: "ada", holder: one, want: `[{"tool":"shop__search","argument":"customer"}]`},
		"the holder names none":    {handle: "ada", holder: holderSays(rules.Answer{}, nil), want: `[]`},
		"the seat binds nothing":   {handle: "bob", holder: silent, want: `[]`},
		"the holder is silent":     {handle: "ada", holder: silent, want: `null`},
		"no node runs":             {handle: "ada", want: `null`},
		"no node holds the seat":   {handle: "gil", holder: one, want: `null`},
		"the company is not known": {handle: "ada", holder: silent, noCompany: true, want: `null`},
	} {
		w := ruled(t)
		if c.noCompany {
			w.company = nil
		}
		deps := w.deps(t)
		deps.Rules = c.holder
		got := post(graph.New(deps), request(`{ seat(handle: "`+c.handle+`") { withheldTools { tool argument } } }`, nil))
		if len(got.Errors) > 0 || string(got.Data) != `{"seat":{"withheldTools":`+c.want+`}}` {
			t.Errorf("%s: got %s, want %s", name, got.Raw, c.want)
		}
	}
}
