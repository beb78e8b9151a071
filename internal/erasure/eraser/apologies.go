package eraser

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/job"
)

// apologize tells other customers of the answers that they are about to lose. Call it before the search's result is recorded:
// holders then settle the mail that shows those answers to be owed, so a successor could not find them.
func (s *scan) apologize(ctx context.Context, id string) error {
	for _, m := range s.Apologies(func(chain string) bool { return s.namedByOther(id, chain) }) {
		if s.apologized[m.ID] || !s.Fleet.IsSeat(m.Handle) {
			continue
		}

		m.Time = time.Now().UTC()
		_, err := s.Shell.Send(ctx, m)
		if job.RetryApology(err) {
			return fmt.Errorf("apologize to another customer: %w", err)
		}
		if err != nil {
			s.Log.Warn("erasure_apology_unsent", "seat", m.Handle, "err", err)
			continue
		}
		s.apologized[m.ID] = true
	}

	return nil
}
