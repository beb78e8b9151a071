package openapi

import (
	"encoding/json"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file reads the keywords that have no schemas in them. It drops those that JSON Schema or the company file would refuse.

var jsonTypes = []string{"string", "number", "integer", "boolean", "array", "object", "null"}

// keywordsOf returns all but the description. It keeps readOnly for hideReadOnly.
func keywordsOf(s object) object {
	out := object{}
	if format := asText(s["format"]); format != "" {
		out["format"] = format
	}
	if s["readOnly"] != nil {
		out["readOnly"] = isTrue(s["readOnly"])
	}
	if isTrue(s["uniqueItems"]) {
		out["uniqueItems"] = true
	}

	// Go has no lookahead, and no value would match the slashes of JavaScript's /^a$/.
	if pattern := asText(s["pattern"]); pattern != "" && !strings.HasPrefix(pattern, "/^") {
		if _, err := regexp.Compile(pattern); err == nil {
			out["pattern"] = pattern
		}
	}

	addType(out, s)
	addBounds(out, s)
	addValues(out, s)

	return out
}

func addType(out, s object) {
	isMedia := s["contentMediaType"] != nil && s["contentMediaType"] != "application/json" && s["contentEncoding"] == nil
	if s["type"] == "file" || s["contentEncoding"] == "binary" || isMedia {
		out["format"] = "binary"
	}

	var types []any
	for _, written := range asTexts(s["type"]) {
		name := strings.ToLower(written)
		if name == "" { // null without quotes
			name = "null"
		}
		if !slices.Contains(jsonTypes, name) {
			return
		}
		if !slices.Contains(types, any(name)) {
			types = append(types, name)
		}
	}

	if len(types) == 1 {
		out["type"] = types[0]
	} else if len(types) > 1 {
		out["type"] = types
	}
}

func addBounds(out, s object) {
	add := func(valid func(float64) bool, keywords ...string) {
		for _, keyword := range keywords {
			if s[keyword] == nil {
				continue
			}
			number, err := strconv.ParseFloat(asText(s[keyword]), 64)
			if exact, ok := literal(number); err == nil && ok && valid(number) {
				out[keyword] = exact
			}
		}
	}
	add(func(float64) bool { return true }, "minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum")
	add(func(n float64) bool { return n > 0 }, "multipleOf")
	add(func(n float64) bool { return n > 0 && n == math.Trunc(n) }, "minLength", "minItems")
	add(func(n float64) bool { return n >= 0 && n == math.Trunc(n) }, "maxLength", "maxItems")

	for flag, bound := range map[string]string{"exclusiveMinimum": "minimum", "exclusiveMaximum": "maximum"} {
		if isTrue(s[flag]) && out[bound] != nil { // before 3.1
			out[flag] = out[bound]
			delete(out, bound)
		}
	}
}

func addValues(out, s object) {
	for keyword, value := range only(s, "const", "default") {
		if exact, ok := literal(ofType(value, out["type"])); ok {
			out[keyword] = exact
		}
	}

	var values []any
	for _, value := range asList(s["enum"]) {
		values = append(values, ofType(value, out["type"]))
	}
	exact, ok := literal(values)
	switch {
	case !ok || len(values) == 0:
	case out["type"] == "array" && asList(values[0]) == nil: // it is meant for the items
		out["items"] = object{"enum": exact}
	default:
		out["enum"] = exact
	}
}

// ofType mends a value that has quotes too many or too few. Nothing would fit type: string with enum: [1, 2].
func ofType(value, kind any) any {
	text := asText(value)
	switch kind {
	case "string":
		if text != "" {
			return text
		}
	case "integer", "number":
		if number, err := strconv.ParseFloat(text, 64); err == nil {
			return number
		}
	case "boolean":
		if truth, err := strconv.ParseBool(text); err == nil {
			return truth
		}
	}

	return value
}

// literal copies a value, and spells its numbers without an exponent, as the company file needs them. It reports false if one is
// so large that parsing has rounded it, or if the value has a reference.
func literal(value any) (_ any, ok bool) {
	switch v := value.(type) {
	case numeral:
		number, _ := strconv.ParseFloat(string(v), 64) // scalarOf has checked it
		return literal(number)
	case float64:
		return json.Number(asText(v)), math.Abs(v) < 1<<53
	case []any:
		items := make([]any, len(v))
		for i := range v {
			if items[i], ok = literal(v[i]); !ok {
				return nil, false
			}
		}

		return items, true
	case object:
		fields := object{}
		for key := range v {
			if fields[key], ok = literal(v[key]); !ok || key == "$ref" {
				return nil, false
			}
		}

		return fields, true
	}

	return value, true
}
