package schedule

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

const (
	keptRecords = 100    // of each schedule
	maxPruned   = 10_000 // records of one schedule in one pass
)

// Stream is FLEET, as pruning needs it.
type Stream interface {
	Subjects(ctx context.Context, filter string) (map[string]uint64, error)
	Next(ctx context.Context, filter string, from uint64) (events.Message, error)
	Purge(ctx context.Context, filter string, below uint64) error
}

// Prune removes all but the newest 100 records of each schedule.
func Prune(ctx context.Context, fleet Stream, subjects events.Subjects) error {
	counts, err := fleet.Subjects(ctx, subjects.Schedule("*", "*"))
	if err != nil {
		return fmt.Errorf("count the records of schedules: %w", err)
	}
	for subject, count := range counts {
		// A foreign message can have a wildcard in its subject, which as a filter would match other schedules.
		if count <= keptRecords || strings.ContainsAny(subject, "*>") {
			continue
		}
		var oldestKept events.Message
		for range min(count-keptRecords, maxPruned) + 1 {
			if oldestKept, err = fleet.Next(ctx, subject, oldestKept.Seq+1); err != nil {
				return fmt.Errorf("read %s: %w", subject, err)
			}
		}
		if err := fleet.Purge(ctx, subject, oldestKept.Seq); err != nil {
			return fmt.Errorf("prune %s: %w", subject, err)
		}
	}
	return nil
}
