package company

import (
	"math"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// Budgets returns the caps of each seat, and those of the company under "".
func (c Company) Budgets() map[string][]budget.Cap {
	caps := make(map[string][]budget.Cap, len(c.Roles)+1)
	caps[""] = c.Budget
	for i := range c.Roles { // AgentSeats would copy every role
		if r := &c.Roles[i]; r.Kind == Agent {
			caps[r.Handle] = r.Budget
		}
	}
	return caps
}

// readSpending reads the limits under the key company.
func (c *Company) readSpending(fields strictyaml.Map) {
	if n, ok := fields.Get("budget"); ok {
		c.Budget = readBudget(n)
	}
	if n, ok := fields.Get("loop_limit"); ok {
		limit := int(readAmount(n, false))
		c.LoopLimit = &limit
	}
}

// readSpending reads a seat's budget and price.
func (r *Role) readSpending(fields strictyaml.Map) {
	if n, ok := fields.Get("budget"); ok {
		r.Budget = readBudget(n)
	}
	if n, ok := fields.Get("price"); ok {
		r.Price = readPrice(n)
	}
}

// checkBudgets reports caps that could never bind, and agents' settings that have no effect. roles is where c.Roles were read.
func (c *Company) checkBudgets(roles strictyaml.Place) {
	if len(c.Roles) == 0 {
		return
	}
	places, _ := roles.List(maxRoles)
	for i, r := range c.Roles {
		r.warnAgent(places[i])
		r.checkProxiedPrice(places[i])
		r.checkLongPrice(places[i])
		c.warnSeatTools(r, places[i])
		covers := func(u budget.Unit) bool {
			return slices.ContainsFunc(slices.Concat(c.Budget, r.Budget), func(c budget.Cap) bool { return c.Unit == u })
		}
		switch runner := r.Runner.Traits(); {
		case covers(budget.USD) && r.unpriced() && len(r.Runner.Models()) > 1:
			places[i].Refuse("a usd cap covers "+r.Handle+", and one of its models has no price", "write price: {input: 2, cached: 0.2, output: 10}, in dollars per million tokens, into each model, or into the role for those without")
		case covers(budget.USD) && r.unpriced():
			places[i].Refuse("a usd cap covers "+r.Handle+", which reports no cost and has no price", "write price: {input: 2, cached: 0.2, output: 10}, in dollars per million tokens")
		case covers(budget.USD) && r.sandboxUnpriced():
			places[i].Refuse("a usd cap covers "+r.Handle+", and its sandbox's model has no price", "write price: {input: 2, cached: 0.2, output: 10}, in dollars per million tokens, into the role")
		case runner.Model && !runner.Tokens && (covers(budget.USD) || covers(budget.Tokens)) && !covers(budget.Turns):
			places[i].Warn("a cli agent reports no usage, so what "+r.Handle+" spends counts against no cap", "write budget: {turns: {day: 100}}")
		}
	}
}

func readBudget(n strictyaml.Place) (caps []budget.Cap) {
	fields, _ := n.Fields("tokens", "usd", "turns")
	for _, unit := range budget.Units {
		of, ok := fields.Get(unit.String())
		if !ok {
			continue
		}
		windows, _ := of.Fields("day", "week", "month")
		for _, window := range budget.Windows {
			if n, ok := windows.Get(window.String()); ok {
				limit := readAmount(n, unit == budget.USD)
				if unit == budget.USD && limit > 0 {
					limit = max(1, math.Round(limit*1e6))
				}
				caps = append(caps, budget.Cap{Unit: unit, Window: window, Limit: int64(limit)})
			}
		}
	}
	return caps
}

func readPrice(n strictyaml.Place) *budget.Price {
	fields, ok := n.Fields("input", "cached", "cache_write", "output", "long")
	if !ok {
		return &budget.Price{}
	}

	p := readRates(fields)
	if n, ok := fields.Get("long"); ok {
		p.Long, p.Above = readLongPrice(n)
	}

	return p
}

// readLongPrice reads the price of long requests, and the number of input tokens above which it applies.
func readLongPrice(n strictyaml.Place) (_ *budget.Price, above int64) {
	fields, ok := n.Fields("above", "input", "cached", "cache_write", "output")
	if !ok {
		return nil, 0
	}
	if n, ok := fields.Require("above", "write the number of input tokens above which a request has this price, such as 200k"); ok {
		above = int64(readAmount(n, false))
	}

	return readRates(fields), above
}

// checkLongPrice warns of a price for long requests on an agent that reports only the sum of its requests.
func (r Role) checkLongPrice(at strictyaml.Place) {
	t := r.Runner.Traits()
	onlySums := t.Tokens && !t.Cost && len(r.Runner.Models()) == 0 && !r.Runner.Exec.Proxied()
	if onlySums && r.Price != nil && r.Price.Long != nil {
		at.Warn("the agent of "+r.Handle+" reports only the sum of a turn's requests, so price.long does not apply to its turns",
			"if its requests are often long, write the higher rates into price itself")
	}
}

func readRates(fields strictyaml.Map) *budget.Price {
	var p budget.Price
	if n, ok := fields.Require("input", "write the dollars per million input tokens"); ok {
		p.Input = readAmount(n, true)
	}
	if n, ok := fields.Require("output", "write the dollars per million output tokens"); ok {
		p.Output = readAmount(n, true)
	}
	p.Cached, p.Written = p.Input, p.Input*budget.WriteSurcharge
	if n, ok := fields.Get("cache_write"); ok {
		p.Written = readAmount(n, true)
	}
	if n, ok := fields.Get("cached"); ok {
		p.Cached = readAmount(n, true)
	}
	return &p
}

// readAmount reads dollars, or else a count.
func readAmount(n strictyaml.Place, dollars bool) float64 {
	written, ok := n.Scalar()
	if !ok {
		return 0
	}
	text, most, fix := strings.ToLower(strings.TrimSpace(written)), 1e15, "write a whole number such as 500, 2000000 or 2M"
	if dollars {
		text, most, fix = strings.Trim(strings.TrimSuffix(text, "usd"), "$ "), 1e9, "write dollars such as 500 or 0.25"
	}
	switch value, ok := units.Amount(text); {
	case strings.HasPrefix(text, "-"):
		n.Refuse(strictyaml.Quote(written)+" is negative", fix+", or remove the key")
	case !ok || !dollars && value != math.Trunc(value):
		n.Refuse(strictyaml.Quote(written)+" is not a valid amount", fix+", or remove the key")
	case value > most:
		n.Refuse(strictyaml.Quote(written)+" is too large", fix+", or remove the key")
	default:
		return value
	}
	return 0
}

// LoopLimitOrDefault returns how many mails a chain may have beyond its free hops; 0 is any number.
func (c Company) LoopLimitOrDefault() int {
	if c.LoopLimit == nil {
		return budget.DefaultLoopLimit
	}

	return *c.LoopLimit
}
