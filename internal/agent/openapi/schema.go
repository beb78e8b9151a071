package openapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/seat-tenure/tenure/internal/agent/rest"
	"github.com/seat-tenure/tenure/internal/support/shorten"
)

const maxDescription = 1 << 10

var (
	errLoop     = errors.New("its schema refers to itself, and a tool's arguments must be written out")
	errTooLarge = fmt.Errorf("its arguments have more than %d KiB once each reference is replaced, or are nested more than %d levels deep", rest.MaxSchema>>10, rest.MaxDepth)
)

// inliner writes OpenAPI's schemas as JSON Schemas without references. Where it drops a keyword, the result accepts more,
// never less: the API has the last word.
type inliner struct {
	within []*openapi3.Schema
	size   int // of the keywords so far, as JSON
}

func (in *inliner) inline(ref *openapi3.SchemaRef) (object, error) {
	switch {
	case ref == nil:
		return object{}, nil
	case ref.Value == nil || slices.Contains(in.within, ref.Value):
		return nil, errLoop
	case in.size > rest.MaxSchema || len(in.within) > rest.MaxDepth:
		return nil, errTooLarge
	}
	s := ref.Value
	in.within = append(in.within, s)
	defer func() { in.within = in.within[:len(in.within)-1] }()
	out, size := keywordsOf(s)
	in.size += size
	if err := in.addProperties(out, s); err != nil {
		return nil, err
	}
	if s.Items != nil && len(s.PrefixItems) == 0 {
		items, err := in.inline(s.Items)
		if err != nil {
			return nil, err
		}
		out["items"] = items
	}
	// The choices of oneOf often overlap, and are told apart by a discriminator, which JSON Schema lacks.
	for keyword, refs := range map[string]openapi3.SchemaRefs{"allOf": s.AllOf, "anyOf": slices.Concat(s.AnyOf, s.OneOf)} {
		var all []any
		for _, one := range refs {
			inlined, err := in.inline(one)
			if err != nil {
				return nil, err
			}
			all = append(all, inlined)
		}
		if all != nil {
			out[keyword] = all
		}
	}
	if parts, _ := out["allOf"].([]any); len(parts) == 1 && out["properties"] == nil { // that is how 3.0 describes a reference
		delete(out, "allOf")
		maps.Copy(parts[0].(object), out)
		out = parts[0].(object)
	}
	if s.Nullable {
		allowNull(out)
	}
	return out, nil
}

// addProperties leaves out those that only responses have.
func (in *inliner) addProperties(out object, s *openapi3.Schema) error {
	properties, required := object{}, slices.Compact(slices.Sorted(slices.Values(s.Required)))
	for name, ref := range s.Properties {
		if ref != nil && ref.Value != nil && ref.Value.ReadOnly {
			required = slices.DeleteFunc(required, func(other string) bool { return other == name })
			continue
		}
		inlined, err := in.inline(ref)
		if err != nil {
			return err
		}
		properties[name] = inlined
		in.size += len(name)
	}
	if len(properties) > 0 {
		out["properties"] = properties
	}
	if len(required) > 0 {
		out["required"] = required
	}
	switch more := s.AdditionalProperties; {
	case len(s.PatternProperties) > 0:
	case more.Schema != nil:
		inlined, err := in.inline(more.Schema)
		out["additionalProperties"] = inlined
		return err
	case more.Has != nil && !*more.Has:
		out["additionalProperties"] = false
	}
	return nil
}

// keywordsOf returns those that have no schemas in them, and their size as JSON.
func keywordsOf(s *openapi3.Schema) (_ object, size int) {
	plain := openapi3.Schema{
		Type: s.Type, Format: s.Format, Description: shorten.FitBytes(s.Description, maxDescription), Enum: s.Enum, Const: s.Const, Default: s.Default,
		Min: s.Min, Max: s.Max, ExclusiveMin: s.ExclusiveMin, ExclusiveMax: s.ExclusiveMax, MultipleOf: s.MultipleOf,
		MinLength: s.MinLength, MaxLength: s.MaxLength, MinItems: s.MinItems, MaxItems: s.MaxItems, UniqueItems: s.UniqueItems,
	}
	if _, err := regexp.Compile(s.Pattern); err == nil { // Go has no lookahead
		plain.Pattern = s.Pattern
	}
	out := object{}
	encoded, _ := json.Marshal(&plain) // its values were decoded from JSON
	_ = json.Unmarshal(encoded, &out)
	for keyword, value := range out {
		if exact, ok := inDecimal(value); ok {
			out[keyword] = exact
		} else {
			delete(out, keyword)
		}
	}
	for flag, bound := range map[string]string{"exclusiveMinimum": "minimum", "exclusiveMaximum": "maximum"} {
		exclusive, isFlag := out[flag].(bool) // in 3.0
		if isFlag {
			delete(out, flag)
		}
		if exclusive && out[bound] != nil {
			out[flag] = out[bound]
			delete(out, bound)
		}
	}
	return out, len(encoded)
}

