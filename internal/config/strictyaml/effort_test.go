package strictyaml_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// numbered repeats a text, with its number in place of each N.
func numbered(text string, times int) string {
	var b strings.Builder
	for i := range times {
		b.WriteString(strings.ReplaceAll(text, "N", strconv.Itoa(i)))
	}

	return b.String()
}

func TestCostlyDocumentsAreRefused(t *testing.T) {
	for name, c := range map[string]struct{ doc, want string }{
		"a large map":         {numbered("skuN: 1\n", 10_001), "f:10001:1: has too many keys"},
		"with lists between":  {numbered("skuN:\n- a: [1] # c\n", 10_001), "too many keys"},
		"with anchors":        {numbered("&aN skuN: 1\n", 10_001), "too many keys"},
		"inside brackets":     {"[\n" + numbered(" skuN: 1\n", 10_001) + "]", "too many keys"},
		"several large maps":  {strings.Repeat("-\n"+numbered("  skuN: 1\n", 6000), 3), "too many keys"},
		"empty items":         {strings.Repeat("-\n", 20_002), "without a value"},
		"empty keys":          {strings.Repeat("- a:\n", 20_002), "without a value"},
		"keys without colons": {"{" + numbered("skuN, ", 20_001) + "}", "without a value"},
		"a long key":          {strings.Repeat("k", 100_000) + ": [" + strings.Repeat("1, ", 2000) + "]", "shorten the keys"},
		"many documents":      {strings.Repeat("---\na: 1\n", 101), "many documents"},
	} {
		_, report, ok := strictyaml.Parse("f", []byte(c.doc), len(c.doc))
		if ok || !strings.Contains(fmt.Sprint(report.Err()), c.want) {
			t.Errorf("%s: got %v, want %q", name, report.Err(), c.want)
		}
	}
}

func TestLargeOrdinaryDocumentsAreRead(t *testing.T) {
	for name, doc := range map[string]string{
		"indented JSON":   "{\n" + numbered("  \"skuN\": [1],\n", 20_001) + "}",
		"many small maps": numbered("- id: N\n  tags:\n  - a\n  size:\n    cm: 1\n", 10_001),
		"512 operations": "servers:\n shop:\n  operations:\n" + numbered("   update_order_N:\n    input:\n     properties:\n"+
			numbered("      shipping_address_N: {type: string, enum: [a, b]}\n", 5), 512),
		"1,000 cases": "cases:\n" + numbered("- name: N\n  turns:\n"+strings.Repeat("  - say: Hello\n    expect:\n      calls:\n      - {tool: a, args: {}}\n", 2), 1000),
		"a long text": "text: |\n" + numbered("  skuN:\n  ---\n", 20_001),
	} {
		if _, report, ok := strictyaml.Parse("f", []byte(doc), len(doc)); !ok {
			t.Errorf("%s: %v", name, report.Err())
		}
	}
}

func BenchmarkLargeMap(b *testing.B) {
	for _, keys := range []int{5000, 50_000} {
		for style, doc := range map[string]string{"block": numbered("skuN: 1\n", keys), "braces": "{" + numbered("skuN: 1, ", keys) + "}"} {
			b.Run(fmt.Sprint(style, "/", keys), func(b *testing.B) {
				for b.Loop() {
					strictyaml.Parse("f", []byte(doc), len(doc))
				}
			})
		}
	}
}
