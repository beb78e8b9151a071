package gitmirror

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// The commits that decide whether a protected path was changed. The forks follow: where the branch leaves the base branch, before
// and after the work. There are none if the work has not moved them.
const (
	inEnd commitSet = 1 << iota
	inStart
	inBase
	firstFork

	maxForks = 64 - 3
)

// firstChange returns the first path that the work has not left alone. Later ones may only follow from it, as behind a new link.
//
// A path may end as it is on the base branch, or as it has started. After a merge that has brought a newer version of it, the
// starting version no longer does: the pull request would undo that change.
func firstChange(found []sighting, forks commitSet) (_ sighting, changed bool) {
	holders := map[entry]commitSet{}
	for _, f := range found {
		holders[entry{path: f.path, mode: f.mode, id: f.id}] |= f.in
	}

	allowed := map[string]commitSet{} // those of inStart and inBase that the path may and does equal
	for _, f := range found {
		allowed[f.path] = inStart | inBase
	}
	for e, in := range holders {
		if in&forks != 0 && in&forks != forks {
			allowed[e.path] &^= inStart
		}
		if in&inEnd == 0 {
			in = ^in
		}
		allowed[e.path] &= in
	}

	for _, f := range found {
		if allowed[f.path] == 0 {
			return f, true
		}
	}

	return sighting{}, false
}

func (s *stage) checkProtected(ctx context.Context, protect []string) error {
	if len(protect) == 0 {
		return nil
	}

	forks, err := s.movedForks(ctx)
	if err != nil {
		return err
	}
	if len(forks) > maxForks {
		return decline("the work merges too many branches to be checked. Merge only the base branch")
	}
	o, err := s.openObjects(ctx)
	if err != nil {
		return err
	}
	defer o.stop()

	var changes []string
	commits := append([]string{s.push.New, s.push.Start, s.base}, forks...)
	for _, protected := range protect {
		w := walk{objects: o}
		w.collect(w.resolve(rootOf(commits...), protected, nil))
		if errors.Is(w.err, errTooLarge) {
			return decline("the protected path %s cannot be checked, because %v. Protect less, or have a person make the change", inlineCode(protected), w.err)
		}
		if w.err != nil {
			return w.err
		}

		if change, changed := firstChange(w.found, firstFork<<len(forks)-firstFork); changed {
			changes = append(changes, change.describe(protected))
		}
	}
	if len(changes) > 0 {
		return decline("the work changes the protected path %s. A person has to make that change", strings.Join(changes, " and "))
	}

	return nil
}

func (f sighting) describe(protected string) string {
	text := inlineCode(protected)
	if f.path != protected {
		text += " (at " + inlineCode(f.path) + ")"
	}
	if f.via != "" {
		text += " through the link " + inlineCode(f.via)
	}

	return text
}

// movedForks returns the ids of the forks.
func (s *stage) movedForks(ctx context.Context) ([]string, error) {
	before, _, err := s.ask(ctx, "merge-base", "--all", s.push.Start, s.base)
	if err != nil {
		return nil, err
	}

	after, _, err := s.ask(ctx, "merge-base", "--all", s.push.New, s.base)
	if err != nil || before == after {
		return nil, err
	}

	return strings.Fields(before + " " + after), nil
}

// Unmatched fetches the base branch, and returns the paths of repo.Protect at which that has nothing, in any letter case.
func (m *Mirrors) Unmatched(ctx context.Context, repo events.RepositorySpec) ([]string, error) {
	branch, err := m.Read(ctx, repo, events.JobPush{})
	if err != nil {
		return nil, err
	}
	o, err := git{dir: m.clone(events.RowKey(repo.URL)).dir}.openObjects(ctx)
	if err != nil {
		return nil, err
	}
	defer o.stop()

	w := walk{objects: o}
	root := rootOf(branch.Base)
	unmatched := slices.DeleteFunc(slices.Clone(repo.Protect), func(protected string) bool {
		has := func(dir *place) bool { return len(w.list(dir)[fold(path.Base(protected))]) > 0 }
		return slices.ContainsFunc(w.resolve(root, path.Dir(protected), nil), has)
	})

	return unmatched, w.err
}
