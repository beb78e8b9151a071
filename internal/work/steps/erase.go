package steps

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// Erase removes all records of a piece of work, also from its conversation's history, and has the broker overwrite them.
func (r Reader) Erase(ctx context.Context, handle, workKey string) error {
	counts, err := r.Stream.Subjects(ctx, r.Subjects.Turns(handle, "", events.TurnToken(workKey), ""))
	if err != nil {
		return err
	}
	for subject := range counts {
		m, err := r.Stream.Next(ctx, subject, 1)
		for ; err == nil; m, err = r.Stream.Next(ctx, subject, m.Seq+1) {
			if err := ignoreNotFound(r.Stream.Erase(ctx, m.Seq)); err != nil {
				return err
			}
		}
		if err := ignoreNotFound(err); err != nil {
			return err
		}
	}
	return nil
}
