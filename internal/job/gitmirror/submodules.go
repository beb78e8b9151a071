package gitmirror

import (
	"context"
	"errors"
	"slices"
	"strings"
)

// checkSubmodules declines work that adds a submodule. Git makes one of any folder with a .git, and leaves its files out.
func (s *stage) checkSubmodules(ctx context.Context) error {
	merged, _, err := s.ask(ctx, "merge-base", "--all", s.push.New, s.base)
	if err != nil {
		return err
	}
	o, err := s.openObjects(ctx)
	if err != nil {
		return err
	}
	defer o.stop()

	// The forge has these commits. The base branch may have dropped a submodule since the work has merged it.
	var known []entry
	for _, commit := range append(strings.Fields(merged), s.push.Start, s.base) {
		known = append(known, treeOf(commit))
	}

	w := walk{objects: o}
	end := treeOf(s.push.New)
	added := w.ownSubmodules(end, known, map[string]bool{})

	// One that is gone from another path has only moved. The last tree is the base branch's head, which the work may never have had.
	for i := 0; i < len(known)-1 && len(added) > 0; i++ {
		for _, gone := range w.ownSubmodules(known[i], []entry{end}, map[string]bool{}) {
			added = slices.DeleteFunc(added, func(e entry) bool { return e.id == gone.id })
		}
	}

	switch {
	case errors.Is(w.err, errTooLarge):
		return decline("the work cannot be checked for submodules, because %v. Change less at once", w.err)
	case w.err != nil || len(added) == 0:
		return w.err
	}

	return decline("the work adds %s as a submodule, whose files would be missing. Commit the files themselves, or have a person add the submodule", inlineCode(added[0].path))
}

// ownSubmodules returns the submodules below a folder at paths where its other versions have none. It makes each comparison once,
// because a small bundle can repeat a folder a billion times.
func (w *walk) ownSubmodules(dir entry, others []entry, compared map[string]bool) (own []entry) {
	ids := dir.id
	for _, other := range others {
		ids += other.id
	}
	if compared[ids] || slices.Contains(others, dir) {
		return nil
	}
	compared[ids] = true

	theirs := map[entry][]entry{} // by path and mode
	for _, other := range slices.Compact(slices.Clone(others)) {
		for _, e := range w.children(other) {
			at := entry{path: e.path, mode: e.mode}
			theirs[at] = append(theirs[at], e)
		}
	}

	for _, e := range w.children(dir) {
		versions := theirs[entry{path: e.path, mode: e.mode}]
		if e.is(kindFolder) {
			own = append(own, w.ownSubmodules(e, versions, compared)...)
		} else if e.is(kindSubmodule) && len(versions) == 0 {
			own = append(own, e)
		}
	}

	return own
}
