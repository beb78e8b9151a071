package steps

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/follow"
	"github.com/seat-tenure/tenure/internal/fleet/prune"
)

// Erase removes all records of a piece of work, also from its conversation's history, and has the broker overwrite them.
func (r Reader) Erase(ctx context.Context, handle, workKey string) error {
	counts, err := r.Stream.Subjects(ctx, r.Subjects.Turns(handle, "", events.TurnToken(workKey), ""))
	if err != nil {
		return err
	}
	for subject := range counts {
		if _, err := prune.Erase(ctx, r.Stream, subject, follow.End); err != nil {
			return err
		}
	}
	return nil
}
