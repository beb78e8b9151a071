package repository

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

// readBase returns the base of the pull request, or "" if the role's counts, and what the command is told about its base.
//
// The work may bring in the protected files of its base, so another base than the role's counts only if a writer or the bot has
// chosen it. The base is returned even if it is the role's, which may change before the push while the pull request stays where it is.
func (t *thread) readBase(ctx context.Context, c *forge.Client) (base, note string, _ error) {
	ofRole, err := c.Base(ctx)
	if err != nil {
		return "", "", err
	}

	ofPull := t.pull.Base.Ref
	if ofPull == "" || ofPull == ofRole {
		return ofPull, aboutBase(ofRole), nil
	}

	chosen, err := c.WriterChoseBase(ctx, t.pull)
	switch {
	case err != nil || !chosen:
		return "", aboutBase(ofRole), err
	case strings.HasPrefix(ofPull, "tenure/"): // an agent has written it, whose role may protect less
		return "", aboutBase(ofPull), nil
	}

	return ofPull, aboutBase(ofPull), nil
}

// aboutBase tells the command its base. A name with a backquote gets double quotes.
func aboutBase(name string) string {
	return fmt.Sprintf("Your work is to be merged into %#q, which is %#q in the checkout.", name, "origin/"+name)
}
