package estate

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	// maxChores bounds the tasks, and the tombstones, of one tick. They must fit one answer on the bus.
	maxChores = 1000
	// maxPermanent is how many of the newest permanent tombstones a tick checks for earlier versions, at one request
	// each. Retention purges whatever that misses.
	maxPermanent = 50
)

// Maintain is the estate's part of a tick of the duty maintenance.
func (s *Service) Maintain(ctx context.Context) error {
	if !s.On() {
		return nil
	}
	res, err := s.route(ctx, records.Request{Method: records.Chores})
	if err != nil {
		return err
	}
	for _, q := range res.Chores {
		_, err := s.route(ctx, q)
		if err != nil && !overtaken(err) {
			return errors.Join(err, s.purgeDeleted(ctx, res))
		}
	}
	return s.purgeDeleted(ctx, res)
}

// overtaken reports whether a chore was refused because its task has changed.
func overtaken(err error) bool { return lostRace(err) || errcode.Is(err, errcode.StaleVersion) }

// ReopenTasks reopens the tasks of a seat whose mailbox is being retired, and with it their wake-ups. A failure does
// not hold up the retirement, because Maintain finds the tasks that are left.
func (s *Service) ReopenTasks(ctx context.Context, handle string) {
	if !s.On() {
		return
	}
	if err := errors.Join(s.reopenAll(ctx, handle, records.Doing), s.reopenAll(ctx, handle, records.Open)); err != nil {
		s.Log.Warn("tasks_not_reopened", "seat", handle, "err", err)
	}
}

func (s *Service) reopenAll(ctx context.Context, owner, state string) error {
	for after := new(""); after != nil; {
		page, err := s.route(ctx, records.Request{Method: records.ListTasks, Owner: &owner, State: state, Limit: new(records.MaxLimit), After: *after})
		if err != nil {
			return err
		}
		for _, t := range page.Tasks {
			if _, err := s.route(ctx, reopening(t.ID, t.Version, owner)); err != nil && !overtaken(err) {
				return err
			}
		}
		after = page.Next
	}
	return nil
}

func reopening(id string, version int, owner string) records.Request {
	return records.Request{
		Method: records.Update, Kind: events.EstateTask, ID: id, Version: version, State: records.Open,
		By: records.BySeat(owner), Op: records.OpID("retired", id, strconv.Itoa(version)),
	}
}

// chores lists the mail that is due, the tasks of retired seats, and the tombstones that have expired.
func (r *replica) chores(ctx context.Context) (res records.Result, err error) {
	if err := r.Confirm(ctx); err != nil { // else a new seat could pass for a retired one
		return res, err
	}
	c, waiting := r.Company(), map[string][]*records.Entry{} // by owner
	r.view(func() {
		for e := range r.catalog.All() {
			if e.Task.Owner == "" || !records.Unclosed(e.Record) {
				continue
			}
			if !r.mailIsDue(c, e) {
				waiting[e.Task.Owner] = append(waiting[e.Task.Owner], e)
			} else if len(res.Chores) < maxChores {
				res.Chores = append(res.Chores, notification(e.ID))
			}
		}
	})
	for owner, tasks := range waiting {
		tasks = r.orphans(c, owner, tasks)
		for _, e := range tasks[:min(len(tasks), maxChores-len(res.Chores))] {
			res.Chores = append(res.Chores, reopening(e.ID, e.Version, owner))
		}
	}
	var permanent []records.Tombstone
	res.Tombstones, permanent = r.expiredTombstones()
	for _, t := range permanent {
		if first, err := r.stream().Next(ctx, r.subject(t.Key), 1); err == nil && first.Seq < t.Position && len(res.Tombstones) < maxChores {
			t.Position-- // only the texts go
			res.Tombstones = append(res.Tombstones, t)
		}
	}
	return res, nil
}

// orphans returns those of an owner's tasks that its retirement has left behind. If the seat is back, these are the
// tasks whose last mail was sent before, and so was deleted or is forgotten.
func (r *replica) orphans(c company.Company, owner string, tasks []*records.Entry) []*records.Entry {
	_, listed := c.Role(owner)
	switch {
	case !listed && r.Retired(owner):
		return tasks
	case !listed || r.RetiredAt == nil:
		return nil
	}
	retired := r.RetiredAt(owner)
	return slices.DeleteFunc(tasks, func(e *records.Entry) bool { return !e.At.Before(retired) || !records.LastMailSent(e.Record) })
}

// expiredTombstones returns the tombstones that are older than retention.tombstones. Those of promoted skills are
// permanent: without one, learning would write the page again.
func (r *replica) expiredTombstones() (purgeable, permanent []records.Tombstone) {
	r.view(func() {
		for e := range r.catalog.Tombstones() {
			switch t := (records.Tombstone{Key: records.KeyOf(e.Record), Position: e.Position}); {
			case time.Since(e.At) < r.Tombstones || len(purgeable) == maxChores:
				return
			case e.CreateOp == promotionOp(e.ID):
				permanent = append(permanent, t)
			default:
				purgeable = append(purgeable, t)
			}
		}
	})
	return purgeable, permanent[max(0, len(permanent)-maxPermanent):]
}

// purgeDeleted purges deleted records through their tombstones, so that a record created there since stays.
func (s *Service) purgeDeleted(ctx context.Context, chores records.Result) error {
	if len(chores.Tombstones) == 0 {
		return nil
	}
	a, err := s.readAnchor(ctx)
	if err != nil || a.Generation != chores.Generation {
		return err
	}
	terms := slices.DeleteFunc(s.readerTerms(ctx, a.Generation), func(t term) bool { return t.name == heldByBackup })
	allowed := lowest(append(terms, term{position: chores.Position}))
	below := map[string]uint64{}
	for _, t := range chores.Tombstones {
		if t.Position <= allowed.position {
			below[s.subject(t.Key)] = t.Position + 1
		}
	}
	return s.purge(ctx, a, below)
}
