package jobhost

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
)

// Unsay stores each job of a seat that this node holds at epoch without the words of an erased person; see job.Unsay. The
// erasure removes the earlier versions.
func (h *Host) Unsay(ctx context.Context, handle string, epoch uint64, hers func(name string) bool) error {
	s := h.of(handle)
	if s == nil || s.tenure.Epoch != epoch {
		return changingHands(handle)
	}

	for _, j := range s.jobs() {
		if _, changed := job.Unsay(*j, hers); !changed {
			continue
		}

		_, err := s.update(ctx, j.Key, func(j job.Record) (job.Record, bool, error) {
			j, changed := job.Unsay(j, hers)
			return j, changed, nil
		})
		if err == nil {
			err = h.Records.Settle(ctx, handle) // a late copy of an earlier write would bring the words back
		}
		if err != nil {
			return err
		}
	}

	return nil
}

// unsay is Host.Unsay on a borrowed lease.
func (x *retiring) unsay(ctx context.Context, jobs map[string]job.Record, hers func(name string) bool) error {
	for _, j := range jobs {
		j, changed := job.Unsay(j, hers)
		if !changed {
			continue
		}
		if err := x.store(ctx, j); err != nil {
			return err
		}
	}

	return nil
}
