package blob

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

// Find returns the groups with that id, in whichever scope.
func (s *Store) Find(ctx context.Context, kind Kind, seat, id string) (groups []Group, _ error) {
	if err := events.ValidHandle(seat); err != nil {
		return nil, err
	}

	var subjects map[string]uint64
	err := insist(ctx, func() (err error) {
		subjects, err = s.stream().Subjects(ctx, s.root()+string(kind)+"."+seat+"."+anyScope+"."+token(id)+".used")
		return err
	})
	if err != nil {
		return nil, err
	}

	for subject := range subjects {
		var g Group
		m, err := s.last(ctx, subject)
		if err == nil {
			err = json.Unmarshal(m.Data, &g)
		}
		if err == nil {
			groups = append(groups, g)
		} else if ignoreNotFound(err) != nil {
			return nil, err
		}
	}

	return groups, nil
}
