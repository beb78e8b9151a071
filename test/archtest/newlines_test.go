package archtest_test

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// lastOldCommit returns the commit after which lines are new, for the linters too.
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

	return setting[1]
}

type fileLine struct {
	file string
	line int
}

// newLines has the added and changed lines of all files.
type newLines map[fileLine]bool

func (n newLines) has(file string, line int) bool { return n[fileLine{file, line}] }

// linesSince compares the working tree with a commit. A file that git does not track is new as a whole. It skips the
// test in a tree that lacks the commit, such as a source archive or a shallow clone.
func linesSince(t *testing.T, commit string) newLines {
	t.Helper()

	if err := exec.CommandContext(t.Context(), "git", "cat-file", "-e", commit).Run(); err != nil {
		t.Skipf("new lines cannot be told from old ones without git and commit %s: %v", commit, err)
	}

	// Unlike git diff, diff-index prints the same whatever the user has configured.
	changes := parseDiff(git(t, "diff-index", "--unified=0", "--find-renames", "-l0", "--relative", commit, "--", "*.go"))
	for name := range strings.Lines(git(t, "ls-files", "--others", "--exclude-standard", "--", "*.go")) {
		file := strings.TrimSpace(name)
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		changes = append(changes, hunk{file: file, first: 1, added: strings.Split(string(source), "\n")})
	}

	return withoutMoved(changes)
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

// A hunk replaces neighbouring lines of a file.
type hunk struct {
	file           string
	first          int // the number of the first added line
	removed, added []string
}

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)`)

// parseDiff reads a unified diff that has no lines of context.
func parseDiff(diff string) (changes []hunk) {
	var file string
	var open *hunk // nil in the header of a file

	for line := range strings.Lines(diff) {
		switch header := hunkHeader.FindStringSubmatch(line); {
		case header != nil:
			first, _ := strconv.Atoi(header[1])
			changes = append(changes, hunk{file: file, first: first})
			open = &changes[len(changes)-1]
		case strings.HasPrefix(line, "diff "):
			open = nil
		case open == nil:
			file = strings.TrimSpace(strings.TrimPrefix(line, "+++ b/")) // the header's last line
		case line[0] == '-':
			open.removed = append(open.removed, line[1:])
		case line[0] == '+':
			open.added = append(open.added, line[1:])
		}
	}

	return changes
}

// movedRun is how many lines in a row must have been removed elsewhere to count as moved. Shorter runs, such as the
// check of an error, are equal by chance.
const movedRun = 5

// withoutMoved returns the added lines, except those that were only moved. Git recognizes a file that was renamed, but
// not the parts of one that was split.
func withoutMoved(changes []hunk) newLines {
	removed := map[string]bool{}
	for _, change := range changes {
		for _, run := range runsOf(change.removed) {
			removed[run] = true
		}
	}

	added := newLines{}
	for _, change := range changes {
		for i := range change.added {
			added[fileLine{change.file, change.first + i}] = true
		}

		for start, run := range runsOf(change.added) {
			for i := 0; removed[run] && i < movedRun; i++ {
				delete(added, fileLine{change.file, change.first + start + i})
			}
		}
	}

	return added
}

// runsOf returns the text of each movedRun lines in a row, with all white space made equal.
func runsOf(lines []string) (runs []string) {
	for start := 0; start+movedRun <= len(lines); start++ {
		text := strings.Join(lines[start:start+movedRun], " ; ")
		runs = append(runs, strings.Join(strings.Fields(text), " "))
	}

	return runs
}

func TestLinesSince(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"GIT_DIR", "GIT_INDEX_FILE", "GIT_WORK_TREE"} { // a hook of git sets them
		t.Setenv(name, "")
		if err := os.Unsetenv(name); err != nil {
			t.Fatal(err)
		}
	}

	// Each word of a file's text becomes a line.
	write := func(files map[string]string) {
		for file, words := range files {
			if err := os.WriteFile(file, []byte(strings.ReplaceAll(words, " ", "()\n")+"()\n"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}

	git(t, "init", "--quiet")
	write(map[string]string{"edited.go": "a b c d", "old.go": "e f g h", "split.go": "i j k l m n o p q r s t u v w x y z"})
	git(t, "add", ".")
	before := strings.TrimSpace(git(t, "write-tree"))

	git(t, "mv", "old.go", "renamed.go")
	write(map[string]string{"edited.go": "a NEW c NEW NEW", "renamed.go": "e f g h NEW", "split.go": "s t u v w x y z", "part.go": "NEW i j k l m"})
	git(t, "add", ".")
	write(map[string]string{"untracked.go": "n o p q r NEW i j"})

	added := linesSince(t, before)
	for file, want := range map[string][]int{"edited.go": {2, 4, 5}, "renamed.go": {5}, "split.go": nil, "part.go": {1}, "untracked.go": {6, 7, 8}} {
		for line := 1; line <= 8; line++ {
			if got := added.has(file, line); got != slices.Contains(want, line) {
				t.Errorf("%s: line %d is new: %t, but the new lines are %v", file, line, got, want)
			}
		}
	}
}
