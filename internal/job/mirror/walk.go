package mirror

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// The kinds of entry, as git writes them in a mode.
const kindMask, folder, file, link, submodule = 0o170000, 0o040000, 0o100000, 0o120000, 0o160000

// Bounds of one walk. A small commit can repeat a folder or a link a billion times.
const (
	maxChain = 64       // links that lead to each other; no system follows more
	maxWork  = 64 << 20 // bytes of paths, and stepWork for each step and entry
	stepWork = 32
)

// An entry is a file, a folder, a link or a submodule.
type entry struct {
	path string
	mode uint64
	id   string
}

func (e entry) is(kind uint64) bool { return e.mode&kindMask == kind }

// A place is a path that has no link in it. It has an entry for each spelling, since a checkout that ignores case merges them.
type place struct {
	parent  *place // nil at the root
	entries []entry
	inside  map[string][]entry // by folded name; nil until it is listed
	visited bool
	below   map[string]*place // so that one path is one place
}

func fold(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// A walk looks up a path in one commit. After a failure it finds nothing more, and err says why.
type walk struct {
	content func(id string) (string, error)
	// found has all that decides what a checkout finds, with or without letter case, in an order that depends on nothing else.
	found []entry
	work  int
	err   error
}

func rootOf(commit string) *place { return &place{entries: []entry{{"", folder, commit + "^{tree}"}}} }

func (w *walk) spend(work int) bool {
	if w.work += stepWork + work; w.work > maxWork {
		w.err = cmp.Or(w.err, errTooLarge)
	}
	return w.err == nil
}

func (w *walk) read(id string) (content string) {
	if w.err == nil {
		content, w.err = w.content(id)
	}
	return content
}

func (w *walk) list(p *place) map[string][]entry {
	if p.inside != nil {
		return p.inside
	}
	p.inside = map[string][]entry{}
	p.below = map[string]*place{}

	for _, dir := range slices.DeleteFunc(slices.Clone(p.entries), func(e entry) bool { return !e.is(folder) }) {
		entries, err := parseTree(w.read(dir.id))
		w.err = cmp.Or(w.err, err)
		for _, e := range entries {
			if name := fold(e.path); w.spend(len(dir.path) + len(name)) {
				p.inside[name] = append(p.inside[name], entry{path.Join(dir.path, e.path), e.mode, e.id})
			}
		}
	}

	return p.inside
}

// resolve returns where a path leads. chain has the links that wait for the result. The path is not cleaned, because ".." after a
// link leaves the link's target.
func (w *walk) resolve(from *place, target string, chain []entry) []*place {
	at := []*place{from}
	for name := range strings.SplitSeq(target, "/") {
		var next []*place
		for _, p := range at {
			if w.spend(len(name)) && w.enter(p, name == "..") {
				next = append(next, w.step(p, name, chain)...)
			}
		}
		at = next
	}

	return at
}

// enter reports whether a path can go on from a place. It notes a file or a submodule in the way, and a folder that the path
// leaves again, since no later entry shows that this exists.
func (w *walk) enter(p *place, leaves bool) (isFolder bool) {
	for _, e := range p.entries {
		if !e.is(submodule) {
			e = entry{path: e.path, mode: e.mode & kindMask}
		}
		if w.spend(0) && (leaves || !e.is(folder)) {
			w.found = append(w.found, e)
		}
		isFolder = isFolder || !e.is(file)
	}

	return isFolder
}

func (w *walk) step(p *place, name string, chain []entry) (next []*place) {
	switch {
	case name == "" || name == ".":
		return []*place{p}
	case name == ".." && p.parent != nil: // above the root, the lookup below finds nothing
		return []*place{p.parent}
	}

	name = fold(name)
	child := &place{parent: p}
	for _, e := range w.list(p)[name] {
		if w.spend(0) && e.is(link) {
			next = append(next, w.follow(p, e, chain)...)
		} else {
			child.entries = append(child.entries, e)
		}
	}
	p.below[name] = cmp.Or(p.below[name], child)

	return append(next, p.below[name])
}

// follow notes a link, and returns where it leads. A loop leads nowhere, and so does a link that leaves the repository.
func (w *walk) follow(from *place, e entry, chain []entry) []*place {
	w.found = append(w.found, e)
	target, _, _ := strings.Cut(w.read(e.id), "\x00") // as the system call does
	if len(chain) > maxChain {
		w.err = cmp.Or(w.err, errTooLarge)
	}
	if !w.spend(len(target)) || path.IsAbs(target) || slices.Contains(chain, e) {
		return nil
	}

	return w.resolve(from, target, append(slices.Clip(chain), e))
}

// collect notes all that is at the places and below them, and all that links lead to from there.
func (w *walk) collect(places []*place) {
	for _, p := range places {
		if p.visited {
			continue
		}
		p.visited = true

		w.found = append(w.found, slices.DeleteFunc(slices.Clone(p.entries), func(e entry) bool { return e.is(folder) })...)
		for _, name := range slices.Sorted(maps.Keys(w.list(p))) {
			w.collect(w.step(p, name, nil))
		}
	}
}
