package repository

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

// readBase returns the base of the pull request, or "" if the role's counts, and what the command is told about its base.
//
// The work may bring in the protected files of its base, so a base counts only if a writer or the bot has chosen it. It is
// returned even if it is the role's, which may change before the push while the pull request stays where it is.
func (t *thread) readBase(ctx context.Context, c *forge.Client) (base, note string, err error) {
	chosen := false
	if t.pull.Base.Ref != "" {
		if chosen, err = c.WriterChoseBase(ctx, t.pull); err != nil {
			return "", "", err
		}
	}

	switch name := t.pull.Base.Ref; {
	case !chosen:
		name, err = c.Base(ctx)
		return "", aboutBase(name), err
	case strings.HasPrefix(name, "tenure/"): // an agent has written it, whose role may protect less
		return "", aboutBase(name), nil
	default:
		return name, aboutBase(name), nil
	}
}

// aboutBase tells the command its base. A name with a backquote gets double quotes.
func aboutBase(name string) string {
	return fmt.Sprintf("Your work is to be merged into %#q, which is %#q in the checkout.", name, "origin/"+name)
}
