package company_test

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// unknownKey is a key that no document has.
const unknownKey = "qqqqqqqqqqqqqqqqqqqqqqqq"

// retiredKey is read, but neither the parser's messages nor the manual tell of it.
const retiredKey = "roles[].confine"

// keysAt returns the keys that a document can have where around has its %, as the parser tells somebody who
// wrote another one there. known is false if there is no map, or one with keys of the reader's own.
func keysAt(t *testing.T, around string) (keys []string, known bool) {
	t.Helper()
	_, err := company.Parse("company.yaml", []byte(strings.Replace(around, "%", "{"+unknownKey+": 0}", 1)))
	var problems company.Problems
	if !errors.As(err, &problems) {
		t.Fatalf("%s: %v", around, err)
	}
	for _, p := range problems {
		if strings.HasSuffix(p.Path, unknownKey) && p.Message == "is not a known key" {
			_, list, _ := strings.Cut(p.Fix, "the keys here are ")
			return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' }), true
		}
	}
	return nil, false
}

// allKeys lists the keys of a document below path.
func allKeys(t *testing.T, path, around string) (all []string) {
	t.Helper()
	keys, _ := keysAt(t, around)
	for _, key := range keys {
		at := strings.TrimPrefix(path+"."+key, ".")
		all = append(all, at)
		for below, value := range map[string]string{at: "%", at + "[]": "[%]", at + ".*": "{a: %}"} {
			all = append(all, allKeys(t, below, strings.Replace(around, "%", "{"+key+": "+value+"}", 1))...)
		}
	}
	return all
}

// TestCompanyFileReference proves that the page has every key of the company document, and no other.
func TestCompanyFileReference(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/company-file.md")
	if err != nil {
		t.Fatal(err)
	}
	var rows []string
	table := regexp.MustCompile("(?m)^\\| `([^`]+)` \\| .+ \\| .* \\| .+ \\|$").FindAllStringSubmatch(string(page), -1)
	for _, row := range table {
		rows = append(rows, row[1])
	}
	for _, row := range table {
		if _, like, ok := strings.Cut(row[0], "with the keys of `"); ok {
			like, _, _ = strings.Cut(like, "`")
			for _, other := range rows {
				if key, ok := strings.CutPrefix(other, like+"."); ok {
					rows = append(rows, row[1]+"."+key)
				}
			}
		}
	}
	keys := allKeys(t, "", "%")
	if len(keys) < 30 {
		t.Errorf("the parser tells of %d keys only: %q", len(keys), keys)
	}
	for _, key := range keys {
		if !slices.Contains(rows, key) {
			t.Errorf("the page has no row for %s, with its type, its default and its meaning", key)
		}
	}
	for _, row := range rows {
		if !slices.Contains(keys, row) {
			t.Errorf("the page has %s, which no document has", row)
		}
	}
}
