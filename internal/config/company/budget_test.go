package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func FuzzBudget(f *testing.F) {
	cases := map[string]string{
		`tokens: {day: 0, week: 2_000_000, month: 1.1M}`: "[{tokens day 0} {tokens week 2000000} {tokens month 1100000}]",
		`turns: {day: "2,000", week: 2e3}`:               "[{turns day 2000} {turns week 2000}]",
		`usd: {day: $0.07, month: 5 USD}`:                "[{usd day 70000} {usd month 5000000}]",
		`usd: {day: -1}`:                                 "is negative",
		`usd: {day: "0,500"}`:                            "not a valid amount",
		`usd: {day: .nan}`:                               "not a valid amount",
		`usd: {day: 1e30}`:                               "too large",
		`turns: {day: 1.5}`:                              "whole number",
		`turns: {day: }`:                                 "c.yaml:1:",
		`turns: {year: 1}`:                               "c.yaml:1:",
		`turns: 5`:                                       "c.yaml:1:",
	}
	for caps := range cases {
		f.Add(caps)
	}
	f.Fuzz(func(t *testing.T, caps string) {
		c, err := company.Parse("c.yaml", []byte("company: {name: Acme, budget: {"+caps+"}}\nroles: []"))
		if got := fmt.Sprint(c.Budget, err); !strings.Contains(got, cases[caps]) || err == nil && strings.Contains(got, "-") {
			t.Errorf("%s: got %s, want %s", caps, got, cases[caps])
		}
	})
}

func TestDollarCapsNeedPrices(t *testing.T) {
	const limit = ", budget: {usd: {day: 1}}"
	for runner, refused := range map[string]bool{
		"{model: {prompt: Help.}}":                                    true,
		"{agent: codex, prompt: Help.}":                               true,
		"{agent: codex, prompt: Help.}, price: {input: 0, output: 0}": false,
		"{agent: claude-code, prompt: Help.}":                         false,
		"{exec: [sh]}":                                                false,
	} {
		for _, where := range [][2]string{{limit, ""}, {"", limit}} {
			_, err := company.Parse("c.yaml", []byte("company: {name: Acme"+where[0]+"}\nroles:\n  - {handle: a, runner: "+runner+where[1]+"}"))
			if (err != nil) != refused || refused && !strings.Contains(err.Error(), "c.yaml:3:5") {
				t.Errorf("%s: got %v", runner, err)
			}
		}
	}
}

func TestPriceOfCacheWrites(t *testing.T) {
	for key, want := range map[string]float64{"": 2.5, ", cache_write: 4": 4, ", cache_write: 0": 0} {
		c, err := company.Parse("c.yaml", []byte("company: {name: Acme}\nroles:\n  - {handle: a, runner: {exec: [sh]}, price: {input: 2, output: 10"+key+"}}"))
		if err != nil || c.Roles[0].Price.Written != want {
			t.Errorf("%q: got %+v, %v; want %v", key, c.Roles, err, want)
		}
	}
}

func TestPriceOfLongRequests(t *testing.T) {
	const model, whole = "{model: {prompt: Help.}}", "{above: 272k, input: 4, output: 15}"
	for _, c := range []struct{ runner, long, problem string }{
		{model, whole, ""},
		{"{exec: [sh]}", whole, ""},
		{"{agent: codex, prompt: Help.}", whole, "only the sum"},
		{model, "{input: 4, output: 15}", "such as 200k"},
		{model, "{above: 1.5, input: 4, output: 15}", "whole number"},
		{model, "{above: 9, input: 4}", "million output tokens"},
	} {
		role := "{handle: a, runner: " + c.runner + ", price: {input: 2, output: 10, long: " + c.long + "}}"
		document := []byte("company: {name: Acme}\nroles: [" + role + "]")
		_, err := company.Parse("c.yaml", document)

		got := fmt.Sprint(company.Warnings("c.yaml", document), err)
		if !strings.Contains(got, c.problem) || c.problem == "" && strings.Contains(got, "price") {
			t.Errorf("%s: got %s, want %q", role, got, c.problem)
		}
	}
}
