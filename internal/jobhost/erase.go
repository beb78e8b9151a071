package jobhost

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/retry"
)

const owedPoll = 20 * time.Millisecond

// Erase ends the jobs with some keys of a seat that this node holds at epoch, waits until their sandboxes are deleted,
// and removes them.
func (h *Host) Erase(ctx context.Context, handle string, epoch uint64, erased func(key string) bool) error {
	s := h.of(handle)
	if s == nil || s.tenure.Epoch != epoch {
		return changingHands(handle)
	}
	var keys []string
	for _, j := range s.jobs() {
		if !erased(j.Key) {
			continue
		}
		keys = append(keys, j.Key)
		_, err := s.update(ctx, j.Key, func(j job.Record) (job.Record, bool, error) {
			j, changed := job.Erase(j, utcNow())
			return j, changed, nil
		})
		if err != nil {
			return err
		}
	}
	for _, key := range keys {
		for owed := job.Owed(s.get(key)); len(owed) > 0; owed = job.Owed(s.get(key)) {
			if !retry.Sleep(ctx, owedPoll) {
				return fmt.Errorf("%w: %s still has to %s", events.ErrBusy, s.get(key).ID(), owed[0].Kind)
			}
		}
		if h.of(handle) != s { // then the job seemed to owe nothing because it is gone from here
			return changingHands(handle)
		}
		if err := s.drop(ctx, key); err != nil {
			return err
		}
	}
	return nil
}

// EraseUnheld is Erase on a borrowed lease, except that it changes no record: the caller removes them. shell must write as its owner.
func (h *Host) EraseUnheld(ctx context.Context, shell *commands.Shell, t commands.Tenure, erased func(key string) bool) error {
	x, err := (&Retirer{host: h, shell: shell}).open(ctx, t)
	if err != nil {
		return err
	}
	reader, jobs := Reader{h.Store}, map[string]job.Record{}
	_, err = reader.Scan(ctx, t.Lease.ID, func(j job.Record) {
		if erased(j.Key) {
			jobs[j.Key] = j
		}
	})
	for _, j := range jobs {
		j, _ = job.Erase(j, utcNow())
		for _, e := range job.Owed(j) {
			if err == nil {
				err = x.deps.Perform(ctx, t, j, e)
			}
		}
	}
	return err
}
