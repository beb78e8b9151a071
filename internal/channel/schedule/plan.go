package schedule

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/cron"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// maxRevisions bounds how far back a new scheduler looks for the revision at which a schedule started.
const maxRevisions = 64

type key struct{ handle, name string }

// entry is a schedule that is in force.
type entry struct {
	company.Schedule
	handle string
	times  cron.Timetable
	since  time.Time // earlier due times do not count
	// next is a lower bound of the next due time. Other schedulers can only make it too early, so it stays valid
	// while the duty is elsewhere.
	next time.Time
	// fired is set once this scheduler has recorded a due time under this revision.
	fired bool
}

// load builds the entries of a revision.
func (s *Scheduler) load(ctx context.Context, c company.Company, revision uint64) error {
	entries := map[key]*entry{}
	for _, role := range c.Roles {
		for _, one := range role.Schedules {
			times, err := Timetable(one.Timing)
			if err != nil {
				return fmt.Errorf("schedule %s of %s: %w", one.Name, role.Handle, err)
			}
			entries[key{role.Handle, one.Name}] = &entry{Schedule: one, handle: role.Handle, times: times}
		}
	}
	records, err := s.Fleet.AllFired(ctx)
	if err != nil {
		return err
	}
	lastDue := make(map[key]time.Time, len(records))
	for _, r := range records {
		lastDue[key{r.Handle, r.Name}] = r.Due
	}
	if err := s.findStarts(ctx, entries, lastDue, revision); err != nil {
		return err
	}
	for k, e := range entries {
		e.next = e.times.Next(timing.Later(e.since, lastDue[k]))
	}
	s.entries, s.revision = entries, revision
	s.findNext()
	return nil
}

// findStarts walks the revisions back to the one that added or retimed each schedule, so that an unrelated revision
// does not swallow a due time. It need not look behind a schedule's last record, or the revision loaded before.
func (s *Scheduler) findStarts(ctx context.Context, entries map[key]*entry, lastDue map[key]time.Time, newest uint64) error {
	open := entries
	for revision := newest; len(open) > 0 && revision > 0 && newest-revision < maxRevisions; revision-- {
		c, at, err := s.Fleet.Revision(ctx, revision)
		if err != nil {
			return fmt.Errorf("read revision %d: %w", revision, err)
		}
		older := map[key]*entry{}
		for k, e := range open {
			switch then, found := c.Schedule(k.handle, k.name); {
			case !found || then.Timing != e.Timing:
			case revision == s.revision:
				e.since = s.entries[k].since
			default:
				if e.since = at; at.After(lastDue[k]) {
					older[k] = e
				}
			}
		}
		open = older
	}
	return nil
}

func (s *Scheduler) findNext() {
	s.next = time.Time{}
	for _, e := range s.entries {
		if s.next.IsZero() || e.next.Before(s.next) {
			s.next = e.next
		}
	}
}
