package cli

import (
	"strings"
	"testing"
)

// TestTablesFitTheTerminal: the last column is broken between words, and nothing is where no terminal
// says how wide it is.
func TestTablesFitTheTerminal(t *testing.T) {
	for _, c := range []struct {
		width int
		want  string
	}{
		{0, "SEAT    WHY\nwriter  a reason that takes more than one line\n"},
		{30, "SEAT    WHY\nwriter  a reason that takes\n        more than one line\n"},
		{25, "SEAT\n    WHY\nwriter\n    a reason that takes\n    more than one line\n"},
	} {
		var b strings.Builder
		out := output{format: formatText, w: &b, width: c.width}
		if err := out.table([]string{"SEAT", "WHY"}, [][]string{{"writer", "a reason that takes more than one line"}}); err != nil || b.String() != c.want {
			t.Errorf("%d columns: got\n%s, %v", c.width, b.String(), err)
		}
	}
}
