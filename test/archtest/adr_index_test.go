package archtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const adrIndex = "docs/adr/README.md"

const adrIntro = `# Decision records

<!-- Generated from the records by make golden. -->

Each record explains a choice that is hard to take back. A later record updates it instead of editing it, so read those too.
Start a new one from the [template](0000-template.md), with a number above the highest.

| record | decision | updated by |
|---|---|---|
`

var (
	adrTitle   = regexp.MustCompile(`^# (\d{4}):? (.+)`)
	adrUpdates = regexp.MustCompile(`(?m)^\| updates \|.*`)
)

// TestADRIndex proves that the index lists every record, and that no two have one number.
func TestADRIndex(t *testing.T) {
	type record struct{ number, title, link, updates string }
	var records []record
	files, _ := filepath.Glob("docs/adr/[0-9]*.md") // the pattern is valid
	for _, file := range files {
		name := filepath.Base(file)
		if name == "0000-template.md" {
			continue
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		m := adrTitle.FindStringSubmatch(string(text))
		if m == nil || !strings.HasPrefix(name, m[1]+"-") {
			t.Fatalf("%s must begin with its number and title, as the template does", file)
		}
		if slices.ContainsFunc(records, func(r record) bool { return r.number == m[1] }) {
			t.Errorf("%s: another record has that number", file)
		}
		title := strings.ToUpper(m[2][:1]) + m[2][1:]
		records = append(records, record{m[1], title, fmt.Sprintf("[%s](%s)", m[1], name), adrUpdates.FindString(string(text))})
	}
	want := []byte(adrIntro)
	for _, r := range records {
		var later []string
		for _, other := range records {
			if strings.Contains(other.updates, r.number) {
				later = append(later, other.link)
			}
		}
		want = fmt.Appendf(want, "| %s | %s | %s |\n", r.link, r.title, strings.Join(later, ", "))
	}
	if os.Getenv("TENURE_GOLDEN") == "rewrite" {
		if err := os.WriteFile(adrIndex, want, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(adrIndex); err != nil || !slices.Equal(got, want) {
		t.Errorf("%s is out of date (%v): run `make golden`", adrIndex, err)
	}
}
