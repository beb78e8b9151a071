package wrapper

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	// MaxCheckpoint bounds a checkpoint, in bytes.
	MaxCheckpoint = 8 << 20
	// maxUnpacked bounds the bytes that a try reads before it knows how well they pack.
	maxUnpacked = 8 * MaxCheckpoint
	// maxOmitted is how many paths a checkpoint names as missing. The note about them has room for fewer.
	maxOmitted = 1000
	// staleLock is the age from which no git is taken to be working under an index.lock.
	staleLock = time.Minute
	// A try waits for an index.lock for maxLockWait at most, and looks at it every lockPause.
	maxLockWait = 5 * time.Second
	lockPause   = 20 * time.Millisecond
)

// A checkpoint is a manifest in one line of JSON, and then a pack. The pack has every object of the manifest that is neither in
// the starting commit nor on the base branch, so no checkpoint needs an earlier one.
type manifest struct {
	work
	Start   string
	Branch  string   // of the job that saved it; "" from release 0.6.0
	Fetched []string // commits that are in the pack, but came from the forge
	memory
}

// work is the state of a checkout. Branches are restored as they were, so the same rules decide what is pushed.
type work struct {
	Head, Current  string            // a commit, and its branch unless HEAD is detached
	Branches       map[string]string // the issue's, the current one, and those with commits of the command
	Merging, Stash []string          // commits; the newest stash is first
	Staged, Files  string            // trees
}

// memory is what the final report needs to know of earlier launches, and cannot see in a restored checkout.
type memory struct {
	Omitted    []string // paths that were not saved
	Conflicted []string // see collector.conflicted
}

func (w work) commits() []string {
	return slices.Concat([]string{w.Head}, slices.Sorted(maps.Values(w.Branches)), w.Merging, w.Stash)
}

func (w work) equal(other work) bool { return fmt.Sprint(w) == fmt.Sprint(other) }

// A skip says why work cannot be saved as it is. Unlike after a failure, another try would not help.
type skip string

func (s skip) Error() string { return string(s) }

const errUnfinished = skip("git is in the middle of a conflict or a rebase")

var errBusy = errors.New("the command's own git was changing the checkout")

// isolate makes c work on a copy of the command's index, and write its objects into the scratch folder.
func (c *collector) isolate() {
	index := filepath.Join(c.scratch, "index")
	objects := filepath.Join(c.scratch, "objects")
	c.check(os.MkdirAll(filepath.Join(objects, "info"), 0o700))
	c.check(os.WriteFile(filepath.Join(objects, "info", "alternates"), []byte(c.path(".git", "objects")+"\n"), 0o600))

	// git compares the index's time with those of the files, to know which of them it must read.
	info, err := os.Stat(c.path(".git", "index"))
	c.check(err)
	if err == nil {
		c.check(os.WriteFile(index, []byte(c.state("index")), 0o600))
		c.check(os.Chtimes(index, time.Time{}, info.ModTime()))
	}

	c.git = c.with("GIT_INDEX_FILE="+index, "GIT_OBJECT_DIRECTORY="+objects, "GIT_OPTIONAL_LOCKS=0")
	c.options = []string{"-c", "core.preloadIndex=false", "-c", "index.threads=1", "-c", "pack.threads=1"} // threads count towards the role's limit
}

// position changes whenever the command's git changes the checkout. Files that are read meanwhile may lack work that has just
// gone into a stash, or have markers of a conflict that the copy of the index does not know.
func (c *collector) position() string {
	return c.run("rev-parse", "HEAD", "--symbolic-full-name", "HEAD", "--") + c.run("for-each-ref", "refs/heads", "refs/stash") +
		c.state("MERGE_HEAD") + c.state("index")
}

// awaitGit waits for the git that has locked the index now, so that position shows whether it has changed anything. `git status`
// takes that lock too, and a command may run it all the time.
func (c *collector) awaitGit() {
	path := c.path(".git", "index.lock")
	held, err := os.Open(path) // while it is open, the next lock cannot get its inode
	if err != nil {
		return
	}
	defer held.Close()

	first, err := held.Stat()
	if err != nil {
		c.check(err)
		return
	}

	deadline := time.Now().Add(min(c.plan.Every, maxLockWait))
	for {
		lock, err := os.Lstat(path)
		if err != nil || !os.SameFile(lock, first) || time.Since(lock.ModTime()) >= staleLock {
			return
		}
		if time.Now().After(deadline) {
			c.check(errBusy)
			return
		}
		<-time.After(lockPause)
	}
}

// glance returns a digest that changes with the work, unless the checkout has files that git overlooks. It costs one `git status`.
func (c *collector) glance() string {
	digest := sha256.New()
	fmt.Fprint(digest, c.position())
	for _, path := range c.list(c.others("--modified")...) {
		fmt.Fprintln(digest, path)
		if info, err := os.Lstat(c.path(path)); err == nil {
			fmt.Fprintln(digest, info.Mode(), info.Size(), info.ModTime())
		}
	}

	return string(digest.Sum(nil))
}

