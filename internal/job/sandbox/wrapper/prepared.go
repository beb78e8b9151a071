package wrapper

import (
	"bytes"
	"encoding/gob"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// preparedFile, in .git, has the prepared for the launch that follows a question.
const preparedFile = "tenure-setup"

// prepared is what the setup has left in a checkout. It is zero without a setup. The paths of folders end with a slash.
//
// Agents run `git add --all`, so these changes are hidden from the command's git. The collector does not depend on that: it takes a
// file for the setup's while it matches its stamp.
type prepared struct {
	Files    map[string]stamp // that it has changed, made or removed, apart from those that git ignores and those in Tools
	Excluded []string         // its new files and folders, which only the command's git is to ignore
	Tools    []string         // its new folders of dependencies, and its repositories. They count as ignored, whoever writes to them
	Omitted  map[string]bool  // what a report would have named as left out
	Ended    time.Time
}

// A stamp describes a file or a link. It is zero if there is none.
type stamp struct {
	Mode           fs.FileMode // as far as git stores it
	Size, Modified int64
	Digest         string
}

// hideSetup notes what the setup has changed, and makes `git status` show none of it.
func (p Plan) hideSetup() (prepared, error) {
	p.prepared = prepared{}
	s := prepared{Files: map[string]stamp{}, Omitted: map[string]bool{}, Ended: time.Now()}
	err := p.withCollector(func(c *collector) {
		c.bases = []tree{c.tree(p.Start)}
		c.check(os.MkdirAll(c.path(".git", "info"), 0o700))
		c.undoCommits()

		changed := c.list("diff-files", "-z", "--name-only")
		for _, path := range slices.Concat(changed, c.excludeNew(&s, changed)) {
			s.Files[path] = c.stamp(path, true)
		}
		c.hideChanged(changed)

		c.sortEntries(index{tree: c.bases[0]}, c.worktrees())
		c.plan.prepared.Excluded = s.Excluded
		for _, path := range slices.Concat(c.listIgnored(c.git), s.Tools, c.submodules, c.findings.worktrees) {
			s.Omitted[path] = true
		}

		var stored bytes.Buffer
		c.check(gob.NewEncoder(&stored).Encode(s)) // JSON would change names that are not UTF-8
		c.setState(preparedFile, stored.String())
	})

	return s, err
}

// undoCommits makes what the setup has staged or committed an uncommitted change. It removes the setup's other branches and its
// stash, which would pass for the command's work.
func (c *collector) undoCommits() {
	if c.plan.Branch != "" {
		c.run("symbolic-ref", "HEAD", "refs/heads/"+c.plan.Branch)
	}
	c.run("reset", "--quiet", c.plan.Start, "--")

	for _, b := range c.branches() {
		c.run("update-ref", "-d", "refs/heads/"+b.name)
	}
	c.run("stash", "clear")
	c.run("reflog", "expire", "--expire=all", "--all")
}

// loadPrepared returns what hideSetup has stored. If the command has damaged that, the setup's changes count as the command's.
func (p Plan) loadPrepared() (s prepared) {
	data, err := os.ReadFile(filepath.Join(p.Dir, ".git", preparedFile))
	if err != nil || gob.NewDecoder(bytes.NewReader(data)).Decode(&s) != nil {
		return prepared{}
	}

	return s
}

// excludeNew makes git ignore the untracked files, and returns those that are not in s.Tools.
func (c *collector) excludeNew(s *prepared, changed []string) (files []string) {
	s.Excluded = c.list("ls-files", "-z", "--others", "--exclude-standard", "--directory", "--no-empty-directory")
	for _, path := range changed { // git does not list a folder that has replaced a file
		if info, err := os.Lstat(c.path(path)); err == nil && info.IsDir() && !c.bases[0][path].isSubmodule() {
			s.Excluded = append(s.Excluded, path+"/")
		}
	}
	slices.Sort(s.Excluded)

	for _, path := range c.list("ls-files", "-z", "--others", "--exclude-standard") {
		if n := len(s.Tools); n > 0 && strings.HasPrefix(path, s.Tools[n-1]) {
			continue
		}

		isNew := false
		tools := slices.IndexFunc(folders(path), func(dir string) bool {
			_, excluded := slices.BinarySearch(s.Excluded, dir)
			isNew = isNew || excluded
			return isNew && (c.isCacheFolder(dir) || exists(c.path(dir, "pyvenv.cfg")) || exists(c.path(dir, ".git")))
		})
		if tools < 0 {
			files = append(files, path)
		} else {
			s.Tools = append(s.Tools, folders(path)[tools])
		}
	}

	c.setState("info/exclude", c.state("info/exclude")+"\n# made by sandbox.setup\n"+patterns("/", slices.Concat(s.Excluded, s.Tools)))
	s.Excluded = slices.DeleteFunc(s.Excluded, func(path string) bool { return slices.Contains(s.Tools, path) })

	return files
}

// hideChanged makes git take tracked files for unchanged.
func (c *collector) hideChanged(paths []string) {
	// A filter that returns the stored version gives the index that version with the time and size of the new one. So git sees
	// the file again once the command writes to it, and a merge can replace it.
	rewritten := slices.DeleteFunc(paths, func(path string) bool { return !c.bases[0][path].isFile() || !c.stamp(path, false).isFile() })
	g := c.reading(join(rewritten))
	g.options = []string{"-c", "filter.tenure.clean=git cat-file blob " + c.plan.Start + ":%f", "-c", "filter.tenure.required", "-c", "core.fileMode=false"}

	attributes := c.state("info/attributes")
	c.setState("info/attributes", "* filter=tenure -text -ident !working-tree-encoding\n")
	g.run("update-index", "-z", "--stdin")
	c.setState("info/attributes", attributes)
	c.check(c.plan.outdateFiles())

	// That cannot hide a missing or empty file, a link or a mode.
	c.reading(c.run("diff-files", "-z", "--name-only")).run("update-index", "--skip-worktree", "-z", "--stdin")
}

var patternEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, " ", `\ `, "\n", "?", "\r", "?")

