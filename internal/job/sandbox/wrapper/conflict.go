package wrapper

import (
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// The first and the last line of a conflict, and the line between its sides, which can also underline a heading.
const (
	marker    = `^(<{7,}|>{7,}) `
	separator = "^={7}\r?$"
)

var (
	markers    = lazy.Regexp("(?m)" + marker)
	separators = lazy.Regexp("(?m)" + separator)
)

// findUnfinished notes an operation that git has steps of left, and the conflicts that git has left without markers.
func (c *collector) findUnfinished(x index, files tree) {
	switch {
	case c.rebasing():
		c.unfinished = "a rebase"
	case exists(c.path(".git", "rebase-apply")):
		c.unfinished = "`git am`"
	case strings.Count(c.state("sequencer/todo"), "\n") > 1: // the first line is the step that has stopped
		c.unfinished = "a series of cherry-picks or reverts"
	}
	if len(x.conflicts) == 0 {
		return
	}

	// A command that has resolved a conflict without `git add` has changed the file from how git left it.
	paths := slices.Sorted(maps.Keys(x.conflicts))
	drivers := c.attribute("merge", paths)
	for _, path := range paths {
		if files[path].exists() && files[path] == x.tree[path] && !c.getsMarkers(x.conflicts[path], drivers[path]) {
			c.conflicts = append(c.conflicts, path)
		}
	}
}

func (c *collector) rebasing() bool {
	return exists(c.path(".git", "rebase-merge")) || exists(c.path(".git", "rebase-apply", "rebasing"))
}

// getsMarkers reports whether git writes markers for a conflict, in a file with that value of the attribute merge.
func (c *collector) getsMarkers(sides conflict, driver string) bool {
	if !sides.ours.isFile() || !sides.theirs.isFile() || sides.ours.id == sides.theirs.id {
		return false
	}
	if !slices.Contains([]string{"unspecified", "set", "text"}, driver) {
		return false
	}

	return !strings.HasPrefix(c.run("diff", "--numstat", sides.ours.id, sides.theirs.id), "-") // git counts no lines in a binary file
}

// conflicted returns the paths that git has, or may have had, in conflict. Its index soon forgets those that were added, so
// every file counts that a new merge commit has taken from neither side.
func (c *collector) conflicted(x index, parents []string) []string {
	paths := slices.AppendSeq(slices.Clone(c.plan.earlier.Conflicted), maps.Keys(x.conflicts))
	for _, line := range c.list("ls-files", "-z", "--resolve-undo") {
		_, path, _ := strings.Cut(line, "\t")
		paths = append(paths, path)
	}
	for _, merge := range c.revisions(append([]string{"--merges"}, parents...), c.foreign...) {
		paths = append(paths, c.list("diff-tree", "-r", "-c", "-z", "--name-only", "--no-commit-id", merge, "--")...)
	}

	return paths
}

// findMarkers notes the files that have gained conflict markers. In a file that was in conflict they are an unresolved one, even
// after `git add`. Any other may gain them only if it had some, as a test's example has. g has the files in its index.
func (c *collector) findMarkers(g git, files tree, conflicted []string) {
	changed := g.list("diff-index", "--cached", "-z", "--name-only", "--text", "--find-renames", "-G"+marker+"|"+separator, c.plan.Start, "--")
	for _, path := range changed {
		wasConflict := slices.Contains(conflicted, path)
		gained, had := c.gains(markers, path, files[path])
		switch {
		case gained && wasConflict:
			c.conflicts = append(c.conflicts, path)
		case gained && !had:
			c.newlyMarked = append(c.newlyMarked, path)
		case gained:
			c.marked = append(c.marked, path)
		case wasConflict:
			if separated, _ := c.gains(separators, path, files[path]); separated {
				c.marked = append(c.marked, path)
			}
		}
	}
}

// gains reports whether a file has more such lines than it has in each base, and whether it has any in one of them.
func (c *collector) gains(lines *lazy.Pattern, path string, now entry) (gained, had bool) {
	count := func(e entry) int {
		if !e.isFile() {
			return 0
		}
		return len(lines.FindAllStringIndex(c.run("cat-file", "blob", e.id), -1))
	}

	most := 0
	for _, base := range c.bases {
		most = max(most, count(base[path]))
	}

	return count(now) > most, most > 0
}
