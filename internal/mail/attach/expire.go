package attach

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/blob"
)

// minAge keeps the files of mail that is yet to be sent, and of a turn that is just becoming a job.
const minAge = time.Hour

// Expire removes the files that no turn has read for retention, and returns for how many mails it did. open returns
// the ids of a seat's mail that may yet get a turn; their files stay.
func (s *Store) Expire(ctx context.Context, retention time.Duration, open func(ctx context.Context, seat string) (map[string]bool, error)) (int, error) {
	type answer struct {
		ids map[string]bool
		err error
	}
	seats := map[string]answer{}
	return s.Blobs.Expire(ctx, blob.Attachments, max(retention, minAge), func(ctx context.Context, g blob.Group) (bool, error) {
		a, asked := seats[g.Seat]
		if !asked {
			a.ids, a.err = open(ctx, g.Seat)
			seats[g.Seat] = a
		}
		if a.err != nil || !a.ids[g.ID] {
			return false, a.err
		}
		return true, s.Blobs.Touch(ctx, g) // or each pass would ask again
	})
}
