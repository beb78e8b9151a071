// Package rules decides what the rules and bindings of a role do to a call (docs/design/agents.md). It reads no clock and
// no log, so a node and an audit come to the same verdict.
package rules

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// A Call is what is checked.
type Call struct {
	Tool      string
	Args      json.RawMessage
	Requester events.Requester
	// Schema is that of the tool's arguments, with the bound ones. It is nil if it is not known.
	Schema any
	// Approved: a person has seen these arguments. Only rules that deny can stop the call, and no binding may change it.
	Approved bool
	// Unguarded asks for the verdict of release 0.4.0, whose rules let more calls pass. Only an audit may set it.
	Unguarded bool

	// Total returns the newest record of a total, which is zero if there is none. If it is nil, all totals are empty.
	Total func(key string) events.TotalCounted
	At    time.Time // says which period of a total the call is in
}

// A Verdict is what becomes of a call.
type Verdict struct {
	// Args are what was checked, and what the tool must get.
	Args json.RawMessage
	// Then is "" if no rule matches. The role's approve may still make the call wait.
	Then   company.RuleEffect
	Rule   string // names what decided Then, for people
	Reason string // for the agent
	// Totals are to be charged if the call is made.
	Totals []events.TotalCharge

	// The seat's holder adds the rest. It all comes from one revision, so that an attestation names the one that let the call pass.
	Revision uint64
	Archive  *company.ArchiveSpec // nil: the call needs no attestation
	Approved bool                 // as in Call
	Waits    bool                 // the role's approve asks for a person
}

// Refusal is the error of a call that is denied.
func (v Verdict) Refusal(name string) error {
	return errcode.New(errcode.Denied, "%s refused: %s", name, v.Reason)
}

// Applies reports whether the role has rules or bindings for the tool. If not, Check lets every call pass as it is.
func Applies(role company.Role, name string) bool {
	entry := approval.Entry(name)
	return slices.ContainsFunc(role.Rules, func(r company.CallRule) bool { return r.Covers(entry) }) || len(role.Bound(name)) > 0
}

// HasTotal reports whether a rule of the role counts the tool's calls for a total.
func HasTotal(role company.Role, name string) bool {
	entry := approval.Entry(name)
	return slices.ContainsFunc(role.Rules, func(r company.CallRule) bool { return r.Total != nil && r.Covers(entry) })
}

// Check binds the call's arguments, and applies all rules of its tool.
func Check(c company.Company, role company.Role, call Call) Verdict {
	v := Verdict{Args: call.Args}
	if !Applies(role, call.Tool) {
		return v
	}
	args, err := approval.DecodeArgs(call.Args)
	if err != nil {
		return Verdict{Args: call.Args, Then: company.Deny, Rule: "rules", Reason: fmt.Sprintf("nothing was done, because the arguments are not a JSON object (%v): write them again", err)}
	}
	if args == nil { // null
		args = map[string]any{}
	}
	unbound := bind(role, call, args)
	v.Args, _ = plainjson.Marshal(args) // they were decoded from JSON
	if unbound == nil && call.Approved && tool.SameCall("", v.Args) != tool.SameCall("", call.Args) {
		unbound = errors.New("bind would change the arguments that were approved")
	}
	if unbound != nil {
		return Verdict{Args: v.Args, Then: company.Deny, Rule: "bind", Reason: unbound.Error()}
	}
	if !approval.Covered(c, role, call.Tool, v.Args) {
		return v
	}
	if call.Tool == tool.NameAskAll {
		call.Args = v.Args
		return checkQuestions(c, role, call)
	}

	in, written := inputsOf(role, call, args)
	entry := approval.Entry(call.Tool)
	for i, rule := range role.Rules {
		if !rule.Covers(entry) {
			continue
		}
		binds := rule.Then == company.Deny || !call.Approved
		matches, why := holds(rule.When, in)
		if !matches && written != nil { // a rule may forbid the very null that is left out
			matches, _ = expr.Bool(rule.When, *written)
		}
		if matches && rule.Total != nil {
			var unknown error
			matches, unknown = v.charge(c, rule, call, in, binds)
			why = cmp.Or(why, unknown)
		}
		if (matches || why != nil) && binds && v.Then != company.Deny && v.Then != rule.Then {
			v.Then, v.Rule, v.Reason = rule.Then, fmt.Sprintf("rules[%d]: %s", i, describe(rule)), reason(rule, why)
		}
	}
	return v
}

// fieldsOf returns the fields that the requester has, by their names in the company file.
func fieldsOf(r events.Requester) map[string]string {
	fields := map[string]string{"sender": r.Sender, "channel": r.Channel, "user": r.User, "issuer": r.Issuer}
	maps.DeleteFunc(fields, func(_, value string) bool { return value == "" })
	return fields
}

// holds evaluates a rule's condition. One that cannot be evaluated holds, and why says so.
func holds(when string, in expr.Input) (_ bool, why error) {
	if when == "" {
		return true, nil
	}
	is, err := expr.Bool(when, in)
	return is || err != nil, err
}

// describe returns a rule's tool and conditions.
func describe(rule company.CallRule) string {
	text := rule.Tool
	if rule.When != "" {
		text += " when " + rule.When
	}
	if t := rule.Total; t != nil {
		text += " over " + describeTotal(*t)
	}
	return events.Shorten(text, maxText)
}

// maxText bounds a rule's description, and an error of an expression, in bytes.
const maxText = 300

// reason tells the agent why a rule matches. failed is why it could not be evaluated, or nil.
func reason(rule company.CallRule, failed error) string {
	text := cmp.Or(rule.Reason, "the seat has a rule for "+describe(rule))
	if failed != nil {
		text += fmt.Sprintf(" (the rule counts as matching, because it could not be evaluated: %s)", events.Shorten(failed.Error(), maxText))
	}
	return text
}

type verdictKey struct{}

// With returns a context for making the call that the verdict is about.
func With(ctx context.Context, v Verdict) context.Context {
	return context.WithValue(ctx, verdictKey{}, v)
}

// From returns the verdict of With, or the zero one.
func From(ctx context.Context) Verdict {
	v, _ := ctx.Value(verdictKey{}).(Verdict)
	return v
}
