package archtest_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// fakeGo notes each call in the file $CALLS and runs nothing. Only go list is real, and sees the true checkout.
const fakeGo = `#!/bin/sh
case $1 in
list) cd "$CHECKOUT" && exec "$REAL_GO" "$@" ;;
*) echo "TENURE_CASES=$TENURE_CASES $*" >>"$CALLS" ;;
esac
`

// ownMake prepares a run of make, free of the make that may have started this test.
func ownMake(t *testing.T, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "make", args...)
	cmd.Env = append(os.Environ(), "MAKEFLAGS=", "MAKELEVEL=", "ONLY=", "SHORT=", "ARGS=", "TENURE_CASES=")

	return cmd
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func textOf(t *testing.T, path string) string {
	t.Helper()

	text, err := os.ReadFile(path)
	mustSucceed(t, err)

	return string(text)
}

// copyOfBuild returns a folder with the Makefile and its scripts, in which a run cannot disturb the checkout.
func copyOfBuild(t *testing.T) string {
	t.Helper()

	dir := t.TempDir()
	mustSucceed(t, os.WriteFile(filepath.Join(dir, "Makefile"), []byte(textOf(t, "Makefile")), 0o600))
	for _, folder := range []string{"tools", "test/interop/race"} {
		mustSucceed(t, os.CopyFS(filepath.Join(dir, folder), os.DirFS(folder)))
	}

	return dir
}

// wordsForGo runs make with fakeGo, and returns the words of all that go was asked to do.
func wordsForGo(t *testing.T, args ...string) []string {
	t.Helper()

	realGo, err := exec.LookPath("go")
	mustSucceed(t, err)
	checkout, err := os.Getwd()
	mustSucceed(t, err)

	dir := copyOfBuild(t)
	calls := filepath.Join(dir, "calls")
	mustSucceed(t, os.WriteFile(filepath.Join(dir, "go"), []byte(fakeGo), 0o700))

	cmd := ownMake(t, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Env, "PATH="+dir+":"+os.Getenv("PATH"), "REAL_GO="+realGo, "CHECKOUT="+checkout, "CALLS="+calls)
	out, _ := cmd.CombinedOutput() // a stage that expects a passed test fails
	t.Logf("make %s:\n%s", args, out)

	return strings.Fields(textOf(t, calls))
}

// namesOf returns the names that ONLY takes for a target, as make lists them when it refuses another.
func namesOf(t *testing.T, target string) []string {
	t.Helper()

	out, err := ownMake(t, "--dry-run", target, "ONLY=unheard-of").CombinedOutput()
	refusal := regexp.MustCompile(`^Makefile.* has no unheard-of; ONLY takes: ([^.]+)\.`).FindSubmatch(out)
	if err == nil || refusal == nil {
		t.Fatalf("make %s must first of all refuse an unknown name; got the error %v after:\n%s", target, err, out)
	}

	return strings.Fields(string(refusal[1]))
}

// stagesOf returns the stages that a tier runs without ONLY.
func stagesOf(t *testing.T, tier string) []string {
	t.Helper()

	out, err := ownMake(t, "--dry-run", tier).Output()
	mustSucceed(t, err)

	return strings.Fields(strings.TrimPrefix(string(out), "tools/stages "+tier))
}