// describe returns the manifest of the checkout. It changes nothing in the repository, and reads only the files that have changed.
func (c *collector) describe() manifest {
	before := c.position()
	c.isolate()
	m := manifest{work: c.readRefs(), Start: c.plan.Start, Branch: c.plan.Branch}
	parents := append([]string{m.Head}, m.Merging...)
	c.readBases(parents)

	x := parseIndex(c.list("ls-files", "-z", "-v", "--stage"))
	m.Conflicted = c.conflicted(x, parents)
	var files tree
	m.Staged, m.Files, files = c.writeTrees(x)

	// A restored conflict would look like finished work.
	c.findUnfinished(x, files)
	if len(m.Conflicted) > 0 {
		c.findMarkers(c.git, files, m.Conflicted)
		c.newlyMarked = nil // the work is worth saving, and the check before its push finds them again
	}

	c.awaitGit()
	if c.position() != before {
		c.check(errBusy)
	}
	if c.refusal() != "" && !c.plan.shelved {
		c.check(errUnfinished)
	}

	m.Omitted = slices.Concat(c.plan.earlier.Omitted, c.submodules, c.findings.worktrees, c.unreadable)
	for _, dir := range c.repositories {
		m.Omitted = append(m.Omitted, dir+"/.git")
	}
	m.Omitted = slices.DeleteFunc(append(m.Omitted, c.ignored...), c.plan.prepared.omits)
	m.Omitted = m.Omitted[:min(len(m.Omitted), maxOmitted)]

	return m
}

func (c *collector) readRefs() work {
	w := work{
		Head: c.run("rev-parse", "--verify", "HEAD^{commit}"), Current: c.run("branch", "--show-current"),
		Branches: map[string]string{}, Merging: strings.Fields(c.state("MERGE_HEAD")),
	}
	for _, b := range c.branches() {
		w.Branches[b.name] = b.commit
	}
	for _, name := range []string{c.plan.Branch, w.Current} {
		if commit, found := c.succeeds("rev-parse", "--verify", "refs/heads/"+name); found {
			w.Branches[name] = commit
		}
	}

	w.Stash = strings.Fields(c.state("MERGE_AUTOSTASH") + " " + c.run("rev-list", "--walk-reflogs", "--ignore-missing", "refs/stash", "--"))

	return w
}

// writeTrees returns the trees of the index and of the checkout, and the files of the second. They are those that snapshot finds.
func (c *collector) writeTrees(x index) (staged, all string, files tree) {
	tracked, fixed := c.sortEntries(x, c.worktrees())
	overlooked := slices.Concat(x.flagged, tracked.changes(x.tree))
	c.reset(tracked, overlooked)
	staged = c.run("write-tree")

	size := 0
	untracked := c.scan(c.git)
	for _, path := range slices.Concat(untracked, c.list("diff-files", "-z", "--name-only", "--ignore-submodules")) {
		if info, err := os.Lstat(c.path(path)); err == nil && !c.isPrepared(path) {
			size += int(info.Size())
			c.weigh(path, int(info.Size()))
		}
	}
	if size > maxUnpacked {
		c.check(c.tooLarge())
		return "", "", nil
	}

	c.overlooks = len(overlooked) > 0 || len(c.repositories) > 0
	files = c.addAll(c.git, tracked, fixed, untracked)

	return staged, c.run("write-tree"), files
}

func (c *collector) tooLarge() skip {
	return skip(fmt.Sprintf("the work takes more than %d MiB, and its largest file is %s; list generated files in .gitignore", MaxCheckpoint>>20, code(c.largest)))
}

// encode returns the checkpoint of a manifest that c has described.
func (c *collector) encode(m manifest) []byte {
	tips := m.commits()
	own := c.revisions(tips, c.foreign...)
	fetched := slices.DeleteFunc(c.revisions(tips), func(commit string) bool { return slices.Contains(own, commit) })
	if len(fetched) > 0 {
		m.Fetched = strings.Fields(c.run(append([]string{"merge-base", "--independent"}, fetched...)...))
	}

	header, err := json.Marshal(m)
	c.check(err)
	revisions := c.beyondKnown(append(tips, c.commitTree(m.Staged, tips[:1]), c.commitTree(m.Files, tips[:1]))...)
	objects := c.reading(revisions).run("rev-list", "--objects", "--stdin") + "\n"
	if c.findLargest(objects) > maxUnpacked {
		c.check(c.tooLarge())
	}

	c.findSecret(objects, slices.Concat(slices.Collect(maps.Keys(m.Branches)), m.Omitted, m.Conflicted)...)
	if c.secret {
		c.check(skip("the work contains a secret of sandbox.env; list the file that gets it in .gitignore"))
	}

	out := &capped{full: func() { c.check(c.tooLarge()) }}
	_, _ = out.Write(append(header, '\n'))
	c.packObjects(out, revisions)

	return out.data.Bytes()
}

// capped is a buffer that calls full, and fails, before it would have more than MaxCheckpoint.
type capped struct {
	data bytes.Buffer
	full func()
}

func (b *capped) Write(p []byte) (int, error) {
	if b.data.Len()+len(p) > MaxCheckpoint {
		b.full()
		return 0, bytes.ErrTooLarge
	}

	return b.data.Write(p)
}
