package email

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

// Prune removes all but the newest position of each seat.
func Prune(ctx context.Context, fleet prune.Stream, subjects events.Subjects) error {
	return prune.Old(ctx, fleet, prune.Rule{Filter: subjects.Email("*"), Keep: 1})
}
