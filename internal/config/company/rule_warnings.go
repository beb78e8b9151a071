package company

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/requester"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// This file finds slips in the expressions of rules. With one, a rule matches no call, or fails and so matches every call.

// requesterShape describes the requester, so that its fields are checked as arguments are. Its issuers lack the tokens,
// which the document does not know.
func (c Company) requesterShape() rest.Shape {
	var channels, issuers []any
	for _, channel := range requester.Channels {
		channels = append(channels, channel)
	}
	for _, r := range c.Roles {
		if r.signsIn() {
			issuers = append(issuers, events.WebIssuer(r.Handle))
		}
	}

	fields := map[string]any{}
	for _, field := range expr.RequesterFields {
		fields[field] = nil
	}
	fields["channel"] = map[string]any{"enum": channels}
	fields["issuer"] = map[string]any{"enum": append(issuers, events.TokenIssuer("NAME"))}

	return rest.ObjectShape(fields)
}

func (k argumentCheck) warnOfRules(role strictyaml.Place) {
	places := placesAt(role, "rules", "*")
	for i, rule := range k.role.Rules {
		var uses []expr.Use
		for _, n := range placesAt(places[i], "when") {
			uses = k.warnOfExpression(n, rule.Tool, "boolean")
		}
		for _, n := range placesAt(places[i], "total", "of") {
			uses = append(uses, k.warnOfExpression(n, rule.Tool, "number")...)
		}

		k.warnOfWidePattern(places[i], rule, uses)
	}
}

// warnOfExpression reports each slip once, and returns the expression's uses.
func (k argumentCheck) warnOfExpression(n strictyaml.Place, tool, result string) []expr.Use {
	source, _ := n.Scalar()
	warnOfDottedLiterals(n, source)

	args := k.argumentsOf(tool)
	uses := expr.Uses(source, result)
	reported := map[string]bool{}
	for _, use := range uses {
		if problem, fix := k.slipIn(use, tool, args); problem != "" && !reported[problem] {
			reported[problem] = true
			n.Warn(problem, fix)
		}
	}

	return uses
}

// slipIn returns "" if some call can meet what the use expects.
func (k argumentCheck) slipIn(use expr.Use, tool string, shape rest.Shape) (problem, fix string) {
	lacks := tool + " has no argument "
	if readsRequester(use) {
		shape = k.requester
		lacks = "requester has no field "
	}

	shape, missing, fix := lookUp(shape, use.Path[1:])
	if missing != "" {
		return lacks + missing + ", so the rule cannot check it", fix
	}
	if use.Type == "" {
		return "", ""
	}

	name := pathText(use.Path)
	typed := shape.OfType(use.Type)
	if len(typed) == 0 {
		return name + " is used as a " + use.Type + ", but its schema has another type", "use the schema's type, or convert the argument with double() or string()"
	}

	word, _ := use.Equals.(string)
	isToken := name == "requester.issuer" && strings.HasPrefix(word, events.TokenIssuer(""))
	if isToken || use.Equals == nil || use.Equals == "" { // a test for "" is a precaution, not a slip
		return "", ""
	}

	return unlistedValue(name, use.Equals, typed)
}

func unlistedValue(name string, value any, shape rest.Shape) (problem, fix string) {
	values, listed := shape.Values()
	if !listed || slices.Contains(values, value) {
		return "", ""
	}

	var words []string
	for _, one := range values {
		if one != nil {
			words = append(words, fmt.Sprint(one))
		}
	}
	slices.Sort(words)

	return fmt.Sprintf("%s is never %#v", name, value), suggestChoice(fmt.Sprint(value), slices.Compact(words))
}

// warnOfWidePattern warns of a rule for shop__* that is written for some tools, and cannot be evaluated for the others.
func (k argumentCheck) warnOfWidePattern(n strictyaml.Place, rule CallRule, uses []expr.Use) {
	uses = slices.DeleteFunc(uses, readsRequester)
	hasSome := func(args rest.Shape) bool {
		return slices.ContainsFunc(uses, func(u expr.Use) bool { return args.Has(u.Path[1]) })
	}

	asksFirst := slices.ContainsFunc(uses, func(u expr.Use) bool { return u.Tested })
	if asksFirst || !hasSome(k.argumentsOf(rule.Tool)) { // slipIn reports an argument that no tool has
		return
	}

	others := k.toolsWhere(func(t restTool) bool { return rule.Covers(t.name) && !hasSome(t.args) && !k.withholds(t) })
	if others != "" {
		name := pathText(uses[0].Path)
		n.Warn(name+" is missing in calls of "+others+", and a rule that cannot be evaluated counts as matching",
			"name the tools that the rule is for, or check has("+name+") in when")
	}
}

func readsRequester(u expr.Use) bool { return u.Path[0] == "requester" }
