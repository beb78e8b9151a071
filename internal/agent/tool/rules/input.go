package rules

import (
	"errors"
	"reflect"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/expr"
)

// inputsOf returns what the rules see of a call: its arguments as the tool will get them, and as they were written if that
// differs. It may change args.
func inputsOf(role company.Role, call Call, args map[string]any) (sent expr.Input, written *expr.Input) {
	requester := fieldsOf(call.Requester)
	if call.Unguarded {
		return expr.NewUnguardedInput(args, requester), nil
	}

	for _, server := range role.Servers {
		operation, found := server.Operation(call.Tool)
		if !found {
			continue
		}
		if rest := operation.Sent(args); !reflect.DeepEqual(rest, args) {
			written = new(expr.NewUnguardedInput(args, requester))
			args = rest
		}
	}
	markFalseLists(args, []any{call.Schema}, call.Schema)

	return expr.NewInput(args, requester), written
}

var errNoList = errors.New("an object stands where the tool takes a list")

// markFalseLists puts an error in place of each object within value for which its schemas want a list, and returns value.
// The node does not validate the arguments of an MCP tool, which may search the values where a rule searches the keys.
func markFalseLists(value any, schemas []any, root any) any {
	switch v := value.(type) {
	case map[string]any:
		schemas = alternatives(schemas, root)
		mayBe := func(name string) bool {
			return slices.ContainsFunc(schemas, func(s any) bool { return allows(s, name) })
		}
		if mayBe("array") && !mayBe("object") {
			return errNoList
		}

		for key, field := range v {
			v[key] = markFalseLists(field, below(schemas, "properties", key), root)
		}
	case []any:
		schemas = below(alternatives(schemas, root), "items")
		for i, item := range v {
			v[i] = markFalseLists(item, schemas, root)
		}
	}

	return value
}

// maxAlternatives ends references that loop.
const maxAlternatives = 64

// alternatives returns the schemas with those that they combine, or refer to within root.
func alternatives(schemas []any, root any) []any {
	all := slices.Clone(schemas)
	for i := 0; i < len(all) && len(all) < maxAlternatives; i++ {
		keys, _ := all[i].(map[string]any)
		for _, keyword := range []string{"anyOf", "oneOf", "allOf"} {
			parts, _ := keys[keyword].([]any)
			all = append(all, parts...)
		}

		if reference, _ := keys["$ref"].(string); strings.HasPrefix(reference, "#") {
			all = append(all, below([]any{root}, strings.Split(reference, "/")[1:]...)...)
		}
	}

	return all
}

// below returns what the schemas have at a path of keys.
func below(schemas []any, path ...string) (found []any) {
	for _, schema := range schemas {
		for _, key := range path {
			keys, _ := schema.(map[string]any)
			schema = keys[key]
		}
		if schema != nil {
			found = append(found, schema)
		}
	}
	return found
}
