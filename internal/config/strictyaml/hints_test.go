package strictyaml_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

func TestATabIsKeptOrReported(t *testing.T) {
	const dropped, refused = "a tab within this text is dropped", `write \t for it`
	for doc, want := range map[string]string{
		"a: b\tc":                dropped,
		"a: b\n  c \t d":         dropped,
		"a: 1\t2":                dropped,
		"a: 1.5\t2":              dropped,
		"[\"b\"\t\"c\"":          "correct the YAML",
		"a: 01\t2":               dropped,
		"a: 0x1\t2":              dropped,
		"a: 0b1\t0":              dropped,
		"{a: \"b\\\"c\td\"}":     refused,
		"a: tr\tue":              dropped,
		"a: nu\tll":              dropped,
		"a: .in\tf":              dropped,
		"a: .na\tn":              dropped,
		"a: [b\tc]":              dropped,
		"{a: \"b\tc\"}":          refused,
		"a: \"b\tc\"\nd: e":      refused,
		"a:\tb c\t# a remark":    "",
		"a: 'b\tc'\nd: e":        "",
		"a: |\n  b\tc\nd: e":     "",
		`{a: "b\tc", d: "e\tf"}`: "",
	} {
		_, report, _ := strictyaml.Parse("f", []byte(doc), 100)
		got := report.Warnings().Error()
		if err := report.Err(); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%q: got %q, want %q", doc, got, want)
		}
	}
}
