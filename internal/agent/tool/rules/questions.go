package rules

import (
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// checkQuestions checks each question of a call of ask_all as a call of ask, so that no rule needs to know of both. The strictest
// verdict holds for the whole call, and each question counts for the totals.
func checkQuestions(c company.Company, role company.Role, call Call) Verdict {
	all := Verdict{Args: call.Args}
	one := call
	one.Tool = tool.NameAsk
	one.Total = func(key string) (total events.TotalCounted) {
		if call.Total != nil {
			total = call.Total(key)
		}
		if i := all.totalOf(key); i >= 0 {
			total, _ = Charge(total, all.Totals[i]) // the sum is right also beyond the limit
		}

		return total
	}

	args, _ := tool.ReadQuestions(call.Tool, call.Args) // the tool refuses what cannot be read
	for _, q := range args.Questions {
		one.Args, _ = json.Marshal(q) // strings always encode
		v := Check(c, role, one)
		if v.Then != "" && v.Then != all.Then && all.Then != company.Deny {
			all.Then, all.Rule, all.Reason = v.Then, v.Rule, v.Reason
		}

		for _, charge := range v.Totals {
			if i := all.totalOf(charge.Key); i >= 0 {
				all.Totals[i].Amount = min(all.Totals[i].Amount+charge.Amount, full)
			} else {
				all.Totals = append(all.Totals, charge)
			}
		}
	}

	return all
}

// totalOf returns the index of the verdict's charge for a total, or -1.
func (v *Verdict) totalOf(key string) int {
	return slices.IndexFunc(v.Totals, func(c events.TotalCharge) bool { return c.Key == key })
}
