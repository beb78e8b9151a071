package schedule

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

const keptRecords = 100 // of each schedule

// Prune removes all but the newest 100 records of each schedule.
func Prune(ctx context.Context, fleet prune.Stream, subjects events.Subjects) error {
	return prune.Old(ctx, fleet, prune.Rule{Filter: subjects.Schedule("*", "*"), Keep: keptRecords})
}
