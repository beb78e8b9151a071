package shorten_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const failed = "it exited; its last words: "

func TestWithoutFrames(t *testing.T) {
	for text, want := range map[string]string{
		failed + `Traceback: |   File "a.py" |     f() | … |     ^^^ | KeyError: 1`: failed + "Traceback: | … | KeyError: 1",
		failed + "Error: no key |     at f (a.js:1)\nit may be alive":               failed + "Error: no key | …\nit may be alive",
		failed + "1 error | name |   Field required":                                failed + "1 error | name |   Field required",
		failed + "name |   Field required |     See more":                           failed + "name |   Field required |     See more",
		failed + `Error: |   File "a.py" |   Field required`:                        failed + "Error: | … |   Field required",
		failed + "Error: |   at least one is required":                              failed + "Error: |   at least one is required",
		failed + "Error | \tat A.f(A.java:1) | \t... 3 more":                        failed + "Error | …",
		failed + "first | last":                                                     failed + "first | last",
		"the table a |  b is wrong":                                                 "the table a |  b is wrong",
	} {
		if got := shorten.WithoutFrames(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzSplitTrace(f *testing.F) {
	f.Add(failed + "Traceback: |   f() | KeyError: 1")
	f.Add(failed + "one line")
	f.Add("a | b")

	f.Fuzz(func(t *testing.T, text string) {
		whole, lines := shorten.SplitTrace(text)
		if lines != nil {
			whole += " " + strings.Join(lines, " | ")
		}
		if whole != text {
			t.Errorf("%q has become %q", text, whole)
		}
	})
}
