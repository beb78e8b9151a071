package forge_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

func FuzzEndOfHunk(f *testing.F) {
	f.Add("@@ -1,3 +1,4 @@\n a\n-b\n\\ No newline at end of file\n+c\n+d\n e\n", 2, true)
	f.Add("@@ -99999999999999999999 +0,0 @@", 0, false)
	f.Fuzz(func(t *testing.T, hunk string, first int, old bool) {
		code := forge.EndOfHunk(hunk, forge.Line{Number: first, Old: old})
		if len(code) > len(hunk) || (first == 0 && strings.Count(code, "\n") > 3) {
			t.Errorf("got %q", code)
		}
	})
}
