package rules

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// A Limit is one limit of a total that a call would count for.
type Limit struct {
	company.TotalLimit
	Rule        int                // an index into the role's rules
	Charge      events.TotalCharge // with this limit, even if another rule has a lower one
	Unevaluated bool               // the call's amount cannot be evaluated
}

// Limits returns the limits of all totals that the call would count for, in the order of the rules.
func Limits(c company.Company, role company.Role, call Call) (all []Limit) {
	v := Check(c, role, call)
	if len(v.Totals) == 0 {
		return nil
	}
	args, _ := approval.DecodeArgs(v.Args) // Check has encoded them
	in, _ := inputsOf(role, call, args)

	for n, rule := range role.Rules {
		if rule.Total == nil {
			continue
		}
		_, unknown := amountOf(*rule.Total, in)

		for _, l := range rule.Total.Limits {
			key := keyOf(rule, l, call.Requester)
			if i := slices.IndexFunc(v.Totals, func(t events.TotalCharge) bool { return t.Key == key }); i >= 0 {
				charge := v.Totals[i]
				charge.Limit = new(millionths(l.Max))
				all = append(all, Limit{TotalLimit: l, Rule: n, Charge: charge, Unevaluated: unknown != nil})
			}
		}
	}

	return all
}
