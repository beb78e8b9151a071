package mirror

import (
	"context"
	"path"
	"slices"
	"strings"
)

// A listing has the mode, type and id of a commit's protected paths, and of the folders above them.
type listing map[string]string

// version returns a text that differs between two commits if a checkout would find something else at the path. A link or a
// submodule can take the place of a folder above it.
func (l listing) version(file string) string {
	for _, dir := range foldersAbove(file) {
		if entry, exists := l[dir]; exists && !strings.HasPrefix(entry, "040000 ") {
			return dir + " " + entry
		}
	}

	return l[file]
}

func foldersAbove(file string) (dirs []string) {
	for strings.Contains(strings.Trim(file, "/"), "/") {
		file = path.Dir(file)
		dirs = append(dirs, file)
	}

	return dirs
}

// commits are those that decide whether a protected path was changed.
type commits struct {
	start, end, base listing
	// forks are where the branch leaves the default branch, before and after the work. They are nil if the work has not moved them.
	forks []listing
}

// keep reports whether the work leaves a protected path alone. After a merge that has brought a newer version, the starting
// version no longer does: the pull request would undo that change.
func (c commits) keep(file string) bool {
	now := c.end.version(file)
	mergedChange := slices.ContainsFunc(c.forks, func(fork listing) bool { return fork.version(file) != c.forks[0].version(file) })

	return now == c.base.version(file) || now == c.start.version(file) && !mergedChange
}

func (s *stage) checkProtected(ctx context.Context, protect []string, base string) error {
	if len(protect) == 0 {
		return nil
	}

	forks, err := s.movedForks(ctx, base)
	if err != nil {
		return err
	}

	var all []listing
	for _, commit := range append([]string{s.push.Start, s.push.New, base}, forks...) {
		l, err := s.list(ctx, commit, protect)
		if err != nil {
			return err
		}
		all = append(all, l)
	}

	c := commits{start: all[0], end: all[1], base: all[2], forks: all[3:]}
	if changed := slices.DeleteFunc(slices.Clone(protect), c.keep); len(changed) > 0 {
		return decline("the work changes the protected path `%s`. A person has to make that change", strings.Join(changed, "` and `"))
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

func (s *stage) list(ctx context.Context, commit string, protect []string) (listing, error) {
	// One command for each depth, because git lists all of a folder that is named together with something in it.
	byDepth := map[int][]string{}
	for _, file := range protect {
		for _, name := range append(foldersAbove(file), file) {
			depth := strings.Count(name, "/")
			byDepth[depth] = append(byDepth[depth], name)
		}
	}

	l := listing{}
	for _, names := range byDepth {
		output, err := s.run(ctx, append([]string{"ls-tree", "-z", commit, "--"}, names...)...)
		if err != nil {
			return nil, err
		}

		for line := range strings.SplitSeq(output, "\x00") {
			entry, name, _ := strings.Cut(line, "\t")
			l[name] = entry
		}
	}

	return l, nil
}
