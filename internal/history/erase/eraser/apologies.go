package eraser

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// apologize tells other customers of the answers that they are about to lose. Call it before the search's result is recorded:
// holders then settle the mail that shows those answers to be owed, so a successor could not find them. A removed seat gets
// the mail too, since it would have posted the answer on its return.
func (s *scan) apologize(ctx context.Context, id string) error {
	return s.send(ctx, s.Apologies(func(chain string) bool { return s.namedByOther(id, chain) }))
}

func (s *scan) send(ctx context.Context, apologies []events.Mail) error {
	for _, m := range apologies {
		if s.apologized[m.ID] {
			continue
		}

		m.Time = time.Now().UTC()
		if _, err := s.Shell.Send(ctx, m); err != nil {
			return fmt.Errorf("apologize to another customer: %w", err)
		}
		s.apologized[m.ID] = true
	}

	return nil
}

// apologizeAgain covers the replies that people wrote between the search and the stop. Call it after the stop, when holders
// refuse such replies, and before the jobs that have them are ended.
func (s *scan) apologizeAgain(ctx context.Context, state erasure.State) error {
	if state.Kind != events.EraseSender || state.Done() {
		return nil
	}
	if !s.pastStop { // each search costs markers, and a round may repeat its steps for minutes
		if err := s.search(ctx, stored); err != nil {
			return err
		}
		s.pastStop = true
	}

	stopped := func(chain string) bool { return s.HasChain(chain) && !s.namedByOther(state.ID, chain) }

	return s.send(ctx, s.ApologiesOfTakings(stopped))
}
