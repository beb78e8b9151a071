package cli

import (
	"strings"
	"testing"
)

func TestJobShowPrintsAWarningOnce(t *testing.T) {
	t.Parallel()
	for _, marks := range []string{`[]`, `[{"kind":"SAME_CALL_MADE","text":"it was tried"}]`} {
		var j apiJob
		if err := j.UnmarshalJSON([]byte(`{"why":"it was tried","marks":` + marks + `}`)); err != nil {
			t.Fatal(err)
		}
		var shown strings.Builder
		if err := (output{format: formatText, w: &shown}).job(j); err != nil || strings.Count(shown.String(), "it was tried") != 1 {
			t.Errorf("with the marks %s: got %v and\n%s", marks, err, &shown)
		}
	}
}

func TestAfterOverlap(t *testing.T) {
	for _, c := range [][3]string{{"", "ab", "ab"}, {"ab", "ab", ""}, {"ab", "abcd", "cd"}, {"abc", "bcd", "d"}, {"ab", "yz", "yz"}} {
		if got := afterOverlap(c[0], c[1]); got != c[2] {
			t.Errorf("afterOverlap(%q, %q) = %q, want %q", c[0], c[1], got, c[2])
		}
	}
}
