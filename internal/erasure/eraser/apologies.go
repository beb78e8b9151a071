package eraser

import (
	"context"
	"fmt"
	"time"
)

// apologize tells other customers of the answers that they are about to lose. Call it before the search's result is recorded:
// holders then settle the mail that shows those answers to be owed, so a successor could not find them. A removed seat gets
// the mail too, since it would have posted the answer on its return.
func (s *scan) apologize(ctx context.Context, id string) error {
	for _, m := range s.Apologies(func(chain string) bool { return s.namedByOther(id, chain) }) {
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
