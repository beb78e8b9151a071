package openapi

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
)

// This file works on the schemas that the inliner has written. Their keyword required is a []string.

// merge adds the keywords of b to a, and returns a schema for the values that fit both. Neither may be used afterwards.
// Authors use allOf for inheritance, so where the two contradict each other, b overrides a.
func merge(a, b object) object {
	if len(a) == 0 && b != nil {
		return b
	}

	others := object{}
	for keyword, value := range b {
		known, has := a[keyword]
		if !has {
			a[keyword] = value
			continue
		}

		switch keyword {
		case "properties":
			for name, property := range asObject(value) {
				asObject(known)[name] = merge(asObject(asObject(known)[name]), asObject(property))
			}
		case "items":
			a[keyword] = merge(asObject(known), asObject(value))
		case "required":
			setRequired(a, slices.Concat(requiredOf(a), requiredOf(b)))
		case "allOf":
			a[keyword] = slices.Concat(asList(known), asList(value))
		case "enum", "type":
			a[keyword] = narrower(known, value)
		case "description", "default", "format", "const", "readOnly", "additionalProperties":
			a[keyword] = value
		default:
			if !reflect.DeepEqual(known, value) {
				others[keyword] = value
			}
		}
	}
	if len(others) > 0 {
		a["allOf"] = append(asList(a["allOf"]), others)
	}

	return a
}

// narrower returns the types or values a if b allows all of them, and else b.
func narrower(a, b any) any {
	allowed := map[string]bool{}
	for _, value := range oneOrMore(b) {
		allowed[encode(value)] = true
	}
	allowed[`"integer"`] = allowed[`"integer"`] || allowed[`"number"`]

	if slices.ContainsFunc(oneOrMore(a), func(value any) bool { return !allowed[encode(value)] }) {
		return b
	}

	return a
}

func encode(value any) string {
	encoded, _ := json.Marshal(value) // literal has checked it
	return string(encoded)
}

func withoutRepeats(schemas []any) []any {
	if len(schemas) < 2 {
		return schemas
	}

	seen := map[string]bool{}

	return slices.DeleteFunc(schemas, func(s any) bool {
		key := encode(s)
		repeated := seen[key]
		seen[key] = true

		return repeated
	})
}

func requiredOf(s object) []string {
	names, _ := s["required"].([]string)
	return names
}

func setRequired(s object, names []string) {
	delete(s, "required")
	if len(names) > 0 {
		s["required"] = distinct(names)
	}
}

func isReadOnly(s any) bool { return asObject(s)["readOnly"] == true }

// partsOf returns a schema with all others in it that describe the same value.
func partsOf(s object) []object {
	parts := []object{s}
	for _, inner := range slices.Concat(asList(s["anyOf"]), asList(s["allOf"])) {
		parts = append(parts, partsOf(asObject(inner))...)
	}
	return parts
}

// tidy makes the changes for which all parts of a schema must be known.
func tidy(s object) {
	parts := partsOf(s)
	hideReadOnly(parts)

	for _, part := range parts {
		delete(part, "readOnly")
		if slices.Contains(oneOrMore(part["type"]), any("array")) && part["items"] == nil { // OpenAI insists on it
			part["items"] = object{}
		}

		// A closed part would refuse the fields of the others.
		sharesFields := len(parts) > 1 && (s["properties"] != nil || s["allOf"] != nil || part["anyOf"] != nil)
		if sharesFields && part["additionalProperties"] == false {
			delete(part, "additionalProperties")
		}

		for _, inner := range append(children(part["properties"]), part["items"], part["additionalProperties"]) {
			if schema := asObject(inner); schema != nil {
				tidy(schema)
			}
		}
	}
}

// hideReadOnly removes the fields that only responses have. If another part than the one that marks a field requires it, the
// field becomes optional instead: some APIs mean the id by which a request refers to a record.
func hideReadOnly(parts []object) {
	readOnly := map[string]bool{}
	required := map[string]bool{}
	for _, part := range parts {
		for name, property := range asObject(part["properties"]) {
			readOnly[name] = readOnly[name] || isReadOnly(property)
		}
		for _, name := range requiredOf(part) {
			required[name] = true
		}
	}

	for _, part := range parts {
		setRequired(part, slices.DeleteFunc(requiredOf(part), func(name string) bool { return readOnly[name] }))
		maps.DeleteFunc(asObject(part["properties"]), func(name string, property any) bool { return isReadOnly(property) && !required[name] })
	}
}

func allowNull(s object) {
	if kind, single := s["type"].(string); single && kind != "null" {
		s["type"] = []any{kind, "null"}
	}
	if values, has := s["enum"].([]any); has && !slices.Contains(values, nil) {
		s["enum"] = append(values, nil)
	}
	if choices, has := s["anyOf"].([]any); has {
		s["anyOf"] = append(choices, object{"type": "null"})
	}
}

// mayBe reports whether some part of a schema names a type, or has the keyword that implies it.
func mayBe(s object, kind string) bool {
	implying := map[string]string{"object": "properties", "array": "items"}[kind]

	return slices.ContainsFunc(partsOf(s), func(part object) bool {
		return slices.Contains(oneOrMore(part["type"]), any(kind)) || part["type"] == nil && part[implying] != nil
	})
}

// itemsMatch reports whether a schema describes a list with such items.
func itemsMatch(s object, matches func(object) bool) bool {
	return slices.ContainsFunc(partsOf(s), func(part object) bool { return part["items"] != nil && matches(asObject(part["items"])) })
}

func isNested(s object) bool { return mayBe(s, "object") || mayBe(s, "array") }

func isFile(s object) bool {
	return slices.ContainsFunc(partsOf(s), func(part object) bool { return part["format"] == "binary" }) || itemsMatch(s, isFile)
}

// fieldsOf returns the top-level fields of a body. Of alternatives it has all fields, and requires those that each does.
func fieldsOf(s object) (fields object, required []string) {
	variants := map[string][]any{}
	needing := map[string]int{}
	choices := slices.DeleteFunc(slices.Clone(asList(s["anyOf"])), func(c any) bool { return asObject(c)["type"] == "null" })
	for _, choice := range choices {
		more, needed := fieldsOf(asObject(choice))
		for name, schema := range more {
			variants[name] = append(variants[name], schema)
		}
		for _, name := range needed {
			needing[name]++
		}
	}
	maps.DeleteFunc(needing, func(_ string, count int) bool { return count < len(choices) })
	required = slices.Concat(keysOf(needing), requiredOf(s))

	own := asObject(s["properties"])
	constraints := map[string][]any{}
	for name, schema := range own {
		constraints[name] = []any{schema}
	}
	for name, all := range variants {
		if own[name] != nil && len(all) < len(choices) { // some alternative takes the field as it is
			all = append(all, own[name])
			constraints[name] = nil
		}
		constraints[name] = append(constraints[name], combined("anyOf", all))
	}

	for _, part := range asList(s["allOf"]) {
		more, needed := fieldsOf(asObject(part))
		for name, schema := range more {
			constraints[name] = append(constraints[name], schema)
		}
		required = append(required, needed...)
	}

	fields = object{}
	for name, all := range constraints {
		fields[name] = combined("allOf", all)
	}

	return fields, distinct(required)
}

func combined(keyword string, schemas []any) any {
	schemas = withoutRepeats(schemas)
	if len(schemas) == 1 {
		return schemas[0]
	}

	return object{keyword: schemas}
}
