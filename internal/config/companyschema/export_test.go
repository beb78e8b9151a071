package companyschema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Rows returns the rows of all the manual's tables of keys.
func Rows() []string { return rowsBelow("", document()) }

// Description returns what an editor shows for a key.
func Description(meaning, unset string) string {
	return entry{meaning: meaning, unset: unset}.description()
}

// kind returns the name of a node's type in the manual.
func kind(n node) string {
	first, _ := n["type"].(string)
	if several, ok := n["type"].([]string); ok {
		first = several[0]
	}

	return cmp.Or(n.entry().kind, map[string]string{"object": "map", "array": "list"}[first], first)
}

// unset returns the column "default" for a key of parent.
func unset(parent node, k key) string {
	required, _ := parent["required"].([]string)
	value, hasDefault := k.value["default"]

	switch {
	case k.value.entry().unset != "":
		return k.value.entry().unset
	case hasDefault:
		return fmt.Sprintf("`%v`", value)
	case slices.Contains(required, k.name):
		return "required"
	}

	return "none"
}

// rowsBelow returns a row for each key below path. A key that refers to the keys of another has no rows below it, and
// one without a description has no row.
func rowsBelow(path string, n node) (rows []string) {
	for _, k := range n.entry().keys {
		at := strings.TrimPrefix(path+"."+k.name, ".")
		meaning := k.value.entry().meaning
		if meaning == "" {
			continue
		}

		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %s |\n", at, kind(k.value), unset(n, k), meaning))
		if !strings.Contains(meaning, "with the keys of `") {
			rows = append(rows, rowsBelow(at, k.value)...)
		}
	}

	choices, _ := n["anyOf"].([]node)
	for _, choice := range choices {
		rows = append(rows, rowsBelow(path, choice)...)
	}
	if value, ok := n["additionalProperties"].(node); ok {
		rows = append(rows, rowsBelow(path+".*", value)...)
	}
	if item, ok := n["items"].(node); ok {
		rows = append(rows, rowsBelow(path+"[]", item)...)
	}

	return rows
}
