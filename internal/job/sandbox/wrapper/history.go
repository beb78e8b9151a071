package wrapper

import (
	"slices"
	"strings"
)

// fetched returns the commits that the command has fetched from the forge by their names, as it does to read a pull request.
func (c *collector) fetched() (commits []string) {
	for line := range strings.Lines(c.state("FETCH_HEAD")) {
		commit, _, _ := strings.Cut(line, "\t")
		if strings.HasSuffix(line, " of "+strings.TrimSuffix(c.plan.URL, ".git")+"\n") {
			commits = append(commits, commit)
		}
	}

	// FETCH_HEAD has only the last fetch. An earlier one is in the log of the branch that it has made.
	return append(commits, strings.Fields(c.run("rev-list", "--walk-reflogs", "--extended-regexp", "--grep-reflog=^fetch( -[^ ]+( [0-9]+)?)* origin[ :]", "--branches", "HEAD", "--"))...)
}

// readBases sets bases for a commit with these parents, and returns the files of the first parent.
func (c *collector) readBases(parents []string) tree {
	commits := slices.Clone(parents)
	for _, line := range c.revisions(append([]string{"--boundary"}, parents...), c.foreign...) {
		if boundary, found := strings.CutPrefix(line, "-"); found {
			commits = append(commits, boundary)
		} else {
			commits = slices.DeleteFunc(commits, func(commit string) bool { return commit == line })
		}
	}

	c.bases = []tree{c.tree(c.plan.Start)}
	for _, commit := range commits {
		if commit != c.plan.Start {
			c.bases = append(c.bases, c.tree(commit))
		}
	}
	if parents[0] == c.plan.Start {
		return c.bases[0]
	}

	return c.tree(parents[0])
}

// revisions runs `git rev-list` without the commits that the holder has, and without those of the other revisions.
func (c *collector) revisions(args []string, others ...string) []string {
	return strings.Fields(c.run(slices.Concat([]string{"rev-list"}, args, []string{"--not"}, c.known, others, []string{"--"})...))
}

// hasWork reports whether a commit has history that the holder lacks, and that is not in the other revisions either.
func (c *collector) hasWork(commit string, others ...string) bool {
	return len(c.revisions([]string{"-1", commit}, others...)) > 0
}

// branches returns those with work, the newest first.
func (c *collector) branches() (all []branch) {
	for line := range strings.Lines(c.run("for-each-ref", "--sort=-committerdate", "--format=%(objectname) %(refname:lstrip=2)", "refs/heads")) {
		commit, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if c.hasWork(commit, c.foreign...) || (name == c.plan.Branch && c.hasWork(commit)) {
			all = append(all, branch{name, commit})
		}
	}

	return all
}

func (c *collector) ending(parents []string, branches []branch, committed, files tree) ending {
	changes := files.changes(committed)
	branches = slices.DeleteFunc(slices.Clone(branches), func(b branch) bool { return b.name == unfinishedRebase }) // it is nobody's result

	return ending{
		issue: c.plan.Branch, current: c.run("branch", "--show-current"), branches: branches,
		works:   len(parents) > 1 || c.unfinished != "" || c.hasWork(parents[0], c.foreign...),
		changed: len(changes) > 0,
		edited:  slices.ContainsFunc(changes, func(path string) bool { return committed[path].exists() }),
	}
}

// findLeftBehind notes the work that the repository has beside a commit.
func (c *collector) findLeftBehind(commit string, branches []branch) {
	for _, b := range branches {
		if c.hasWork(b.commit, commit) {
			c.sideBranches = append(c.sideBranches, b.name)
		}
	}
	c.stashed = c.run("for-each-ref", "refs/stash") != "" || c.state("MERGE_AUTOSTASH") != ""
	if c.hasWork(commit) {
		return // other commits may be earlier forms of these
	}

	visited := strings.Fields(c.run("rev-list", "--walk-reflogs", "HEAD", "--"))
	c.abandoned = len(c.revisions(append([]string{"-1", commit}, visited...), append([]string{"--branches"}, c.foreign...)...)) > 0

	_, continues := c.succeeds("merge-base", "--is-ancestor", c.plan.Start, commit)
	c.rewound = !continues && c.run("branch", "--show-current") == c.plan.Branch
}
