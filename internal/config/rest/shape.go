package rest

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/expr"
)

// A Shape says what a value can be. It is a list of JSON Schemas, of which the value fits at least one. An empty Shape
// means that there is no such value, and an empty or nil schema allows everything.
//
// Its methods ignore keywords such as allOf and not. So a Shape may allow more than its schema does, but never less.
type Shape []map[string]any

// Shape returns the shape of a call's arguments. It has only those in properties, because Request refuses all others.
func (o Operation) Shape() Shape {
	var schema map[string]any
	_ = json.Unmarshal(o.Args, &schema) // an operation without a schema has no arguments
	properties, _ := schema["properties"].(map[string]any)
	return ObjectShape(properties)
}

// ObjectShape returns the shape of an object that can have these properties and no others.
func ObjectShape(properties map[string]any) Shape {
	return Shape{{"type": "object", "properties": properties, "additionalProperties": false}}
}

func shapeOf(value any) (s Shape) {
	schema, _ := value.(map[string]any)
	anyOf, _ := schema["anyOf"].([]any)
	oneOf, _ := schema["oneOf"].([]any)
	if len(anyOf)+len(oneOf) == 0 || schema["type"] != nil {
		return Shape{schema}
	}

	for _, choice := range slices.Concat(anyOf, oneOf) {
		s = append(s, shapeOf(choice)...)
	}
	return s
}

// OfType returns the part of the shape whose values can have that type. An integer counts as a number.
func (s Shape) OfType(name string) Shape {
	fits := func(kind any) bool { return kind == nil || kind == name || kind == "integer" && name == "number" }

	return slices.DeleteFunc(slices.Clone(s), func(schema map[string]any) bool {
		kinds, _ := schema["type"].([]any)
		return !fits(schema["type"]) && !slices.ContainsFunc(kinds, fits)
	})
}

// Below returns the shape of a field, or for expr.AnyItem that of a list's items.
func (s Shape) Below(name string) (below Shape) {
	if name == expr.AnyItem {
		return s.items()
	}

	for _, schema := range s.OfType("object") {
		properties, _ := schema["properties"].(map[string]any)
		property, named := properties[name]
		open := schema["additionalProperties"] != false || schema["patternProperties"] != nil
		if named || open {
			below = append(below, shapeOf(property)...)
		}
	}

	return below
}

func (s Shape) items() (items Shape) {
	if len(s.OfType("object")) > 0 { // a rule searches its keys
		return Shape{nil}
	}

	for _, schema := range s.OfType("array") {
		if schema["prefixItems"] != nil {
			return Shape{nil}
		}
		items = append(items, shapeOf(schema["items"])...)
	}
	return items
}

// Has reports whether the value can have that field.
func (s Shape) Has(name string) bool { return len(s.Below(name)) > 0 }

// Names returns the fields that the schemas name, sorted.
func (s Shape) Names() (names []string) {
	for _, schema := range s {
		properties, _ := schema["properties"].(map[string]any)
		names = slices.AppendSeq(names, maps.Keys(properties))
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// Values returns all that the value can be, if each schema lists its values. Numbers have the type float64.
func (s Shape) Values() (values []any, listed bool) {
	for _, schema := range s {
		enum, isEnum := schema["enum"].([]any)
		only, isConst := schema["const"]
		switch {
		case isConst:
			values = append(values, only)
		case isEnum:
			values = append(values, enum...)
		default:
			return nil, false
		}
	}

	return values, true
}
