package rules

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// bind sets the bound arguments, and removes whatever the agent wrote for them in any spelling.
func bind(role company.Role, call Call, args map[string]any) error {
	bound := role.Bound(call.Tool)
	if len(bound) == 0 {
		return nil
	}
	who := call.Requester
	if !role.Accepts(who.Issuer) {
		who.User, who.Issuer = "", ""
	}
	fields := fieldsOf(who)
	for _, b := range bound {
		text, known := fields[b.Field]
		switch {
		case !known && (b.Field == "user" || b.Field == "issuer"):
			return fmt.Errorf("it acts for a signed-in customer, and this work has none whom the seat accepts; do not ask for %s, ask them to sign in", b.Argument)
		case !known:
			return fmt.Errorf("it needs the requester's %s, and this work has none", b.Field)
		}
		value, err := typed(text, b.Argument, call.Schema, args[b.Argument])
		if err != nil {
			return err
		}
		folded := expr.Fold(b.Argument)
		maps.DeleteFunc(args, func(key string, _ any) bool { return expr.Fold(key) == folded })
		args[b.Argument] = value
	}
	return nil
}

// wholeNumber matches the ids that every JSON library reads exactly, and that have only this one spelling.
var wholeNumber = lazy.Regexp(`^(0|[1-9][0-9]{0,14})$`)

// typed returns a field of the requester as the tool wants its argument: as a string, or else as a number. Without the
// schema it goes by the value that the call has.
func typed(text, argument string, schema, written any) (any, error) {
	if schema == nil {
		if written == json.Number(text) {
			return written, nil
		}
		return text, nil
	}
	property, has := properties(schema)[argument]
	switch {
	case !has:
		return nil, fmt.Errorf("it has no argument %s, which the seat binds", argument)
	case allows(property, "string") || !allows(property, "integer") && !allows(property, "number"):
		return text, nil
	case !wholeNumber.MatchString(text):
		return nil, fmt.Errorf("its argument %s is a number, and the requester's id is not a whole number of at most 15 digits", argument)
	}
	return json.Number(text), nil
}

// allows reports whether a JSON schema names the type.
func allows(schema any, name string) bool {
	keys, _ := schema.(map[string]any)
	types, _ := keys["type"].([]any)
	choices, _ := keys["anyOf"].([]any)
	return keys["type"] == name || slices.Contains(types, any(name)) || slices.ContainsFunc(choices, func(s any) bool { return allows(s, name) })
}

func properties(schema any) map[string]any {
	keys, _ := schema.(map[string]any)
	all, _ := keys["properties"].(map[string]any)
	return all
}

// Offer returns a tool as the role's agent sees it, without its bound arguments. If the tool lacks one of them, lacks is its
// name, and the tool must be withheld: it may take the customer from another argument.
func Offer(role company.Role, t tool.Tool) (_ tool.Tool, lacks string) {
	bound := role.Bound(t.Name)
	if len(bound) == 0 {
		return t, ""
	}
	for _, b := range bound {
		if _, has := properties(t.Args)[b.Argument]; !has {
			return t, b.Argument
		}
	}
	isBound := func(name any) bool {
		return slices.ContainsFunc(bound, func(b company.Binding) bool { return name == b.Argument })
	}
	schema, visible := maps.Clone(t.Args.(map[string]any)), maps.Clone(properties(t.Args)) // other turns share them
	maps.DeleteFunc(visible, func(name string, _ any) bool { return isBound(name) })
	schema["properties"] = visible
	if required, has := schema["required"].([]any); has {
		schema["required"] = slices.DeleteFunc(slices.Clone(required), isBound)
	}
	t.Args = schema
	return t, ""
}