// TestMakeSelectsEveryTest proves that no depth chooses tests by name, so that a new test cannot be forgotten.
func TestMakeSelectsEveryTest(t *testing.T) {
	for command, c := range map[string]struct{ has, lacks []string }{
		"test":               {[]string{"./...", "-short"}, []string{"-run", "-skip", "-race"}},
		"ci ONLY=race":       {[]string{"./internal/node", "./internal/turn", "./internal/job/jobhost", "-race"}, []string{"-run", "-skip"}},
		"ci-full ONLY=test":  {[]string{"./..."}, []string{"-run", "-skip"}},
		"ci-full ONLY=e2e":   {[]string{"./test/e2e"}, []string{"-run", "-skip", "-short"}},
		"ci-full ONLY=cases": {[]string{"./...", "TENURE_CASES=full"}, []string{"-run", "-skip", "-short"}},
		"ci-full ONLY=race":  {[]string{"./internal/node", "./internal/broker", "./test/sim", "-race"}, []string{"-skip"}},
		"interop ONLY=race":  {[]string{"./test/sim", "./internal/lib/watchdog", "-race"}, []string{"-run", "-skip", "-short"}},
	} {
		t.Run(command, func(t *testing.T) {
			words := wordsForGo(t, strings.Fields(command)...)
			for _, word := range c.has {
				if !slices.Contains(words, word) {
					t.Errorf("make %s lacks %s", command, word)
				}
			}

			for _, word := range words {
				if flag, _, _ := strings.Cut(word, "="); slices.Contains(c.lacks, flag) {
					t.Errorf("make %s must not pass %s", command, flag)
				}
			}
		})
	}
}

func TestTiersKeepTheirStages(t *testing.T) {
	const quick = "lint sdk test sim upgrade race"

	for tier, want := range map[string]string{"ci": quick, "ci-full": quick + " e2e slow chaos erasure shop mail web sdkcheck"} {
		stages := stagesOf(t, tier)
		for stage := range strings.FieldsSeq(want) {
			if !slices.Contains(stages, stage) {
				t.Errorf("make %s lacks the stage %s", tier, stage)
			}
		}
	}
}

// TestOnlyTakesTheNamesThatHaveARecipe also proves, through namesOf, that any other name is refused.
func TestOnlyTakesTheNamesThatHaveARecipe(t *testing.T) {
	found := func(path, pattern string) (names []string) {
		for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(textOf(t, path), -1) {
			names = append(names, match[1])
		}

		return names
	}

	recipes := map[string][]string{
		"ci":      found("tools/recipes", `(?m)^ci:(\S+)\(\)`),
		"ci-full": found("tools/recipes", `(?m)^ci-full:(\S+)\(\)`),
		"bench": slices.Concat(
			found("test/bench/run", `(?m)^bench:(\S+)\(\)`),
			found("test/bench/main.go", `\{"(\w+)", `),
			found("test/bench/main.go", `case "(restart|serial)":`), // only with BASE
		),
	}

	scripts, err := filepath.Glob("test/interop/*/run")
	mustSucceed(t, err)
	for _, script := range scripts {
		if _, err := exec.LookPath(script); err == nil {
			recipes["interop"] = append(recipes["interop"], filepath.Base(filepath.Dir(script)))
		}
	}

	for target, want := range recipes {
		names := namesOf(t, target)
		slices.Sort(names)
		slices.Sort(want)

		if !slices.Equal(names, want) {
			t.Errorf("make %s takes the names %q, but these have a recipe that can run: %q", target, names, want)
		}
	}
}

func TestManualHasARowForEachStageAndPart(t *testing.T) {
	page := textOf(t, "docs/testing.md")
	for _, target := range []string{"ci", "ci-full", "interop"} {
		for _, name := range namesOf(t, target) {
			if row := "\n| `" + name + "` |"; !strings.Contains(page, row) {
				t.Errorf("docs/testing.md lacks a row for make %s ONLY=%s", target, name)
			}
		}
	}
}

func TestFailedStageEndsCIWithTheRepeatedTests(t *testing.T) {
	const recipes = "#!/bin/sh\ncase $2 in\ntest) echo TestFlaky >>$RETEST_LOG ;;\nsim) false ;;\nesac\n"

	cmd := ownMake(t, "ci", "ONLY=test,sim,upgrade")
	cmd.Dir = copyOfBuild(t)
	mustSucceed(t, os.WriteFile(filepath.Join(cmd.Dir, "tools/recipes"), []byte(recipes), 0o700))

	out, err := cmd.Output()
	if err == nil || strings.Contains(string(out), "upgrade") {
		t.Errorf("got the error %v, want a failure at the second stage:\n%s", err, out)
	}
	if !strings.HasSuffix(string(out), "\nTestFlaky\n") {
		t.Errorf("the repeated test is not the last line:\n%s", out)
	}
}