// inDecimal spells the numbers in a value without an exponent, as the company file needs them. It reports false if one is
// so large that parsing has rounded it.
func inDecimal(value any) (_ any, exact bool) {
	exact = true
	switch v := value.(type) {
	case float64:
		return json.Number(strconv.FormatFloat(v, 'f', -1, 64)), math.Abs(v) < 1<<53
	case []any:
		for i := 0; i < len(v) && exact; i++ {
			v[i], exact = inDecimal(v[i])
		}
	case object:
		for key := range v {
			if v[key], exact = inDecimal(v[key]); !exact {
				break
			}
		}
	}
	return value, exact
}

func allowNull(s object) {
	if kind, single := s["type"].(string); single && kind != "null" {
		s["type"] = []any{kind, "null"}
	}
	if values, has := s["enum"].([]any); has && !slices.ContainsFunc(values, func(v any) bool { return v == nil }) {
		s["enum"] = append(values, nil)
	}
	if choices, has := s["anyOf"].([]any); has {
		s["anyOf"] = append(choices, object{"type": "null"})
	}
}

// typesOf returns the types that a schema names, besides null.
func typesOf(s object) (types []string) {
	for _, kind := range append(children(s["type"]), s["type"]) {
		if name, ok := kind.(string); ok && name != "null" {
			types = append(types, name)
		}
	}
	for _, inner := range slices.Concat(children(s["anyOf"]), children(s["allOf"])) {
		types = append(types, typesOf(inner.(object))...)
	}
	if s["properties"] != nil && len(types) == 0 {
		return []string{"object"}
	}
	return types
}

// fieldsOf returns the top-level fields of a body. Of alternatives it has all fields, and requires those that each does.
func fieldsOf(s object) (fields object, required []string) {
	fields = object{}
	add := func(keyword string, more object) {
		for name, schema := range more {
			if known, has := fields[name]; has && !reflect.DeepEqual(known, schema) {
				schema = object{keyword: []any{known, schema}}
			}
			fields[name] = schema
		}
	}
	choices := slices.DeleteFunc(slices.Clone(children(s["anyOf"])), func(c any) bool { return c.(object)["type"] == "null" })
	for i, choice := range choices {
		more, needed := fieldsOf(choice.(object))
		add("anyOf", more)
		if i == 0 {
			required = needed
		}
		required = slices.DeleteFunc(required, func(name string) bool { return !slices.Contains(needed, name) })
	}
	for _, part := range children(s["allOf"]) {
		more, needed := fieldsOf(part.(object))
		add("allOf", more)
		required = append(required, needed...)
	}
	own, _ := s["properties"].(object)
	needed, _ := s["required"].([]string)
	add("allOf", own)
	return fields, append(required, needed...)
}

// both returns the schema of an argument that goes to two places, and false if no value would fit both.
func both(a, b object) (object, bool) {
	ours, theirs := typesOf(a), typesOf(b)
	overlaps := func(kind string) bool {
		return slices.Contains(theirs, kind) || kind == "integer" && slices.Contains(theirs, "number") || kind == "number" && slices.Contains(theirs, "integer")
	}
	if len(ours) > 0 && len(theirs) > 0 && !slices.ContainsFunc(ours, overlaps) {
		return nil, false
	}
	merged, others := maps.Clone(a), object{}
	for keyword, value := range b {
		known, has := a[keyword]
		if !has {
			merged[keyword] = value
		} else if keyword != "description" && !reflect.DeepEqual(known, value) {
			others[keyword] = value
		}
	}
	if len(others) > 0 {
		merged["allOf"] = append(slices.Clone(children(merged["allOf"])), others)
	}
	return merged, true
}
