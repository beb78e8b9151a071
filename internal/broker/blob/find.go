package blob

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

// Find returns the group with that id, in whichever scope. It fails with events.ErrNotFound if there is none.
func (s *Store) Find(ctx context.Context, kind Kind, seat, id string) (g Group, err error) {
	if err := events.ValidHandle(seat); err != nil {
		return g, err
	}
	m, err := s.last(ctx, s.root()+string(kind)+"."+seat+"."+anyScope+"."+token(id)+".used")
	if err != nil {
		return g, err
	}
	err = json.Unmarshal(m.Data, &g)
	return g, err
}
