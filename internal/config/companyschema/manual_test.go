package companyschema_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/companyschema"
)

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
	rows := companyschema.Rows()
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
	for want, e := range map[string]struct{ meaning, unset string }{
		"Caps on all seats.":                  {meaning: "[caps](budgets.md) on **all** seats"},
		"deny wins. Default: the seat's own.": {meaning: "`deny` wins", unset: "the seat's [own](a.md#b)"},
		"Up to 3. Required without app.":      {meaning: "up to 3", unset: "required without `app`"},
	} {
		if got := companyschema.Description(e.meaning, e.unset); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
