package email

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// PositionLog is FLEET, as pruning needs it.
type PositionLog interface {
	Subjects(ctx context.Context, filter string) (map[string]uint64, error)
	Last(ctx context.Context, filter string) (events.Message, error)
	Purge(ctx context.Context, filter string, below uint64) error
}

// Prune removes all but the newest position of each seat.
func Prune(ctx context.Context, fleet PositionLog, subjects events.Subjects) error {
	counts, err := fleet.Subjects(ctx, subjects.Email("*"))
	if err != nil {
		return fmt.Errorf("count the positions in e-mail accounts: %w", err)
	}
	for subject, count := range counts {
		// A foreign message can have a wildcard in its subject, which as a filter would match other seats.
		if count == 1 || strings.ContainsAny(subject, "*>") {
			continue
		}
		newest, err := fleet.Last(ctx, subject)
		if err == nil {
			err = fleet.Purge(ctx, subject, newest.Seq)
		}
		if err != nil {
			return fmt.Errorf("prune %s: %w", subject, err)
		}
	}
	return nil
}
