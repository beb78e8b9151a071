package attach

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/broker/blob"
)

// overAllowance returns why a party may not store another file, or "". Uploads that are under way at the same time do
// not see each other, so each can exceed the allowance once.
func (s *Store) overAllowance(ctx context.Context, party allowance.Party, g blob.Group, name string, size int64) (string, error) {
	if party.IsZero() || s.Allowance == nil || s.Blobs.Limit == nil {
		return "", nil
	}
	use, err := s.Blobs.UseBy(ctx, party.Who(), g, name)
	if err != nil || use.Has {
		return "", err
	}
	refused := s.Allowance(allowance.Request{
		Party: party, Resource: allowance.Files, Capacity: s.Blobs.Limit(), Own: use.Own, Pool: use.All, More: size,
	})
	switch {
	case refused == nil:
		return "", nil
	case refused.Pooled:
		return NoRoom, nil
	}
	return OverAllowance, nil
}
