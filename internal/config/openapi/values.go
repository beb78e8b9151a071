package openapi

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// This file reads decoded JSON. Real documents break their specification in many small ways, so a value of the wrong type
// reads as an empty one.

type object = map[string]any

// A numeral is a number as YAML has it without quotes. In a schema of texts, 01 and 1.10 must keep their zeros.
type numeral string

func asObject(value any) object {
	fields, _ := value.(object)
	return fields
}

func asList(value any) []any {
	list, _ := value.([]any)
	return list
}

// asText also reads numbers and booleans, which YAML makes of texts without quotes.
func asText(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case numeral:
		return string(v)
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	case bool:
		return strconv.FormatBool(v)
	}
	return ""
}

func asTexts(value any) (texts []string) {
	for _, one := range oneOrMore(value) {
		texts = append(texts, asText(one))
	}
	return texts
}

func isTrue(value any) bool { return strings.EqualFold(asText(value), "true") }

func oneOrMore(value any) []any {
	if list, isList := value.([]any); isList || value == nil {
		return list
	}
	return []any{value}
}

// only returns a copy of an object with some of its keys.
func only(from object, keys ...string) object {
	kept := object{}
	for _, key := range keys {
		if from[key] != nil {
			kept[key] = from[key]
		}
	}

	return kept
}

func keysOf[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func distinct(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }

// An identity tells one object of the document from another with the same content.
type identity uintptr

func identityOf(o object) identity { return identity(reflect.ValueOf(o).Pointer()) }
