package llm

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"
)

// Limits of mendedSchemas.
const (
	maxMended      = 1024
	maxMendedBytes = 16 << 10 // of a schema
)

// mendedSchemas has results of mendSchema, since every request of a seat offers the same tools.
var mendedSchemas, _ = lru.New[mending, json.RawMessage](maxMended) // the size is positive

type mending struct {
	schema        string
	simple, typed bool
}

// mendedSchema is mendSchema, with a cache for schemas that are already encoded.
func mendedSchema(parameters any, simple, typed bool) any {
	encoded, ok := parameters.(json.RawMessage)
	if !ok || len(encoded) > maxMendedBytes {
		return mendSchema(parameters, simple, typed)
	}
	key := mending{string(encoded), simple, typed}
	if mended, ok := mendedSchemas.Get(key); ok {
		return mended
	}
	mended, err := json.Marshal(mendSchema(encoded, simple, typed))
	if err != nil {
		return parameters // the request fails, and says why
	}
	mendedSchemas.Add(key, mended)
	return json.RawMessage(mended)
}

// mendSchema returns the schema of a tool's arguments in a form that more endpoints take. It only ever allows more than
// before, and the tool still checks its arguments. What it removes the model can read in the description.
func mendSchema(parameters any, simple, typed bool) any {
	original, err := json.Marshal(parameters)
	if err != nil {
		return parameters // the request fails, and says why
	}
	schema := objectIn(original)
	if schema == nil {
		schema = object{}
	}
	lossy := flatten(schema)
	lossy = simple && simplify(schema) || lossy
	changed := typed && addTypes(schema) || lossy
	if schema["type"] != "object" || schema["properties"] == nil {
		schema["type"], schema["properties"], changed = "object", propertiesOf(schema), true
	}
	if lossy {
		description, _ := schema["description"].(string)
		schema["description"] = strings.TrimSpace(description + " The arguments must match this JSON Schema: " + string(original))
	}
	if !changed {
		return json.RawMessage(original)
	}
	return schema
}

func propertiesOf(schema object) object {
	if properties, is := schema["properties"].(object); is {
		return properties
	}
	return object{}
}

var combinators = []string{"allOf", "anyOf", "oneOf"}

// flatten removes the keywords that OpenAI and Anthropic refuse at the top of a schema, and reports whether there were
// any. The properties of the alternatives become optional properties of the whole.
func flatten(schema object) (changed bool) {
	all := propertiesOf(schema)
	variants := map[string][]any{}
	for _, keyword := range combinators {
		branches, _ := schema[keyword].([]any)
		for _, branch := range branches {
			for name, property := range propertiesOf(resolve(schema, branch)) {
				variants[name] = append(variants[name], property)
			}
		}
	}
	for name, list := range variants {
		switch {
		case all[name] != nil:
		case len(list) == 1:
			all[name] = list[0]
		default:
			all[name] = object{"anyOf": list}
		}
	}
	for _, keyword := range slices.Concat(combinators, []string{"enum", "not"}) {
		if _, has := schema[keyword]; has {
			delete(schema, keyword)
			schema["properties"], changed = all, true
		}
	}
	return changed
}

// resolve returns the schema that branch refers to within root, or else branch.
func resolve(root object, branch any) object {
	found, _ := branch.(object)
	ref, _ := found["$ref"].(string)
	if path, local := strings.CutPrefix(ref, "#/"); local {
		found = root
		for name := range strings.SplitSeq(path, "/") {
			found, _ = found[name].(object)
		}
	}
	return found
}

var basicKeywords = []string{"type", "description", "properties", "required", "items"}

// simplify removes all but the basic keywords, and reports whether there were others.
func simplify(schema object) bool {
	before := len(schema)
	maps.DeleteFunc(schema, func(keyword string, value any) bool {
		_, isList := value.([]any)
		_, isBool := value.(bool)
		return !slices.Contains(basicKeywords, keyword) || isBool || value == nil || keyword == "items" && isList
	})
	changed := len(schema) < before
	if schema["type"] == "array" && schema["items"] == nil {
		schema["items"], changed = object{}, true
	}
	for _, inner := range subschemas(schema) {
		changed = simplify(inner) || changed
	}
	return changed
}

// addTypes lists all types in each inner schema that allows any value, and reports whether there was one. Some builds
// of llama.cpp refuse a description without a type.
func addTypes(schema object) (changed bool) {
	for _, inner := range subschemas(schema) {
		changed = addTypes(inner) || changed
		says := func(keyword string) bool { return inner[keyword] != nil }
		if len(inner) > 0 && !slices.ContainsFunc(slices.Concat(combinators, []string{"type", "$ref", "enum", "const", "properties", "items"}), says) {
			inner["type"], inner["items"], changed = []any{"object", "array", "string", "number", "boolean", "null"}, object{}, true
		}
	}
	return changed
}

// subschemas returns the schemas directly within schema.
func subschemas(schema object) (all []object) {
	values := []any{schema["items"], schema["additionalProperties"]}
	for _, keyword := range combinators {
		list, _ := schema[keyword].([]any)
		values = append(values, list...)
	}
	for _, keyword := range []string{"properties", "$defs", "definitions"} {
		named, _ := schema[keyword].(object)
		values = slices.AppendSeq(values, maps.Values(named))
	}
	for _, value := range values {
		if inner, is := value.(object); is {
			all = append(all, inner)
		}
	}
	return all
}
