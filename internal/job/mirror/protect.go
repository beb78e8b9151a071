package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// A version differs between two commits if a checkout would find something else at a path, or would get there by other links.
type version []entry

func (o *objects) version(commit, protected string) (version, error) {
	w := walk{content: o.content}
	w.collect(w.resolve(rootOf(commit), protected, nil))

	return w.found, w.err
}

// difference returns the first path in which two unequal versions differ. Later ones may only follow from it, as behind a new link.
func (v version) difference(old version) string {
	i := 0
	for i < min(len(v), len(old)) && v[i] == old[i] {
		i++
	}
	if i == len(old) || (i < len(v) && !slices.Contains(old, v[i])) {
		return v[i].path
	}

	return old[i].path
}

// commits has the versions of a protected path that decide whether it was changed.
type commits struct {
	start, end, base version
	// forks are where the branch leaves the default branch, before and after the work. They are nil if the work has not moved them.
	forks []version
}

// keep reports whether the work leaves a protected path alone, and otherwise what it changes. After a merge that has brought a
// newer version, the starting version no longer does: the pull request would undo that change.
func (c commits) keep() (changed string, kept bool) {
	wanted := c.start
	if slices.ContainsFunc(c.forks, func(fork version) bool { return !slices.Equal(fork, c.forks[0]) }) {
		wanted = c.base
	}
	if slices.Equal(c.end, wanted) || slices.Equal(c.end, c.base) {
		return "", true
	}

	return c.end.difference(wanted), false
}

func (s *stage) checkProtected(ctx context.Context, protect []string, base string) error {
	if len(protect) == 0 {
		return nil
	}

	forks, err := s.movedForks(ctx, base)
	if err != nil {
		return err
	}
	o, stop, err := s.openObjects(ctx)
	if err != nil {
		return err
	}
	defer stop()

	var changes []string
	for _, protected := range protect {
		var all []version
		for _, commit := range append([]string{s.push.Start, s.push.New, base}, forks...) {
			v, err := o.version(commit, protected)
			if errors.Is(err, errTooLarge) {
				return decline("the protected path `%s` cannot be checked, because %v. Protect less, or have a person make the change", protected, err)
			}
			if err := cmp.Or(context.Cause(ctx), err); err != nil {
				return err
			}
			all = append(all, v)
		}

		switch changed, kept := (commits{start: all[0], end: all[1], base: all[2], forks: all[3:]}).keep(); {
		case kept:
		case changed == protected:
			changes = append(changes, "`"+protected+"`")
		default: // the command has chosen that name
			changes = append(changes, fmt.Sprintf("`%s` (at `%s`)", protected, strings.ReplaceAll(s.quotable(changed), "`", "'")))
		}
	}
	if len(changes) > 0 {
		return decline("the work changes the protected path %s. A person has to make that change", strings.Join(changes, " and "))
	}

	return nil
}

// movedForks returns the ids for commits.forks.
func (s *stage) movedForks(ctx context.Context, base string) ([]string, error) {
	before, _, err := s.ask(ctx, "merge-base", "--all", s.push.Start, base)
	if err != nil {
		return nil, err
	}

	after, _, err := s.ask(ctx, "merge-base", "--all", s.push.New, base)
	if err != nil || before == after {
		return nil, err
	}

	return strings.Fields(before + " " + after), nil
}

// Unmatched fetches the default branch, and returns the paths of repo.Protect at which that has nothing, in any letter case.
func (m *Mirrors) Unmatched(ctx context.Context, repo events.RepositorySpec) ([]string, error) {
	branch, err := m.Read(ctx, repo, events.JobPush{})
	if err != nil {
		return nil, err
	}
	o, stop, err := git{dir: m.clone(events.RowKey(repo.URL)).dir}.openObjects(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()

	w := walk{content: o.content}
	root := rootOf(branch.Base)
	unmatched := slices.DeleteFunc(slices.Clone(repo.Protect), func(protected string) bool {
		has := func(dir *place) bool { return len(w.list(dir)[fold(path.Base(protected))]) > 0 }
		return slices.ContainsFunc(w.resolve(root, path.Dir(protected), nil), has)
	})

	return unmatched, w.err
}
