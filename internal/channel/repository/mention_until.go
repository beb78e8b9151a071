package repository

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxRevisions bounds how far back the end of repository.mention is looked for.
const maxRevisions = 64

// readMentionUntil returns when the seat's role lost repository.mention, if that is recent enough for earlier comments to become
// mail, and otherwise the zero time. Those comments have left no trace, so without it they would all start a launch now.
func (p *poller) readMentionUntil(ctx context.Context) (until time.Time, _ error) {
	if p.Revisions == nil || p.repo.Mention {
		return time.Time{}, nil
	}

	_, newest := p.Revisions.InForce()
	for revision := newest; revision > 0 && newest-revision < maxRevisions; revision-- {
		then, applied, err := p.Revisions.Revision(ctx, revision)
		if errors.Is(err, events.ErrUnavailable) || ctx.Err() != nil {
			return time.Time{}, fmt.Errorf("%w: %w", errFleet, errors.Join(err, ctx.Err()))
		}
		if err != nil { // a revision that this node cannot read must not stop the seat
			break
		}

		role, _ := then.Role(p.seat)
		if repo := repositoryOf(role); repo != nil && repo.Mention {
			return until.Truncate(time.Second), nil // a forge's times are whole seconds
		}
		if time.Since(applied) >= maxAge {
			break
		}
		until = applied
	}

	return time.Time{}, nil
}
