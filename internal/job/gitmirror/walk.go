package gitmirror

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
)

// The kinds of entry, as git writes them in a mode.
const kindMask, kindFolder, kindFile, kindLink, kindSubmodule = 0o170000, 0o040000, 0o100000, 0o120000, 0o160000

// Bounds of one walk. A small commit can repeat a folder or a link a billion times.
const (
	maxChain = 64       // links that lead to each other; no system follows more
	maxWork  = 64 << 20 // bytes of paths, and stepWork for each step and entry
	stepWork = 32
)

// A commitSet has a bit for each commit of a walk.
type commitSet uint64

// An entry is a file, a folder, a link or a submodule.
type entry struct {
	path string
	mode uint64
	id   string
	in   commitSet // those of the walk that have it
}

func (e entry) is(kind uint64) bool { return e.mode&kindMask == kind }

// A place is a path that has no link in it. It has an entry for each version, and for each spelling, since a checkout that ignores
// case merges them.
type place struct {
	parent  *place // nil at the root
	entries []entry
	inside  map[string][]entry // by folded name; nil until it is listed
	visited bool
	below   map[string]*place // so that one path is one place
}

func fold(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// A walk looks up a path in several commits as if they were one tree, so it also finds what a merge of them would have there.
// After a failure it finds nothing more, and err says why.
type walk struct {
	*objects
	found []sighting // all that decides what a checkout finds, with or without letter case
	via   string     // the first link on the way to where the walk is
	work  int
	err   error
}

// A sighting is an entry, and the link that has led to it, if any.
type sighting struct {
	entry
	via string
}

func treeOf(commit string) entry { return entry{mode: kindFolder, id: commit + "^{tree}"} }

func rootOf(commits ...string) *place {
	root := &place{}
	for i, commit := range commits {
		tree := treeOf(commit)
		tree.in = 1 << i
		root.entries = append(root.entries, tree)
	}

	return root
}

func (w *walk) note(e entry) { w.found = append(w.found, sighting{e, w.via}) }

func (w *walk) spend(work int) {
	w.work += stepWork + work
	if w.work > maxWork {
		w.err = cmp.Or(w.err, errTooLarge)
	}
}

func (w *walk) read(id string) (content string) {
	if w.err == nil {
		content, w.err = w.content(id)
	}
	return content
}

// children returns the entries of a folder, with their whole paths.
func (w *walk) children(dir entry) []entry {
	entries, err := parseTree(w.read(dir.id))
	w.err = cmp.Or(w.err, err)
	for i, e := range entries {
		w.spend(len(dir.path) + len(e.path))
		if w.err != nil {
			return nil
		}
		entries[i] = entry{path.Join(dir.path, e.path), e.mode, e.id, dir.in}
	}

	return entries
}

func (w *walk) list(p *place) map[string][]entry {
	if p.inside != nil {
		return p.inside
	}
	p.inside = map[string][]entry{}
	p.below = map[string]*place{}

	at := map[entry]int{} // so that what several commits share is walked once
	for _, dir := range slices.DeleteFunc(slices.Clone(p.entries), func(e entry) bool { return !e.is(kindFolder) }) {
		for _, e := range w.children(dir) {
			name := fold(path.Base(e.path))
			e.in = 0
			if _, listed := at[e]; !listed {
				at[e] = len(p.inside[name])
				p.inside[name] = append(p.inside[name], e)
			}
			p.inside[name][at[e]].in |= dir.in
		}
	}

	return p.inside
}

// resolve returns where a path leads. chain has the links that are being followed: with a -> b and b -> c, it has a and b while c is
// resolved. The path is not cleaned, because ".." after a link leaves the link's target.
func (w *walk) resolve(from *place, target string, chain []entry) []*place {
	at := []*place{from}
	for name := range strings.SplitSeq(target, "/") {
		var next []*place
		for _, p := range at {
			w.spend(len(name) + stepWork*len(p.entries))
			if w.err != nil {
				return nil
			}

			w.notePassage(p, name == "..")
			if slices.ContainsFunc(p.entries, func(e entry) bool { return !e.is(kindFile) }) {
				next = append(next, w.step(p, name, chain)...)
			}
		}
		at = next
	}

	return at
}

// notePassage notes a file or a submodule in a path's way, and a folder that the path leaves again: x/../t leads to t only while
// x exists, and t does not show that.
func (w *walk) notePassage(p *place, leaves bool) {
	for _, e := range p.entries {
		if !e.is(kindSubmodule) {
			e = entry{path: e.path, mode: e.mode & kindMask, in: e.in}
		}
		if leaves || !e.is(kindFolder) {
			w.note(e)
		}
	}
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
		w.spend(0)
		if e.is(kindLink) {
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
	w.note(e)
	if e.in&(inEnd|inBase) == 0 { // it is gone, and a merge does not bring it back
		return nil
	}

	w.via = cmp.Or(w.via, e.path)
	target, _, _ := strings.Cut(w.read(e.id), "\x00") // as the system call does
	w.spend(len(target))
	if len(chain) > maxChain {
		w.err = cmp.Or(w.err, errTooLarge)
	}
	if w.err != nil || path.IsAbs(target) || slices.Contains(chain, e) {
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

		for _, e := range slices.DeleteFunc(slices.Clone(p.entries), func(e entry) bool { return e.is(kindFolder) }) {
			w.note(e)
		}

		via := w.via
		for _, name := range slices.Sorted(maps.Keys(w.list(p))) {
			w.collect(w.step(p, name, nil))
			w.via = via
		}
	}
}
