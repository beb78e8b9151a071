package archtest_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recipe returns the words of the commands of a target in the Makefile.
func recipe(t *testing.T, target string) []string {
	t.Helper()
	text, err := os.ReadFile("Makefile")
	if err != nil {
		t.Fatal(err)
	}
	m := regexp.MustCompile(`(?m)^` + target + `:.*\n((?:\t.*\n)+)`).FindSubmatch(text)
	if m == nil {
		t.Fatalf("the Makefile has no recipe for %s", target)
	}
	return strings.Fields(string(m[1]))
}

// TestMakeSelectsEveryTest proves that the three depths run every package and choose no
// tests by name, so that a new test cannot be forgotten, and that CI runs the first two.
// The second leaves out packages without concurrency. In CI it also leaves out those of CI_RACE_EXCEPT
// (on a slow machine, CI_RACE_LONG too), and SHORT=1 adds -short, so CI must run test-slow too.
// `make interop` runs all of the second depth.
func TestMakeSelectsEveryTest(t *testing.T) {
	for target, c := range map[string]struct{ has, lacks []string }{
		"test":        {[]string{"./...", "-short"}, []string{"-run", "-skip", "-race"}},
		"test-race":   {[]string{"./...", "-race"}, []string{"-run", "-skip", "-short"}},
		"cases":       {[]string{"./...", "TENURE_CASES=full"}, []string{"-run", "-skip", "-short"}},
		"ci":          {[]string{"test", "ci-programs", "ci-race"}, nil},
		"ci-race":     {[]string{"test-race"}, nil},
		"ci-programs": {[]string{"test-slow"}, nil},
	} {
		words := recipe(t, target)
		for _, word := range c.has {
			if !slices.Contains(words, word) {
				t.Errorf("make %s lacks %s", target, word)
			}
		}
		for _, word := range words {
			if flag, _, _ := strings.Cut(word, "="); slices.Contains(c.lacks, flag) {
				t.Errorf("make %s must not pass %s", target, flag)
			}
		}
	}
}
