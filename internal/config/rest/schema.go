package rest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits of a schema. The depth also holds for the arguments of a call.
const (
	MaxSchema = 256 << 10 // bytes, as JSON
	MaxDepth  = 48        // levels of lists and objects
)

// Limits of what is said about a schema, or about the arguments of a call.
const (
	maxProblems = 1 << 10 // bytes
	maxCauses   = 32
)

// A schema describes an operation's arguments.
type schema struct {
	shown   map[string]any
	names   []string // of its properties, sorted
	checker *jsonschema.Schema
}

func compileSchema(raw json.RawMessage) (schema, error) {
	const example = "write {type: object, properties: {id: {type: string}}, required: [id]}"
	if raw == nil {
		raw = json.RawMessage(`{}`)
	}
	if len(raw) > MaxSchema {
		return schema{}, wrong("args", "leave out arguments that the agent does not need", "has %d bytes as JSON, and at most %d are allowed", len(raw), MaxSchema)
	}
	shown, err := decodeObject(raw)
	if err != nil {
		return schema{}, wrong("args", example, "cannot be used: %v", err)
	}
	if hasReference(shown) { // one that loops would overflow the validator's stack
		return schema{}, wrong("args", "write the schema in its place", "has a $ref, and references are not followed")
	}
	if kind, has := shown["type"]; has && kind != "object" || len(shown) > 0 && !has && shown["properties"] == nil {
		return schema{}, wrong("args", example, "is not the schema of an object")
	}
	shown["type"] = "object"
	if shown["properties"] == nil {
		shown["properties"] = map[string]any{}
	}
	compiler := jsonschema.NewCompiler()
	compiler.UseLoader(jsonschema.SchemeURLLoader{}) // the default one reads files
	const name = "urn:args"
	_ = compiler.AddResource(name, shown) // it is the first
	checker, err := compiler.Compile(name)
	if invalid, ok := errors.AsType[*jsonschema.SchemaValidationError](err); ok {
		err = invalid.Err
	}
	if err != nil {
		return schema{}, wrong("args", "correct it", "is not a JSON Schema: %s", problems(err))
	}
	s := schema{shown: shown, names: slices.Sorted(maps.Keys(checker.Properties)), checker: checker}
	for _, required := range checker.Required {
		if !slices.Contains(s.names, required) {
			return schema{}, wrong("args", "add it to properties", "requires %q, which is no argument", required)
		}
	}
	return s, nil
}

// hasReference tells a keyword from a property of that name by its value: that of a property is a schema.
func hasReference(value any) bool {
	switch v := value.(type) {
	case []any:
		return slices.ContainsFunc(v, hasReference)
	case map[string]any:
		for key, inner := range v {
			_, isText := inner.(string)
			if isText && (key == "$ref" || key == "$dynamicRef" || key == "$recursiveRef") || hasReference(inner) {
				return true
			}
		}
	}
	return false
}

// read returns the arguments of a call. It refuses those that the schema does not name, whatever
// that says of additional properties: they have no place, and no rule knows of them.
func (s schema) read(raw json.RawMessage) (map[string]any, error) {
	if len(raw) == 0 || string(raw) == "null" {
		raw = json.RawMessage(`{}`)
	}
	args, err := decodeObject(raw)
	if err != nil {
		return nil, fmt.Errorf("args: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(args)) {
		if !slices.Contains(s.names, name) {
			return nil, fmt.Errorf("there is no argument %.80q", name)
		}
	}
	return args, nil
}

// problems returns an error of the validator in one line, without the heading that names the schema.
func problems(err error) string {
	if invalid, ok := errors.AsType[*jsonschema.ValidationError](err); ok {
		keepCauses(invalid, maxCauses)
	}

	lines := strings.Split(err.Error(), "\n")
	if len(lines) > 1 {
		lines = slices.DeleteFunc(lines[1:], func(line string) bool { return strings.HasSuffix(line, "'allOf' failed") }) // the next says why
	}
	for i, line := range lines {
		lines[i] = strings.TrimPrefix(strings.TrimLeft(line, " -"), "at '': ")
	}
	return shorten.Bytes(strings.Join(lines, "; "), maxProblems, shorten.Ellipsis)
}

// keepCauses drops all but the first n causes of an error, at any depth, and returns how many of the n are unused. The text of
// each cause repeats the keys above its value.
func keepCauses(e *jsonschema.ValidationError, n int) int {
	for i, cause := range e.Causes {
		if n == 0 {
			e.Causes = e.Causes[:i]
			break
		}
		n = keepCauses(cause, n-1)
	}
	return n
}

// decodeObject keeps the digits of numbers.
func decodeObject(raw []byte) (map[string]any, error) {
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(raw))
	object, ok := value.(map[string]any)
	if err != nil || !ok {
		return nil, errors.New("it is not an object")
	}
	return object, checkSize(object, 1)
}

// isOrdinary reports whether a number is cheap to compute with exactly.
func isOrdinary(n json.Number) bool {
	const maxDigits, maxExponent = 400, 3
	digits, exponent, _ := strings.Cut(strings.ToLower(n.String()), "e")
	return len(digits) <= maxDigits && len(strings.TrimLeft(exponent, "+-")) <= maxExponent
}

func checkSize(value any, depth int) error {
	var inner []any
	switch v := value.(type) {
	case json.Number:
		if !isOrdinary(v) {
			return fmt.Errorf("the number %.40s is out of range", v)
		}
		return nil
	case []any:
		inner = v
	case map[string]any:
		inner = slices.Collect(maps.Values(v))
	default:
		return nil
	}
	if depth > MaxDepth {
		return fmt.Errorf("it is nested more than %d levels deep", MaxDepth)
	}
	for _, one := range inner {
		if err := checkSize(one, depth+1); err != nil {
			return err
		}
	}
	return nil
}
