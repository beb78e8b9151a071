package wrapper

import (
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// placeholder is an entry whose object need not exist, because it never gets into a tree.
var placeholder = entry{"100644", strings.Repeat("1", 40)}

var (
	unreadableFolder = lazy.Regexp(`(?m)^warning: could not open directory '(.*)': `)
	rejectedName     = lazy.Regexp(`(?m)^Ignoring path (.*)`)
)

// snapshot returns the files of the checkout, and notes those that it leaves out.
//
// It adds them to an index of its own, which has the entries of the command's index and nothing else. So neither a stale lock
// nor a flag such as assume-unchanged matters, and git reads each file.
func (c *collector) snapshot(x index) tree {
	tracked, fixed := c.sortEntries(x, c.worktrees())
	g := c.indexOf(tracked)

	return c.addAll(g, tracked, fixed, c.scan(g))
}

// scan makes the index of g ready for addAll, and returns the untracked files.
func (c *collector) scan(g git) (untracked []string) {
	g.run("update-index", "-q", "--ignore-submodules", "--refresh")
	return slices.DeleteFunc(c.enterRepositories(g, c.findings.worktrees), c.isPrepared)
}

// addAll adds the files of the checkout to the index of g, which has the tracked entries, and returns them.
func (c *collector) addAll(g git, tracked tree, fixed, untracked []string) tree {
	modified := g.list("diff-files", "-z", "--name-only", "--ignore-submodules", "--diff-filter=M")
	fixed = append(fixed, c.untouched(tracked, modified)...)
	g.reading(join(fixed)).run("update-index", "--skip-worktree", "-z", "--stdin")

	// `git add --all` fails if a new file has vanished since it was listed, as those of a running build do all the time.
	g.run("add", "--update")
	untracked = slices.DeleteFunc(untracked, func(path string) bool { return strings.HasSuffix(path, "/") }) // worktrees
	warnings := g.reading(join(untracked)).pipe(io.Discard, "update-index", "--add", "--remove", "--replace", "-z", "--stdin")
	if match := rejectedName.FindStringSubmatch(warnings); match != nil {
		c.check(errors.New("git does not allow the name " + match[1]))
	}

	c.ignored = c.listIgnored(g)

	return parseIndex(g.list("ls-files", "-z", "-t", "--stage")).tree
}

// listIgnored returns the ignored files and folders that are worth naming.
func (c *collector) listIgnored(g git) []string {
	return slices.DeleteFunc(g.list(c.others("--ignored", "--directory")...), func(path string) bool { return c.isEmptyFolder(path) || c.isCache(path) })
}

// worktrees returns and notes the repository's other checkouts. Those inside this one have relative paths.
func (c *collector) worktrees() []string {
	var main string
	for line := range strings.SplitSeq(c.run("worktree", "list", "--porcelain"), "\n") {
		dir, found := strings.CutPrefix(line, "worktree ")
		switch {
		case found && main == "":
			main = dir
		case found && exists(filepath.Join(dir, ".git")):
			c.findings.worktrees = append(c.findings.worktrees, strings.TrimPrefix(dir, main+"/"))
		}
	}

	return c.findings.worktrees
}

// sortEntries returns the entries of the command's index that still stand, and the paths of those that the checkout cannot change.
func (c *collector) sortEntries(x index, worktrees []string) (tracked tree, fixed []string) {
	tracked = maps.Clone(x.tree)
	for path, e := range x.tree {
		info, err := os.Lstat(c.path(path))
		switch {
		case !e.isSubmodule() && e == c.bases[0][path] && c.isPrepared(path):
			fixed = append(fixed, path)
		case err != nil && x.sparse[path] && c.plan.prepared.Files[path] == stamp{}: // else the flag is that of hideChanged
			fixed = append(fixed, path)
		case err != nil || !info.IsDir():
		case !e.isSubmodule() || slices.Contains(worktrees, path) || c.isInnerRepository(path):
			delete(tracked, path)
		default:
			tracked[path] = c.submodule(path, e)
			fixed = append(fixed, path)
		}
	}

	return tracked, fixed
}

// isInnerRepository reports whether git has made a submodule's entry by accident, for a new folder that had a .git of its own.
func (c *collector) isInnerRepository(path string) bool {
	if c.isEmptyFolder(path) || slices.ContainsFunc(c.bases, func(t tree) bool { return t[path].isSubmodule() }) {
		return false
	}
	declared, _ := c.succeeds("config", "-z", "--file", ".gitmodules", "--get-regexp", `^submodule\..*\.path$`)

	return !strings.Contains(declared, "\n"+path+"\x00")
}

// submodule returns the entry to push for a submodule, and notes one in which the command has worked. A commit that the command
// has made there exists nowhere else, so the entry must not name it.
func (c *collector) submodule(path string, e entry) entry {
	if c.isEmptyFolder(path) {
		return e
	}

	g := newGit(c.plan).with("GIT_DIR="+c.path(path, ".git"), "GIT_WORK_TREE="+c.path(path))
	g.dir = c.path(path)
	local, known := g.succeeds("rev-list", "-1", e.id, "--not", "--remotes")
	isNew := !slices.ContainsFunc(c.bases, func(t tree) bool { return t[path] == e })
	if old := c.bases[0][path]; old.isSubmodule() && isNew && (!known || local != "") {
		e = old
	}

	head, _ := g.succeeds("rev-parse", "--verify", "HEAD")
	if status, read := g.succeeds("--no-optional-locks", "status", "--porcelain"); !read || status != "" || head != e.id {
		c.submodules = append(c.submodules, path)
	}

	return e
}

// enterRepositories makes git take each new folder with a .git of its own for a plain one, as it does with a folder in which it
// tracks a file. Only then does it see the repositories inside that folder. It returns the untracked files.
func (c *collector) enterRepositories(g git, worktrees []string) []string {
	for {
		found := tree{}
		var listing strings.Builder
		warnings := g.pipe(&listing, c.others()...)
		untracked := split(listing.String())
		for _, path := range untracked {
			dir, isRepository := strings.CutSuffix(path, "/")
			if isRepository && !slices.Contains(worktrees, dir) && !slices.Contains(c.repositories, dir) {
				c.repositories = append(c.repositories, dir)
				found[path+".tenure-placeholder"] = placeholder
			}
		}

		if len(found) == 0 {
			for _, match := range unreadableFolder.FindAllStringSubmatch(warnings, -1) {
				c.unreadable = append(c.unreadable, match[1])
			}
			return untracked
		}
		g.add(found)
	}
}

// untouched returns those of the modified files that are just as git checks them out, now or at the start. git calls such a
// file modified if its attributes would store it differently from how it is stored.
func (c *collector) untouched(tracked tree, modified []string) (paths []string) {
	for _, t := range []tree{tracked, c.bases[0]} {
		files := slices.DeleteFunc(slices.Clone(modified), func(path string) bool { return !t[path].isFile() || t[path] != tracked[path] })
		if len(files) == 0 {
			continue
		}

		// In an empty folder, git takes the attributes from the index.
		dir, err := os.MkdirTemp(c.scratch, "")
		c.check(err)
		g := c.indexOf(t).with("GIT_WORK_TREE=" + dir)
		g.dir = dir
		g.reading(join(files)).run("checkout-index", "-z", "--stdin")

		for _, path := range files {
			if c.err() == nil && c.fingerprint(filepath.Join(dir, path)) == c.fingerprint(c.path(path)) {
				paths = append(paths, path)
			}
		}
	}

	return paths
}

// A fingerprint is equal for two files if git would see no difference between them.
type fingerprint struct {
	digest     string
	executable bool
}

func (c *collector) fingerprint(path string) fingerprint {
	f, err := readFingerprint(path)
	c.check(err)

	return f
}

func readFingerprint(path string) (fingerprint, error) {
	f, err := os.Open(path)
	if err != nil {
		return fingerprint{}, err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return fingerprint{}, err
	}
	digest := sha256.New()
	_, err = io.Copy(digest, f)

	return fingerprint{string(digest.Sum(nil)), info.Mode()&0o100 != 0}, err
}

// isCache reports whether a path is in a folder that only tools write to. To name those would lengthen nearly every reply.
func (c *collector) isCache(file string) bool {
	return slices.ContainsFunc(folders(file), c.isCacheFolder)
}

func (c *collector) isCacheFolder(dir string) bool {
	name := filepath.Base(dir)
	return name == "__pycache__" || name == "node_modules" || exists(c.path(dir, "CACHEDIR.TAG"))
}

func (c *collector) isEmptyFolder(path string) bool {
	info, err := os.Lstat(c.path(path))
	if err != nil || !info.IsDir() {
		return false
	}
	entries, err := os.ReadDir(c.path(path))

	return err == nil && len(entries) == 0
}
