package blob

import "context"

// Delete deletes blobs of a group. Those that do not exist are skipped.
func (s *Store) Delete(ctx context.Context, g Group, names ...string) error {
	group, err := s.subject(g)
	if err != nil {
		return err
	}
	for _, name := range names {
		if err := s.removeAll(ctx, group+"."+token(name)+".>"); err != nil {
			return err
		}
	}
	return nil
}
