package blob

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// Each calls fn with each blob of a group whose blobs are named by their Digest, oldest first. It leaves out those that
// are damaged or gone.
func (s *Store) Each(ctx context.Context, g Group, fn func(data []byte) error) error {
	group, err := s.subject(g)
	if err != nil {
		return err
	}
	for m, err := range follow.Walk(ctx, s.stream().Next, group+".*.head", 1, follow.End) {
		if err != nil {
			return err
		}
		data, err := s.Get(ctx, g, m.Header.Get(headerDigest))
		if errors.Is(err, events.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if err := fn(data); err != nil {
			return err
		}
	}
	return nil
}
