package duty

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Learning tells each node once a day to look through what its seats remember. It only says when:
// what to merge and to drop is decided where a seat is held, since only its holder may write.
type Learning struct {
	// Holders lists the processes that hold seats.
	Holders func() ([]events.Incarnation, error)
	// Tell tells one of them that it is time. Telling it twice does no harm.
	Tell func(ctx context.Context, node events.Incarnation) error

	due map[events.Incarnation]time.Time
}

const (
	// learnsEvery is a day, less what ticks may be late.
	learnsEvery = 23*time.Hour + 30*time.Minute
	// settlesFor is how long a node that is new to the duty is left alone: its seats come up.
	settlesFor = 30 * time.Minute
)

// Tick tells the nodes for which a day is over. One that does not answer is told at the next tick.
func (l *Learning) Tick(ctx context.Context) error {
	holders, err := l.Holders()
	if err != nil {
		return fmt.Errorf("list the nodes that hold seats: %w", err)
	}
	due, failed := map[events.Incarnation]time.Time{}, []error(nil)
	for _, node := range holders {
		at, known := l.due[node]
		if !known {
			at = time.Now().Add(settlesFor)
		}
		if !time.Now().Before(at) {
			if err := l.Tell(ctx, node); err != nil {
				failed = append(failed, err)
			} else {
				at = time.Now().Add(learnsEvery)
			}
		}
		due[node] = at
	}
	l.due = due
	return errors.Join(failed...)
}
