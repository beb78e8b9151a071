package rules

import (
	"slices"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/approval"
)

// A Limit is one limit of a total that a call would count for.
type Limit struct {
	company.TotalLimit
	Total  company.Total
	Charge events.TotalCharge
	Adds   *float64 // nil: the call's amount cannot be evaluated
}

// Used returns the sum in the call's period, given the newest record of the total.
func (l Limit) Used(total events.TotalCounted) float64 {
	current, _ := Charge(total, events.TotalCharge{Until: l.Charge.Until}) // only a limit makes it fail
	return float64(current.Sum) / unit
}

// Limits returns the limits of all totals that the call would count for, in the order of the rules.
func Limits(c company.Company, role company.Role, call Call) (all []Limit) {
	v := Check(c, role, call)
	if len(v.Totals) == 0 {
		return nil
	}
	args, _ := approval.DecodeArgs(v.Args) // Check has encoded them
	in, _ := inputsOf(role, call, args)

	for _, rule := range role.Rules {
		if rule.Total == nil {
			continue
		}
		var adds *float64
		if amount, err := amountOf(*rule.Total, in); err == nil {
			adds = new(float64(amount) / unit)
		}

		for _, l := range rule.Total.Limits {
			key := keyOf(rule, l, call.Requester)
			if i := slices.IndexFunc(v.Totals, func(t events.TotalCharge) bool { return t.Key == key }); i >= 0 {
				all = append(all, Limit{TotalLimit: l, Total: *rule.Total, Charge: v.Totals[i], Adds: adds})
			}
		}
	}

	return all
}