// patterns returns a line of a .gitignore for each path.
func patterns(lead string, paths []string) string {
	var lines strings.Builder
	for _, path := range paths {
		lines.WriteString(lead + patternEscaper.Replace(path) + "\n")
	}

	return lines.String()
}

// others returns the arguments of an ls-files that lists untracked files, also those that excludeNew has hidden.
func (c *collector) others(options ...string) []string {
	file := filepath.Join(c.scratch, "included")
	c.check(os.WriteFile(file, []byte(patterns("!/", c.plan.prepared.Excluded)), 0o600))

	return append([]string{"ls-files", "-z", "--others", "--exclude-standard", "--exclude-from=" + file}, options...)
}

func (s stamp) isFile() bool { return s != stamp{} && s.Mode.IsRegular() }

// stamp describes a path of the checkout. A file that cannot be read gets no digest.
func (c *collector) stamp(path string, digest bool) stamp {
	info, err := os.Lstat(c.path(path))
	if err != nil || info.IsDir() {
		return stamp{}
	}

	s := stamp{Mode: info.Mode() & (fs.ModeType | 0o100), Size: info.Size(), Modified: info.ModTime().UnixNano()}
	if digest && s.isFile() {
		f, _ := readFingerprint(c.path(path))
		s.Digest = f.digest
	} else if digest {
		s.Digest, _ = os.Readlink(c.path(path))
	}

	return s
}

// isPrepared reports whether a file is as the setup has changed it. It reads only one that was written since.
func (c *collector) isPrepared(path string) bool {
	then, found := c.plan.prepared.Files[path]
	if !found {
		return false
	}

	now := c.stamp(path, false)
	sameShape := now.Mode == then.Mode && now.Size == then.Size

	return sameShape && (now.Modified == then.Modified || c.stamp(path, true).Digest == then.Digest)
}

// omits reports whether a path that is left out was there when the setup ended.
func (s prepared) omits(path string) bool {
	return s.Omitted[path] || slices.ContainsFunc(folders(path), func(dir string) bool { return s.Omitted[dir] })
}

// forgetPrepared takes the files and folders of the setup from those that are named as left out, unless the command has written to them.
func (c *collector) forgetPrepared() {
	s := c.plan.prepared
	c.ignored = append(c.ignored, s.Tools...)
	for _, paths := range []*[]string{&c.ignored, &c.submodules, &c.findings.worktrees} {
		*paths = slices.DeleteFunc(*paths, func(path string) bool { return s.omits(path) && !c.hasNewerFile(path, s.Ended) })
	}
}

// hasNewerFile reports whether a file at or below a path was written after a time. Merely running Python writes to __pycache__.
func (c *collector) hasNewerFile(path string, than time.Time) (found bool) {
	_ = filepath.WalkDir(c.path(path), func(_ string, e fs.DirEntry, err error) error {
		if err != nil || (e.IsDir() && (e.Name() == "__pycache__" || e.Name() == ".git")) {
			return fs.SkipDir
		}
		if info, err := e.Info(); err == nil && !e.IsDir() && info.ModTime().After(than) {
			found = true
			return fs.SkipAll
		}

		return nil
	})

	return found
}

// folders returns those that a path is in, the outermost first. A folder is in itself.
func folders(path string) (dirs []string) {
	for i := range len(path) {
		if path[i] == '/' {
			dirs = append(dirs, path[:i+1])
		}
	}

	return dirs
}
