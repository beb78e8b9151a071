package setup_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/cmd/node/setup"
)

// edits has texts before and after s.k gets the values in want. An empty after means that the edit is refused.
var edits = []struct{ before, want, after string }{
	{"# a\ns: {j: a, k: a} # a", "b", "# a\ns: {j: a, k: b} # a"},
	{"s:\n  k: ['h:842', 'h:8422']", "h:1 h:8422", "s:\n  k: ['h:1', 'h:8422']"},
	{"s:\n  k: h:1", "[::1]:1", "s:\n  k: \"[::1]:1\""},
	{"s:\n  k: \"a\\u0026b\"", "c", "s:\n  k: \"c\""},
	{"s:\n  k: [a, b] # two", "a b c", "s:\n  k: [a, b, c] # two"},
	{"s:\n  k: a\n", "a b", "s:\n  k: [\"a\", \"b\"]\n"},
	{"\ufeffs:\r\n    k:\r\n    - a # one\r\n", "a b", "\ufeffs:\r\n    k:\r\n    - a # one\r\n    - b\r\n"},
	{"s:\n  k: [\n    a,\n  ]", "a b", "s:\n  k: [\n    a,\n    b\n  ]"},
	{"s:\n  k: [a, b, c]", "b", "s:\n  k: [b]"},
	{"s:\r\n  k:\r\n  - a # one\r\n  - b # two\r\n  - c\r\n", "a c", "s:\r\n  k:\r\n  - a # one\r\n  - c\r\n"},
	{"s:\n  listen: l # here\n  j: a", "v", "s:\n  listen: l # here\n  k: v\n  j: a"},
	{`{"s": {"listen": "l"}}`, "v", `{"s": {"listen": "l", "k": v}}`},
	{"s:\n  j: a\n  k: v\n", "", "s:\n  j: a\n"},
	{`s: {j: a, "k": 'v'}`, "", "s: {j: a}"},
	{"s: {listen: l, k: \"\"}", "v", "s: {listen: l, k: \"v\"}"},
	{"j: &shared a\ns: {k: *shared}", "b", ""},
	{"s: {k: \"\\x61\"}", "b", ""},
}

func TestSetKeyKeepsTheRestOfTheText(t *testing.T) {
	for _, e := range edits {
		if got, _ := setup.SetKey(e.before, "s.k", strings.Fields(e.want)); got != e.after {
			t.Errorf("%q with %q: got %q, want %q", e.before, e.want, got, e.after)
		}
	}
}

func FuzzSetKey(f *testing.F) {
	for _, e := range edits {
		f.Add(e.before, e.want)
	}
	f.Fuzz(func(t *testing.T, text, list string) {
		want := strings.Fields(list)
		edited, ok := setup.SetKey(text, "s.k", want)
		if !ok {
			return
		}

		before, after := setup.ValuesOf(text), setup.ValuesOf(edited)
		got := after["s.k"]
		delete(before, "s.k")
		delete(after, "s.k")
		if !slices.Equal(got, want) || !maps.EqualFunc(before, after, slices.Equal) {
			t.Errorf("%q with %q became %q", text, want, edited)
		}
	})
}
