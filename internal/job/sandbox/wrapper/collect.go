package wrapper

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A collector makes one try at turning a checkout into a bundle. It changes neither the checkout, nor its index, nor a ref.
type collector struct {
	git
	findings
	plan    Plan
	scratch string   // a folder of its own
	indexes int      // how many it has made
	known   []string // commits that the holder has
	bases   []tree   // of the start, and then of the forge's other commits that the work builds on
}

// collect writes the bundle, unless the report has a refusal.
func (p Plan) collect() Report {
	f, err := p.tryCollecting()
	if err != nil { // a process that the command has left running may have removed a file
		f, err = p.tryCollecting()
	}
	if err != nil {
		return Failure(err)
	}

	return f.report()
}

func (p Plan) tryCollecting() (findings, error) {
	scratch, err := os.MkdirTemp(p.Tmp, "collect-")
	if err != nil {
		return findings{}, err
	}
	defer os.RemoveAll(scratch)

	// git must not look for another repository if the command has removed this one.
	c := &collector{git: newGit(p).with("GIT_DIR="+filepath.Join(p.Dir, ".git"), "GIT_WORK_TREE="+p.Dir), plan: p, scratch: scratch}
	c.known = []string{p.Start}
	if base, found := c.succeeds("rev-parse", "--verify", "refs/remotes/origin/HEAD"); found {
		c.known = append(c.known, base)
	}

	commit := c.commit()
	if c.refusal() == "" {
		c.pack(commit)
	}

	return c.findings, c.err()
}

// commit returns a commit that has all of the command's work.
func (c *collector) commit() string {
	head := c.run("rev-parse", "--verify", "HEAD^{commit}")
	parents := append([]string{head}, strings.Fields(c.state("MERGE_HEAD"))...)
	c.readBases(parents)

	x := parseIndex(c.list("ls-files", "-z", "-t", "--stage"))
	committed := c.tree(head)
	files := c.snapshot(x)
	g := c.indexOf(files)
	c.findUnfinished(x, files)
	c.findMarkers(g, x, files)

	branches := c.branches()
	if taken, moves := c.ending(parents, branches, committed, files).source(); moves {
		if taken.name != c.plan.Branch {
			c.taken = taken.name
		}
		parents = []string{taken.commit}
		c.readBases(parents)

		onto := c.tree(taken.commit)
		files, c.dropped = carry(committed, files, onto)
		committed = onto
		g = c.indexOf(files)
		c.findMarkers(g, x, files)
	}

	c.findLFS(g, files)
	if c.hasWork(parents[0], "--remotes") {
		c.added = slices.DeleteFunc(files.changes(append([]tree{committed}, c.bases[1:]...)...), func(path string) bool {
			_, resolved := x.conflicts[path]
			return resolved || committed[path].isSubmodule()
		})
	}

	commit := parents[0]
	if len(parents) > 1 || !maps.Equal(files, committed) {
		commit = c.commitTree(g.run("write-tree"), parents)
	}
	c.findLeftBehind(commit, branches)

	return commit
}

func (c *collector) commitTree(id string, parents []string) string {
	args := []string{"commit-tree", "--no-gpg-sign", "-m", "Work on issue #" + path.Base(c.plan.Branch), id}
	for _, parent := range parents {
		args = append(args, "-p", parent)
	}

	// The role's sandbox.env may name another author.
	g := c.git
	g.env = append([]string{
		"GIT_AUTHOR_NAME=" + c.plan.Seat, "GIT_AUTHOR_EMAIL=" + email(c.plan.Seat),
		"GIT_COMMITTER_NAME=" + c.plan.Seat, "GIT_COMMITTER_EMAIL=" + email(c.plan.Seat),
	}, g.env...)

	return g.run(args...)
}

// readBases sets bases for a commit with these parents. What such a tree has is not the command's own change.
func (c *collector) readBases(parents []string) {
	commits := slices.Clone(parents)
	for _, line := range strings.Fields(c.run(slices.Concat([]string{"rev-list", "--boundary"}, parents, []string{"--not", "--remotes", c.plan.Start, "--"})...)) {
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
}

// hasWork reports whether a commit has history that the holder lacks, and that is not in the other revisions either.
func (c *collector) hasWork(commit string, others ...string) bool {
	return c.run(slices.Concat([]string{"rev-list", "-1", commit, "--not"}, c.known, others, []string{"--"})...) != ""
}

// branches returns those with work, the newest first.
func (c *collector) branches() (all []branch) {
	for line := range strings.Lines(c.run("for-each-ref", "--sort=-committerdate", "--format=%(objectname) %(refname:lstrip=2)", "refs/heads")) {
		commit, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if c.hasWork(commit, "--remotes") || (name == c.plan.Branch && c.hasWork(commit)) {
			all = append(all, branch{name, commit})
		}
	}

	return all
}

func (c *collector) ending(parents []string, branches []branch, committed, files tree) ending {
	changes := files.changes(committed)

	return ending{
		issue: c.plan.Branch, current: c.run("branch", "--show-current"), branches: branches,
		works:   len(parents) > 1 || c.hasWork(parents[0], "--remotes"),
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
	c.stashed = c.run("for-each-ref", "refs/stash") != ""

	_, continues := c.succeeds("merge-base", "--is-ancestor", c.plan.Start, commit)
	c.rewound = !continues && !c.hasWork(commit) && c.run("branch", "--show-current") == c.plan.Branch
}

// findLFS notes the files of Git LFS that the command has written. g has the files in its index.
func (c *collector) findLFS(g git, files tree) {
	written := slices.DeleteFunc(files.changes(c.bases...), func(path string) bool { return !files[path].isFile() })
	filters := g.attribute("filter", written)
	c.lfs = slices.DeleteFunc(written, func(path string) bool { return filters[path] != "lfs" })
}

// indexOf returns a git with a new index that has the entries of t.
func (c *collector) indexOf(t tree) git {
	c.indexes++
	g := c.with(fmt.Sprintf("GIT_INDEX_FILE=%s/index-%d", c.scratch, c.indexes))
	g.add(t)

	return g
}

// path returns the absolute path of a file in the checkout.
func (c *collector) path(names ...string) string {
	return filepath.Join(append([]string{c.plan.Dir}, names...)...)
}

// state returns a file in which git keeps the state of an operation, or "" if there is none.
func (c *collector) state(name string) string {
	data, err := os.ReadFile(c.path(".git", name))
	if !errors.Is(err, fs.ErrNotExist) {
		c.check(err)
	}

	return string(data)
}
