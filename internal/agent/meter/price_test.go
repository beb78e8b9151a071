package meter_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/meter"
)

const twoPrices = `
company: {name: Acme}
roles:
  - handle: desk
    runner: {model: {prompt: Help.}}
    price: &price {input: 1, output: 2, long: {above: 1k, input: 8, cached: 3, output: 20}}
    budget: {usd: {day: 0.05}}
    allowance: {budget: 10%}
  - {handle: own, runner: {model: {prompt: Help., price: *price}}, budget: {usd: {day: 0.05}}, allowance: {budget: 10%}}
`

func TestLongRequestsCostTheSecondPrice(t *testing.T) {
	short := &llm.TokenUsage{Reported: true, Input: 1000}
	long := &llm.TokenUsage{Reported: true, Input: 1001, Cached: 900, Written: 100, Output: 5}
	report := budget.Report{Input: 2000}
	for name, c := range map[string]struct {
		spend func(*testing.T, *meter.Attempt)
		want  int64
	}{
		"two short ones":   {func(_ *testing.T, a *meter.Attempt) { a.Answered(short); a.Answered(short) }, 2000},
		"a long one":       {func(_ *testing.T, a *meter.Attempt) { a.Answered(long) }, 8 + 900*3 + 100*10 + 5*20},
		"another model's":  {func(_ *testing.T, a *meter.Attempt) { a.AnsweredAt(long, &budget.Price{Output: 1}) }, 5},
		"a program's":      {func(t *testing.T, a *meter.Attempt) { _ = a.Charge(t.Context(), report) }, 16_000},
		"an agent's":       {func(_ *testing.T, a *meter.Attempt) { a.Provisional(report); a.Totals("", report, true) }, 16_000},
		"a sum of several": {func(_ *testing.T, a *meter.Attempt) { a.Totals("", report, true) }, 2000},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := startWith(t, twoPrices)
			m.used(t)
			a, err := m.Start(t.Context(), "desk", "")
			if err != nil {
				t.Fatal(err)
			}

			c.spend(t, a)
			if got := a.End(t.Context()).MicroUSD; got != c.want {
				t.Errorf("%s: %d microdollars, want %d", name, got, c.want)
			}
		})
	}
}

func TestLongRequestsReserveTheSecondPrice(t *testing.T) {
	for _, seat := range []string{"desk", "own"} {
		for tokens, refused := range map[int]bool{1000: false, 1001: true} {
			synctest.Test(t, func(t *testing.T) {
				m := startWith(t, twoPrices)
				m.used(t)
				a, err := m.StartFor(t.Context(), seat, "", meter.Work{Party: allowance.Party{Kind: allowance.Address, Seat: seat, ID: "a"}})
				if err != nil {
					t.Fatal(err)
				}
				defer a.End(t.Context())

				if err := a.Expect(4 * tokens); overAllowance(err) != refused {
					t.Errorf("%s, %d tokens: got %v", seat, tokens, err)
				}
			})
		}
	}
}
