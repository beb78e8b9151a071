package wrapper

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// An entry is a file, a symbolic link or a submodule, as git stores it. The zero entry stands for a path that does not exist.
type entry struct{ mode, id string }

const submoduleMode = "160000"

func (e entry) exists() bool      { return e != entry{} }
func (e entry) isFile() bool      { return strings.HasPrefix(e.mode, "100") }
func (e entry) isSubmodule() bool { return e.mode == submoduleMode }

// A tree has entries by their paths. No path is the folder of another.
type tree map[string]entry

// set replaces or removes an entry.
func (t tree) set(path string, e entry) {
	t[path] = e
	if !e.exists() {
		delete(t, path)
	}
}

// changes returns the paths, sorted, at which t differs from each of the others.
func (t tree) changes(others ...tree) (paths []string) {
	for _, side := range []tree{t, others[0]} {
		for path := range side {
			if !slices.ContainsFunc(others, func(other tree) bool { return other[path] == t[path] }) {
				paths = append(paths, path)
			}
		}
	}
	slices.Sort(paths)

	return slices.Compact(paths)
}

// carry moves the changes between from and to onto another tree, as `git checkout` does with uncommitted files. A change is in
// the way if the other tree differs at its path. Then it is dropped, and so are all changes to files that from has, because
// they may be parts of one.
func carry(from, to, onto tree) (result tree, dropped []string) {
	folders := map[string]bool{}
	for file := range onto {
		for dir := path.Dir(file); dir != "." && !folders[dir]; dir = path.Dir(dir) {
			folders[dir] = true
		}
	}

	inTheWay := func(file string) bool {
		for dir := path.Dir(file); dir != "."; dir = path.Dir(dir) {
			if onto[dir].exists() {
				return true
			}
		}
		return folders[file] || onto[file] != from[file]
	}

	changes := to.changes(from, onto)
	clash := slices.ContainsFunc(changes, inTheWay)
	result = maps.Clone(onto)
	for _, file := range changes {
		if inTheWay(file) || (clash && from[file].exists()) {
			dropped = append(dropped, file)
		} else {
			result.set(file, to[file])
		}
	}

	return result, dropped
}

// An index is what git's index says.
type index struct {
	// tree has, for a path in conflict, the version that git leaves in the checkout if it writes no markers.
	tree
	conflicts map[string]conflict
	sparse    map[string]bool // paths that need not be in the checkout
	flagged   []string        // paths at which git would not simply look: in conflict, sparse or assumed to be unchanged
}

// A conflict has the two sides of a path that git could not merge.
type conflict struct{ ours, theirs entry }

// parseIndex reads the items of `git ls-files -v --stage`, which lists the stages of a path in their order.
func parseIndex(lines []string) index {
	x := index{tree: tree{}, conflicts: map[string]conflict{}, sparse: map[string]bool{}}
	for _, line := range lines {
		about, path, _ := strings.Cut(line, "\t")
		f := strings.Fields(about)
		if len(f) != 4 {
			continue
		}

		if f[0] != "H" {
			x.flagged = append(x.flagged, path)
		}

		e := entry{f[1], f[2]}
		c := x.conflicts[path]
		switch f[3] {
		case "0":
			x.tree[path] = e
			x.sparse[path] = strings.EqualFold(f[0], "S")
			continue
		case "2":
			c.ours = e
		case "3":
			c.theirs = e
		}

		x.conflicts[path] = c
		x.set(path, cmp.Or(c.ours, c.theirs))
	}

	return x
}
