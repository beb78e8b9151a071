package gitmirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// basesOf lists the branches that can be the base of a push. The first that exists counts, and "" is the default branch.
//
// Work that has started is checked against the next one if its base is deleted, as after that was merged. So it is still pushed.
func basesOf(repo events.RepositorySpec, p events.JobPush) []string {
	bases := []string{cmp.Or(p.Base, repo.Base), repo.Base}
	if p.Start != "" {
		bases = append(bases, "")
	}

	return slices.Compact(bases)
}

// baseRefs returns the forge's ref of a base, and the clone's. Each base has its own, because roles share the clone. That is
// named by a digest, since the ref of a deleted release would be in the way of release/1.2.
func baseRefs(name string) (theirs, ours string) {
	if name == "" {
		return "HEAD", "refs/base"
	}

	return "refs/heads/" + name, "refs/bases/" + events.RowKey(name)
}

// fetchBase fetches the first of the bases that exists, with the branches of the seat that has ref, and returns its head. The
// caller holds the lock.
func (c *clone) fetchBase(ctx context.Context, g git, bases []string, ref string) (string, error) {
	for _, name := range bases {
		theirs, ours := baseRefs(name)
		err := c.fetch(ctx, g, "+"+theirs+":"+ours, ref)
		if err == nil {
			return g.resolve(ctx, ours)
		}
		if !strings.Contains(err.Error(), "couldn't find remote ref") {
			return "", err
		}
	}

	if name := bases[len(bases)-1]; name != "" {
		return "", fmt.Errorf("the repository has no branch %q; create it, or correct repository.base", name)
	}

	return "", errors.New("the repository has no default branch; push a first commit")
}
