package attach

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/blob"
)

// Find returns a file of a seat's mail for a person to look at, which does not delay its expiry. It fails with
// events.ErrNotFound if that is gone.
func (s *Store) Find(ctx context.Context, seat, mail, digest string) ([]byte, error) {
	if s == nil {
		return nil, events.ErrNotFound
	}
	group, err := s.Blobs.Find(ctx, blob.Attachments, seat, mail)
	if err != nil {
		return nil, err
	}
	return s.Blobs.Get(ctx, group, digest)
}
