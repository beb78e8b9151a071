package wrapper

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// A collector makes one try at turning a checkout into a bundle or a checkpoint. Except in saveUnfinished, it changes neither the
// checkout, nor its index, nor a ref.
type collector struct {
	git
	findings
	plan    Plan
	scratch string   // a folder of its own
	indexes int      // how many it has made
	known   []string // commits that the holder has
	foreign []string // revisions with the commits that came from the forge
	bases   []tree   // of the start, and then of the forge's other commits that the work builds on

	overlooks bool // the command's git does not look at some files of a checkpoint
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

func (p Plan) tryCollecting() (f findings, _ error) {
	err := p.withCollector(func(c *collector) {
		commit := c.commit()
		if c.refusal() == "" {
			c.pack(commit)
		}

		c.forgetPrepared()
		c.proposal = !p.isForIssue()
		c.unsaved = slices.DeleteFunc(slices.Clone(p.earlier.Omitted), func(path string) bool { return exists(c.path(path)) && !c.isEmptyFolder(path) })
		f = c.findings
	})

	return f, err
}

// withCollector calls use with a new collector, and returns its failure.
func (p Plan) withCollector(use func(*collector)) error {
	scratch, err := os.MkdirTemp(p.Tmp, "collect-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)

	// git must not look for another repository if the command has removed this one.
	c := &collector{git: newGit(p).with("GIT_DIR="+filepath.Join(p.Dir, ".git"), "GIT_WORK_TREE="+p.Dir), plan: p, scratch: scratch}
	c.known = []string{p.Start}
	if base, found := c.succeeds("rev-parse", "--verify", "refs/remotes/origin/"+cmp.Or(p.Base, "HEAD")); found {
		c.known = append(c.known, base)
	}
	c.foreign = append(c.fetched(), "--remotes=origin")
	use(c)

	return c.err()
}

// commit returns a commit that has all of the command's work.
func (c *collector) commit() string {
	parents := append([]string{c.run("rev-parse", "--verify", "HEAD^{commit}")}, strings.Fields(c.state("MERGE_HEAD"))...)
	committed := c.readBases(parents)
	x := parseIndex(c.list("ls-files", "-z", "-t", "--stage"))
	files := c.snapshot(x)
	c.findUnfinished(x, files)

	branches := c.branches()
	if source, elsewhere := c.ending(parents, branches, committed, files).source(c.plan.Start); elsewhere {
		if source.name != c.plan.Branch {
			c.taken = source.name
		}
		if source.commit == c.plan.Start && c.hasWork(parents[0]) {
			c.adopted = true
		}
		parents = []string{source.commit}
		onto := c.readBases(parents)
		files, c.dropped = carry(committed, files, onto)
		committed = onto
	}

	g := c.indexOf(files)
	c.findMarkers(g, files, c.conflicted(x, parents))
	c.findLFS(g, files)
	c.prepared = slices.DeleteFunc(files.changes(c.bases...), func(path string) bool { return !c.isPrepared(path) })
	if c.hasWork(parents[0], c.foreign...) {
		c.added = slices.DeleteFunc(files.changes(committed), func(path string) bool {
			_, resolved := x.conflicts[path]
			merged := len(parents) > 1 && files[path] == x.tree[path]
			return resolved || merged || committed[path].isSubmodule()
		})
	}

	commit := parents[0]
	if len(parents) > 1 || !maps.Equal(files, committed) {
		commit = c.commitTree(g.run("write-tree"), parents)
	}
	c.findLeftBehind(commit, branches)

	return commit
}

// isForIssue reports whether the branch is an issue's, and so ends with its number. Any other ends with the id of its job.
func (p Plan) isForIssue() bool {
	_, err := strconv.Atoi(path.Base(p.Branch))
	return err == nil
}

func (p Plan) subject() string {
	if p.isForIssue() {
		return cmp.Or(p.Subject, "Work on issue #"+path.Base(p.Branch))
	}

	return cmp.Or(p.Subject, "Work of "+path.Base(p.Branch))
}

func (c *collector) commitTree(id string, parents []string) string {
	args := []string{"commit-tree", "--no-gpg-sign", "-m", c.plan.subject(), id}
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

// findLFS notes the files of Git LFS that the command has written. One that it has only moved points to an object that the
// forge has. g has the files in its index.
func (c *collector) findLFS(g git, files tree) {
	changes := files.changes(c.bases...)
	filters := g.attribute("filter", changes)
	changes = slices.DeleteFunc(changes, func(path string) bool { return filters[path] != "lfs" })

	stored := map[string]bool{}
	for _, path := range changes {
		stored[c.bases[0][path].id] = true
	}
	c.lfs = slices.DeleteFunc(changes, func(path string) bool { return !files[path].isFile() || stored[files[path].id] })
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

func (c *collector) setState(name, text string) {
	c.check(os.WriteFile(c.path(".git", name), []byte(text), 0o600))
}
