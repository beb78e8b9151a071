package archtest_test

import (
	"cmp"
	"math"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// lastOldCommit returns the commit after which lines are new, for the linters too. It skips the test in a tree that
// lacks the commit, such as a source archive or a shallow clone.
func lastOldCommit(t *testing.T) string {
	t.Helper()

	config, err := os.ReadFile(".golangci-new.yml")
	if err != nil {
		t.Fatal(err)
	}

	setting := regexp.MustCompile(`new-from-rev: (\w+)`).FindStringSubmatch(string(config))
	if setting == nil {
		t.Fatal(".golangci-new.yml has no new-from-rev")
	}

	commit := setting[1]
	if err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", commit).Run(); err != nil {
		t.Skipf("new lines cannot be told from old ones without git and commit %s: %v", commit, err)
	}

	return commit
}

type lineRange struct{ first, count int }

// newLines has the added and changed lines of each file.
type newLines map[string][]lineRange

func (n newLines) has(file string, line int) bool {
	return slices.ContainsFunc(n[file], func(r lineRange) bool { return line >= r.first && line-r.first < r.count })
}

// linesSince compares the working tree with a commit. A file that git does not track is new as a whole.
func linesSince(t *testing.T, commit string) newLines {
	t.Helper()

	// Unlike git diff, diff-index prints the same whatever the user has configured.
	added := parseDiff(git(t, "diff-index", "--unified=0", "--find-renames", "--relative", commit, "--", "*.go"))
	for file := range strings.Lines(git(t, "ls-files", "--others", "--exclude-standard", "--", "*.go")) {
		added[strings.TrimSpace(file)] = []lineRange{{1, math.MaxInt}}
	}

	return added
}

func git(t *testing.T, args ...string) string {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "git", args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}

	return string(out)
}

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)(?:,(\d+))? @@`)

// parseDiff reads a unified diff that has no lines of context.
func parseDiff(diff string) newLines {
	added := newLines{}

	var file string
	for line := range strings.Lines(diff) {
		if name, is := strings.CutPrefix(line, "+++ b/"); is {
			file = strings.TrimSpace(name)
		} else if hunk := hunkHeader.FindStringSubmatch(line); hunk != nil {
			first, _ := strconv.Atoi(hunk[1])
			count, _ := strconv.Atoi(cmp.Or(hunk[2], "1"))
			added[file] = append(added[file], lineRange{first, count})
		}
	}

	return added
}

func TestParseDiff(t *testing.T) {
	added := parseDiff("+++ b/a.go\n@@ -2 +2 @@\n@@ -5 +4,0 @@\n@@ -6,0 +6,2 @@ func f() {\n+++ b/b.go\n@@ -1 +1 @@\n")
	for line := range 10 {
		if got, want := added.has("a.go", line), slices.Contains([]int{2, 6, 7}, line); got != want {
			t.Errorf("line %d is new: got %t, want %t", line, got, want)
		}
	}
}
