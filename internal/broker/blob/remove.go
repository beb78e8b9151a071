package blob

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// Remove deletes a group.
func (s *Store) Remove(ctx context.Context, g Group) error {
	group, err := s.subject(g)
	if err != nil {
		return err
	}
	return s.removeAll(ctx, group+".>")
}

// RemoveID deletes a seat's groups of a kind with that id, whatever their scope.
func (s *Store) RemoveID(ctx context.Context, kind Kind, seat, id string) error {
	if err := events.ValidHandle(seat); err != nil {
		return err
	}
	return s.removeAll(ctx, s.root()+string(kind)+"."+seat+".*."+token(id)+".>")
}

// Erase is Remove that has the broker overwrite the bytes. The message that names the group goes last, so that an
// erasure that is cut short finds the group again.
func (s *Store) Erase(ctx context.Context, g Group) error {
	group, err := s.subject(g)
	if err != nil {
		return err
	}
	if err := s.Empty(ctx, g); err != nil {
		return err
	}

	_, err = broker.EraseAll(ctx, s.stream(), group+".used")

	return err
}

// Empty is Erase that leaves the message that names the group, so that a write which comes late still expires.
func (s *Store) Empty(ctx context.Context, g Group) error {
	group, err := s.subject(g)
	if err == nil {
		_, err = broker.EraseAll(ctx, s.stream(), group+".*.>")
	}

	return err
}

// EraseOrphans erases those of a seat's blobs whose group is gone. A write leaves one if it reaches the broker after its
// group was removed. Nothing says whose it is, and it would never expire.
func (s *Store) EraseOrphans(ctx context.Context, seat string) error {
	if events.ValidHandle(seat) != nil {
		return nil
	}
	counts, err := s.stream().Subjects(ctx, s.root()+"*."+seat+".*.*.>")
	if err != nil {
		return err
	}

	for subject := range counts {
		tokens := strings.Split(strings.TrimPrefix(subject, s.root()), ".")
		used := s.root() + strings.Join(tokens[:4], ".") + ".used"
		if counts[used] > 0 {
			continue
		}
		if err := s.eraseOrphan(ctx, subject, used); ignoreNotFound(err) != nil {
			return err
		}
	}

	return nil
}

// eraseOrphan reads the message before it asks for the group again, so that it spares a group that is being written.
func (s *Store) eraseOrphan(ctx context.Context, subject, used string) error {
	m, err := s.last(ctx, subject)
	if err != nil {
		return err
	}
	if _, err := s.last(ctx, used); !errors.Is(err, events.ErrNotFound) {
		return err
	}
	return s.stream().Erase(ctx, m.Seq)
}

func (s *Store) removeAll(ctx context.Context, filter string) error {
	info, err := s.info(ctx)
	if err != nil {
		return err
	}
	return s.purge(ctx, filter, info.Last+1)
}

func ignoreNotFound(err error) error {
	if errors.Is(err, events.ErrNotFound) {
		return nil
	}
	return err
}

// Touch delays the expiry of a group as a write does. It does nothing if there is no such group.
func (s *Store) Touch(ctx context.Context, g Group) error {
	group, err := s.subject(g)
	if err == nil {
		_, err = s.last(ctx, group+".used")
	}
	if err != nil {
		return ignoreNotFound(err)
	}
	return s.use(ctx, g)
}

// Expire deletes the groups of a kind that nothing was written to for age, by the broker's clock, and returns their
// number. If needed is set, it is asked about each. A group stays if it is needed, or if that is not known.
func (s *Store) Expire(ctx context.Context, kind Kind, age time.Duration, needed func(context.Context, Group) (bool, error)) (removed int, _ error) {
	info, err := s.stream().Info(ctx) // once: the next pass is the retry
	if err != nil {
		return 0, err
	}
	var unknown error
	for m, err := range follow.Walk(ctx, s.stream().Next, s.root()+string(kind)+".*.*.*.used", 1, info.Last) {
		if err != nil || info.Now.Sub(m.At) < age {
			return removed, errors.Join(err, unknown)
		}
		var g Group
		if needed != nil && json.Unmarshal(m.Data, &g) == nil {
			if keep, err := needed(ctx, g); err != nil {
				unknown = err
				continue
			} else if keep {
				continue
			}
		}
		if now, err := s.last(ctx, m.Subject); err != nil || now.Seq != m.Seq { // it was written to meanwhile
			continue
		}
		if err := s.purge(ctx, strings.TrimSuffix(m.Subject, "used")+">", info.Last+1); err != nil {
			return removed, err
		}
		removed++
	}
	return removed, unknown
}
