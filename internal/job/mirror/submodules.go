package mirror

import (
	"context"
	"strings"
)

// checkSubmodules declines work that adds a submodule. Git makes one of any folder with a .git, and leaves its files out.
func (s *stage) checkSubmodules(ctx context.Context) error {
	merged, _, err := s.ask(ctx, "merge-base", "--all", s.push.New, s.base)
	if err != nil {
		return err
	}

	// The forge has these commits. The default branch may have dropped a submodule since the work has merged it.
	known := map[string]bool{}
	for _, commit := range append(strings.Fields(merged), s.push.Start, s.base) {
		if err := s.eachSubmodule(ctx, commit, func(path string) { known[path] = true }); err != nil {
			return err
		}
	}

	var added string
	err = s.eachSubmodule(ctx, s.push.New, func(path string) {
		if added == "" && !known[path] {
			added = path
		}
	})
	if err != nil || added == "" {
		return err
	}

	return decline("the work adds %s as a submodule, whose files would be missing. Commit the files themselves, or have a person add the submodule", inlineCode(added))
}

// eachSubmodule lists a whole tree, because git keeps a diff in memory, and a small bundle can have billions of paths.
func (g git) eachSubmodule(ctx context.Context, commit string, found func(path string)) error {
	return g.scan(ctx, func(line []byte) {
		if kind, path, _ := strings.Cut(string(line), "\t"); strings.HasPrefix(kind, "160000 ") {
			found(path)
		}
	}, "ls-tree", "-r", "-z", commit)
}
