package company

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// readArgumentNames reads the API's names for the arguments of an operation, and warns of arguments that need another name.
func readArgumentNames(fields strictyaml.Map) map[string]string {
	if args, has := fields.Get("args"); has {
		warnOfUnportableNames(args)
	}

	n, has := fields.Get("names")
	if !has {
		return nil
	}

	names := map[string]string{}
	arguments, values, _ := n.Entries(rest.MaxSchema)
	for i, argument := range arguments {
		names[argument], _ = values[i].Scalar()
	}

	return names
}

func warnOfUnportableNames(args strictyaml.Place) {
	for _, properties := range placesAt(args, "properties") {
		for name, n := range properties.Children() {
			if !rest.Portable(name) {
				n.Warn("Claude cannot use this tool, because it accepts only 1 to 64 letters, digits, '_', '.' and '-' as an argument's name",
					"import the operation again, or rename the argument and add names: {NEW_NAME: "+strictyaml.Quote(name)+"}")
			}
		}
	}
}

// refuseUnguardedAliases refuses a role that checks a name, while the agent can send the API any value under that name through
// a renamed argument. That happens when an operation is imported again, and its rules stay as they were.
func (r *Role) refuseUnguardedAliases(fields strictyaml.Map) {
	n, _ := fields.Get("servers")              // a role without it has no operations
	read := sync.OnceValue(r.argumentsOfRules) // parsing is slow, and most roles have no renamed argument
	for _, s := range r.Servers {
		for _, o := range s.Operations {
			if len(o.Names) == 0 {
				continue
			}

			tool := s.Name + "__" + o.Name
			guarded := r.guardedArguments(tool, read())
			for _, argument := range slices.Sorted(maps.Keys(o.Names)) {
				if guarded[expr.Fold(o.Names[argument])] && !guarded[expr.Fold(argument)] {
					n.Refuse(fmt.Sprintf("the role has a rule or a binding for %q, but %s sends its argument %q under that name unchecked", o.Names[argument], tool, argument),
						"bind "+argument+" or check it in a rule, or remove it from the operation")
				}
			}
		}
	}
}

// argumentsOfRules returns the arguments that each rule reads.
func (r Role) argumentsOfRules() [][]string {
	read := make([][]string, len(r.Rules))
	for i, rule := range r.Rules {
		uses := expr.Uses(rule.When, "boolean")
		if rule.Total != nil {
			uses = append(uses, expr.Uses(rule.Total.Of, "number")...)
		}
		for _, use := range slices.DeleteFunc(uses, readsRequester) {
			read[i] = append(read[i], use.Path[1])
		}
	}

	return read
}

// guardedArguments returns the names that the tool's bindings and rules have, by expr.Fold.
func (r Role) guardedArguments(tool string, read [][]string) map[string]bool {
	guarded := map[string]bool{}
	for _, b := range r.Bound(tool) {
		guarded[expr.Fold(b.Argument)] = true
	}
	for i, rule := range r.Rules {
		if rule.Covers(tool) {
			for _, name := range read[i] {
				guarded[expr.Fold(name)] = true
			}
		}
	}

	return guarded
}
