package companyschema

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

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

// rowsBelow returns a row for each key below path. A key that refers to the keys of another has no rows below it.
func rowsBelow(path string, n node) (rows []string) {
	for _, k := range n.entry().keys {
		at := strings.TrimPrefix(path+"."+k.name, ".")
		meaning := k.value.entry().meaning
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

// keyTable matches a table of keys. Its groups are its rows, and the first cell of those.
var keyTable = regexp.MustCompile("(?m)^\\| key \\| type \\| default \\| meaning and limits \\|\n[-|]+\n((\\| `[^`]+` \\|).*\n(?:\\|.*\n)*)")

// The page has the keys in the schema's order. Each table keeps its first key, and ends where the next one begins.
func TestTheManualsTablesAreCurrent(t *testing.T) {
	const file = "../../../docs/reference/company-file.md"
	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	want := string(page)
	rows := rowsBelow("", document())
	for _, table := range slices.Backward(keyTable.FindAllStringSubmatchIndex(want, -1)) {
		firstCell := want[table[4]:table[5]]
		first := slices.IndexFunc(rows, func(row string) bool { return strings.HasPrefix(row, firstCell) })
		if first < 0 {
			t.Fatalf("a table begins with %s, which the schema does not have before the next table's keys", firstCell)
		}
		want = want[:table[2]] + strings.Join(rows[first:], "") + want[table[3]:]
		rows = rows[:first]
	}
	if len(rows) > 0 {
		t.Fatalf("no table begins with %s", rows[0])
	}

	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("the tables of docs/reference/company-file.md are stale; change the schema, and run make golden")
	}
}

func TestEditorsGetPlainSentences(t *testing.T) {
	for want, e := range map[string]entry{
		"Caps on all seats.":                  {meaning: "[caps](budgets.md) on **all** seats"},
		"deny wins. Default: the seat's own.": {meaning: "`deny` wins", unset: "the seat's [own](a.md#b)"},
		"Up to 3. Required without app.":      {meaning: "up to 3", unset: "required without `app`"},
	} {
		if got := e.description(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
