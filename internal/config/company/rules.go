package company

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// Limits of a role's rules.
const (
	maxRules  = 100
	maxReason = 500 // bytes
	// MaxTotal is the highest limit of a total.
	MaxTotal = 1e12
)

// A RuleEffect is what a rule does to a call that it matches.
type RuleEffect string

// The effects. Deny wins.
const (
	RequireApproval RuleEffect = "require_approval"
	Deny            RuleEffect = "deny"
)

// A CallRule matches the calls of a tool for which When is true and, if it has a Total, that would pass that.
type CallRule struct {
	Tool   string // as an entry of Role.Approve
	When   string // a CEL expression; "" is true
	Total  *Total
	Then   RuleEffect
	Reason string // for the agent; may be ""
}

// A Total adds up the calls for which its rule's When is true.
type Total struct {
	Of      string // a CEL expression; "" counts each call as 1
	PerUser bool   // else the whole seat has one
	Limits  []TotalLimit
}

// A TotalLimit is the highest sum of a period of the company's calendar.
type TotalLimit struct {
	Window budget.Window
	Max    float64
}

// Covers reports whether the rule is about the tool.
func (r CallRule) Covers(tool string) bool { return approves(r.Tool, tool) }

// UsesRequester reports whether a call can depend on who asked for it: some role has rules or bindings, or a server that is
// told the requester. The work of different requesters is then kept apart.
func (c Company) UsesRequester() bool { return c.usesRequester }

func (r *Role) usesRequester() bool {
	return r.hasRules() || slices.ContainsFunc(r.Servers, func(s ToolServer) bool { return s.PassRequester })
}

func (r *Role) hasRules() bool { return len(r.Rules)+len(r.Bind) > 0 }

// UnmatchedRules is UnmatchedApprovals for the tools that Rules and Bind name.
func (r Role) UnmatchedRules(tools []string) []string { return unmatched(r.ruledTools(), tools) }

func (r Role) ruledTools() (entries []string) {
	for _, rule := range r.Rules {
		entries = append(entries, rule.Tool)
	}
	for _, b := range r.Bind {
		entries = append(entries, b.Tool)
	}
	return entries
}

// readRules needs the role's runner and servers.
func (r *Role) readRules(fields strictyaml.Map) {
	if !r.Runner.Traits().Tools {
		refuseProgram(fields, r.Runner.toolless()+" calls no tools", "rules", "bind", "issuers")
		return
	}
	n, has := fields.Get("rules")
	if !has {
		return
	}
	list, _ := n.List(maxRules)
	for _, one := range list {
		r.Rules = append(r.Rules, r.readRule(one))
	}
}

func (r *Role) readRule(n strictyaml.Place) (rule CallRule) {
	fields, ok := n.Fields("tool", "when", "total", "then", "reason")
	if !ok {
		return rule
	}
	if at, has := fields.Require("tool", "write tool: SERVER__TOOL"); has {
		if rule.Tool, ok = at.Text(); ok {
			r.checkEntry(at, rule.Tool)
		}
	}
	if at, has := fields.Get("when"); has {
		rule.When = readExpression(at, expr.CheckBool, `write a CEL condition such as "args.amount > 50"`)
	}
	if at, has := fields.Get("total"); has {
		rule.Total = readTotal(at)
	}
	const effects = "write then: deny, or then: require_approval"
	if at, has := fields.Require("then", effects); has {
		word, ok := at.Word(string(Deny), string(RequireApproval))
		if rule.Then = RuleEffect(word); ok && rule.Then != Deny && rule.Then != RequireApproval {
			at.Refuse(strictyaml.Quote(word)+" is nothing that a rule can do", effects+"; a call that no rule matches is made")
		}
	}
	if at, has := fields.Get("reason"); has {
		reason, _ := at.Text()
		rule.Reason = strings.Join(strings.Fields(reason), " ")
		line(at, rule.Reason, maxReason)
	}
	return rule
}

// checkEntry reports a tool of rules or bind that can match none of the role's.
func (r *Role) checkEntry(n strictyaml.Place, entry string) {
	if impossibleTool(entry) {
		n.Refuse(strictyaml.Quote(entry)+" can match no tool, so no node would run the seat", "write one tool as SERVER__TOOL, or several with * at the end, as in SERVER__delete_*")
	}
	warnOfApproval(n, entry, *r)
}

func readExpression(n strictyaml.Place, check func(string) error, fix string) string {
	source, ok := n.Scalar()
	if !ok {
		return ""
	}
	if err := check(source); err != nil {
		n.Refuse(fmt.Sprintf("%s is not valid: %v", strictyaml.Quote(source), err), fix)
	}
	return strings.TrimSpace(source)
}

func readTotal(n strictyaml.Place) *Total {
	var t Total
	fields, ok := n.Fields("of", "per", "day", "week", "month")
	if !ok {
		return nil
	}
	if at, has := fields.Get("of"); has {
		t.Of = readExpression(at, expr.CheckNumber, "write a CEL expression such as args.amount, or remove of to count calls")
	}
	if at, has := fields.Get("per"); has {
		per, ok := at.Word("seat", "user")
		if t.PerUser = per == "user"; ok && !t.PerUser && per != "seat" {
			at.Refuse(strictyaml.Quote(per)+" has no total", "write seat or user")
		}
	}
	for _, window := range budget.Windows {
		if at, has := fields.Get(window.String()); has {
			t.Limits = append(t.Limits, TotalLimit{window, readTotalLimit(at)})
		}
	}
	if len(t.Limits) == 0 {
		n.Refuse("has no limit", "write day: 300, or a limit for the week or month")
	}
	return &t
}

func readTotalLimit(n strictyaml.Place) float64 {
	written, ok := n.Scalar()
	limit, valid := units.Amount(written)
	if ok && (!valid || limit > MaxTotal) {
		n.Refuse(strictyaml.Quote(written)+" is not a valid limit", "write a number without a currency, such as 300 or 99.50, from 0 up to 1,000,000,000,000")
	}
	warnOfDotted(n, written)
	return limit
}

// ruleRisks returns the roles that have a colleague's tool without its rules or bindings.
func (c Company) ruleRisks() (risks []Risk) {
	for _, u := range findUnguarded(c.Roles, Role.ruleGuards, Role.lacksRulesOf) {
		risks = append(risks, Risk{
			u.handle, "servers", u.handle + " can call " + u.tool + " without a rule or binding that " + u.colleague + " has, also when " + u.colleague + " asks it to",
			"give this role rules and bind for it too, or leave it out with tools",
		})
	}
	return risks
}

func (r Role) ruleGuards() (guards []guard) {
	for _, rule := range r.Rules {
		guards = append(guards, guard{tool: rule.Tool})
	}
	for _, b := range r.Bind {
		guards = append(guards, guard{b.Tool, b.Argument})
	}
	return guards
}

// lacksRulesOf reports whether only the colleague's calls of the tool are limited by rules, or have some argument bound.
// A role with other limits, or with approval for every call, is meant to differ.
func (r Role) lacksRulesOf(colleague Role, tool string) bool {
	if r.NeedsApproval(tool) {
		return false
	}
	covers := func(rule CallRule) bool { return rule.Covers(tool) }
	if slices.ContainsFunc(colleague.Rules, covers) && !slices.ContainsFunc(r.Rules, covers) {
		return true
	}
	return slices.ContainsFunc(colleague.Bound(tool), func(theirs Binding) bool {
		return !slices.ContainsFunc(r.Bound(tool), func(ours Binding) bool { return ours.Argument == theirs.Argument })
	})
}
