package estate

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	verifyEvery = 24 // passes
	maxLogged   = 10 // paths in the alarm
)

var errNotLevel = errors.New("this node's copy of the estate is not level with the log")

// viewLevel runs read on the node's copy, once that has everything that the leader has now.
func (s *Service) viewLevel(ctx context.Context, read func(*records.Catalog)) (*replica, error) {
	r := s.replica.Load()
	if r == nil {
		return nil, errNotLevel
	}
	info, err := r.catchUp(ctx, point{}), errNotLevel
	if info.Last > 0 && r.sound() == nil {
		r.view(func() {
			if r.cp.Complete && r.cp.Position >= info.Last {
				read(r.catalog)
				err = nil
			}
		})
	}
	return r, err
}

func (s *Service) lastCollection(ctx context.Context) (events.ObjectsCollected, uint64, error) {
	m, err := broker.FactsOf(s.Store, events.StreamFleet).Last(ctx, s.Store.Subjects().ObjectCollections())
	return decode[events.ObjectsCollected](s, m, err)
}

// Collect is a tick of the duty object-collector. Objects are never renamed or named again, so two collectors that
// overlap delete the same garbage.
func (s *Service) Collect(ctx context.Context) error {
	previous, last, err := s.lastCollection(ctx)
	if err != nil {
		return err
	}
	objects, err := s.objects(ctx)
	if err != nil {
		return err
	}
	stored, err := objects.List(retry.Patient(ctx)) // in a new fleet, their stream may still be electing its leader
	if err != nil {
		return err
	}
	named := map[string]*records.Entry{}
	if _, err := s.viewLevel(ctx, func(c *records.Catalog) {
		for e := range c.All() {
			if e.Object != "" {
				named[e.Object] = e
			}
		}
	}); err != nil {
		return err
	}
	pass := events.ObjectsCollected{Pass: previous.Pass + 1}
	if pass.Deleted, err = s.removeGarbage(ctx, objects, stored, named); err != nil {
		return err
	}
	// Listing has counted the chunks, which costs nothing. Reading every byte is for every 24th pass, and until a loss is repaired.
	if pass.Pass%verifyEvery != 0 && previous.Missing == 0 {
		for _, o := range stored {
			if o.Whole {
				delete(named, o.Name)
			}
		}
	}
	if pass.Missing, err = s.verifyFiles(ctx, named); err != nil {
		return err
	}
	position, err := s.Shell.RecordEstate(ctx, pass, last)
	if err != nil || pass.Pass%verifyEvery != 0 {
		return err
	}
	return s.Store.Stream(events.StreamFleet).Purge(ctx, s.Store.Subjects().ObjectCollections(), position)
}

func (s *Service) removeGarbage(ctx context.Context, objects broker.Objects, stored []broker.StoredObject, named map[string]*records.Entry) (removed int, err error) {
	if b, err := s.backups(ctx); err != nil || b.Running {
		return 0, err
	}
	before := s.unnamed
	s.unnamed = map[string]bool{}
	for _, o := range stored {
		switch {
		case named[o.Name] != nil:
		case !before[o.Upload] || o.Age < s.ObjectGrace || err != nil:
			s.unnamed[o.Upload] = true
		default:
			if err = objects.Remove(ctx, o); err == nil {
				removed++
			}
		}
	}
	return removed, err
}

func (s *Service) verifyFiles(ctx context.Context, files map[string]*records.Entry) (missing int, err error) {
	var paths []string
	for e := range maps.Values(files) {
		if _, err := s.download(ctx, e.Object, e.SHA256); errors.Is(err, events.ErrNotFound) {
			paths = append(paths, e.ID)
		} else if err != nil {
			return 0, err
		}
	}
	if slices.Sort(paths); len(paths) > 0 {
		s.Log.Error("objects_missing", "count", len(paths), "paths", paths[:min(len(paths), maxLogged)], "do", "put these files again, or delete them")
	}
	return len(paths), nil
}
