package archtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// withOwnMake prepares a command that runs make, free of the make that may have started this test.
func withOwnMake(t *testing.T, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "SHORT=")

	return cmd
}

// recipe returns the words of the commands that make would run for a target.
func recipe(t *testing.T, target string) []string {
	t.Helper()

	out, err := withOwnMake(t, "make", "--dry-run", target).Output()
	if err != nil {
		t.Fatalf("make --dry-run %s: %v", target, err)
	}

	return strings.Fields(string(out))
}

// TestMakeSelectsEveryTest proves that the three depths choose no tests by name, so that a new test cannot be forgotten,
// and that the tiers of CI keep their main checks.
func TestMakeSelectsEveryTest(t *testing.T) {
	for target, c := range map[string]struct{ has, lacks []string }{
		"test":      {[]string{"./...", "-short"}, []string{"-run", "-skip", "-race"}},
		"test-race": {[]string{"./test/sim", "./internal/lib/watchdog", "-race"}, []string{"-run", "-skip", "-short"}},
		"cases":     {[]string{"./...", "TENURE_CASES=full"}, []string{"-run", "-skip", "-short"}},
		"e2e":       {[]string{"./test/e2e"}, []string{"-run", "-skip", "-short"}},
		"race-core": {[]string{"./internal/node", "./internal/turn", "./internal/job/jobhost", "-race"}, []string{"-run", "-skip"}},
		"ci":        {[]string{"ci-lint", "test", "sim-budget", "compat-newest", "shop", "race-core"}, nil},
		"ci-full":   {[]string{"test", "race-core", "race-rest", "e2e", "test-slow", "sim-fixed", "sim-new", "compat", "web-test"}, nil},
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

func TestManualNamesTheTierOfEachStage(t *testing.T) {
	page, err := os.ReadFile("docs/testing.md")
	if err != nil {
		t.Fatal(err)
	}

	quick := recipe(t, "ci")
	for _, stage := range slices.Concat(quick[1:], recipe(t, "ci-full")[1:]) {
		tier := "ci-full"
		if slices.Contains(quick, stage) {
			tier = "ci"
		}

		if row := "| `make " + stage + "` | " + tier + " |"; !strings.Contains(string(page), row) {
			t.Errorf("docs/testing.md lacks a row that begins with %s", row)
		}
	}
}

func TestFailedStageEndsCIWithTheRepeatedTests(t *testing.T) {
	stages, err := filepath.Abs("tools/stages")
	if err != nil {
		t.Fatal(err)
	}

	cmd := withOwnMake(t, stages, "flaky", "broken", "unreached")
	cmd.Dir = t.TempDir()
	os.WriteFile(filepath.Join(cmd.Dir, "Makefile"), []byte("flaky:; @echo TestFlaky >>$$RETEST_LOG\nbroken:; false\nunreached:\n"), 0o600)

	out, err := cmd.Output()
	if err == nil || strings.Contains(string(out), "unreached") {
		t.Errorf("got the error %v, want a failure at the second stage:\n%s", err, out)
	}
	if !strings.HasSuffix(string(out), "\nTestFlaky\n") {
		t.Errorf("the repeated test is not the last line:\n%s", out)
	}
}
