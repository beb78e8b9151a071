package repository

import (
	"context"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

// readBase returns the base of the pull request if that is not the role's, and what the command is told about its base.
func (t *thread) readBase(context.Context, *forge.Client) (base, note string, _ error) {
	return "", "", nil
}
