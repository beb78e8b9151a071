package company

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// This file finds bindings that cover too many tools, which are then withheld, or too few.

func (k argumentCheck) warnOfBindings(role strictyaml.Place) {
	reported := map[string]bool{} // several entries can bind the same argument
	for _, bind := range placesAt(role, "bind") {
		for tool, arguments := range bind.Children() {
			for argument, n := range arguments.Children() {
				b := Binding{Tool: tool, Argument: argument}
				k.warnOfWithheld(n, b)

				free := k.toolsWhere(func(t restTool) bool { return k.leavesFree(b, t) })
				problem := strictyaml.Quote(argument) + " is bound here, but the agent can choose it for " + free
				if free != "" && !reported[problem] {
					reported[problem] = true
					n.Warn(problem, "bind it there too, or the agent can act for somebody else; if it should, list the tool in approve")
				}
			}
		}
	}
}

func (k argumentCheck) warnOfWithheld(n strictyaml.Place, b Binding) {
	withheld := k.toolsWhere(func(t restTool) bool { return approves(b.Tool, t.name) && !t.args.Has(b.Argument) })
	if withheld == "" {
		return
	}

	fix := "bind it for each tool that has it by the tool's full name, or leave the others out with tools"
	if args := k.argumentsOf(b.Tool); !args.Has(b.Argument) {
		fix = suggestChoice(b.Argument, args.Names())
	}
	n.Warn("the agent cannot use "+withheld+", because the bound argument "+strictyaml.Quote(b.Argument)+" does not exist there", fix)
}

// withholds reports whether the agent is not offered the tool, because that lacks a bound argument.
func (k argumentCheck) withholds(t restTool) bool {
	return slices.ContainsFunc(k.role.Bound(t.name), func(b Binding) bool { return !t.args.Has(b.Argument) })
}

// leavesFree reports whether the tool has the binding's argument in some spelling, and nothing checks whom it names.
func (k argumentCheck) leavesFree(b Binding, t restTool) bool {
	same := func(name string) bool { return expr.Fold(name) == expr.Fold(b.Argument) }
	if !slices.ContainsFunc(t.args.Names(), same) || same("id") && !k.sharesID(b, t) {
		return false
	}

	bound := slices.ContainsFunc(k.role.Bound(t.name), func(o Binding) bool { return same(o.Argument) })
	if bound || k.withholds(t) || k.role.NeedsApproval(t.name) {
		return false
	}

	readsArgument := func(u expr.Use) bool { return !readsRequester(u) && same(u.Path[1]) }
	for i, rule := range k.role.Rules {
		compares := slices.ContainsFunc(k.conditions[i], readsRequester) && slices.ContainsFunc(k.conditions[i], readsArgument)
		if rule.Covers(t.name) && rule.Total == nil && (rule.When == "" || compares) {
			return false
		}
	}

	return true
}

// sharesID reports whether the tool's id is of the same kind as the bound one. The name alone does not tell: the id in
// /customers/{id} is that in /customers/{id}/cards, but not that in /orders/{id}.
func (k argumentCheck) sharesID(b Binding, t restTool) bool {
	id := "{" + b.Argument + "}"
	before, _, inPath := strings.Cut(t.path, id)

	return inPath && slices.ContainsFunc(k.tools, func(o restTool) bool {
		return approves(b.Tool, o.name) && strings.HasPrefix(o.path, before+id)
	})
}
