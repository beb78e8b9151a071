package archtest_test

import (
	"os"
	"slices"
	"strings"
	"testing"
)

const securityPage = "docs/security.md"

// unproven lists the rows of the page's tables that name no test, or one that is not there.
func unproven(page string, existing []string) []string {
	var found []string
	header := true // of the table that the line is in
	for line := range strings.Lines(page) {
		switch {
		case !strings.HasPrefix(line, "|"):
			header = true
			continue
		case header:
			header = !strings.HasPrefix(line, "|---")
			continue
		}
		references := testReference.FindAllStringSubmatch(line, -1)
		if len(references) == 0 {
			found = append(found, "no test: "+line)
		}
		for _, test := range references {
			if name := test[1] + ": " + test[2]; !slices.Contains(existing, name) {
				found = append(found, name+" does not exist: "+line)
			}
		}
	}
	return found
}

// TestSecurityPageIsProven proves that a test holds each claim in the page's tables.
func TestSecurityPageIsProven(t *testing.T) {
	text, err := os.ReadFile(securityPage)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range unproven(string(text), testsOf(loadTree(t))) {
		t.Errorf("%s: %s", securityPage, row)
	}
	const table = "| a | tests |\n|---|---|\n"
	for row, want := range map[string]int{"| x | `seat: TestA` |\n": 0, "| x | |\n": 1, "| x | `seat: TestB` |\n": 1} {
		if found := unproven(table+row, []string{"seat: TestA"}); len(found) != want {
			t.Errorf("%q: got %q, want %d problems", row, found, want)
		}
	}
}
