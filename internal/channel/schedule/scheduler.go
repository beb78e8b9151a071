package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	// Interval is the time between two ticks.
	Interval = time.Second

	maxFiring   = 32  // schedules that fire at once
	maxSearched = 256 // waiting mails among which a schedule's unrecorded one is looked for
	fireTimeout = 15 * time.Second
)

// Writer sends mail and keeps the schedules' records; *commands.Shell does.
type Writer interface {
	Self() events.Incarnation
	Send(ctx context.Context, m events.Mail) (uint64, error)
	Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error)
	LastFired(ctx context.Context, handle, name string) (events.ScheduleFired, uint64, error)
	RecordFired(ctx context.Context, e events.ScheduleFired, last uint64) error
}

// Fleet is what the scheduler reads.
type Fleet interface {
	// InForce returns the company and its revision.
	InForce() (company.Company, uint64)
	// Revision returns a revision, and when the broker stored it.
	Revision(ctx context.Context, revision uint64) (company.Company, time.Time, error)
	// AllFired returns the newest record of each schedule. It may lag.
	AllFired(ctx context.Context) ([]events.ScheduleFired, error)
	// BrokerTime returns the broker's newest timestamp.
	BrokerTime(ctx context.Context) (time.Time, error)
	// Paused reports whether the seat is paused.
	Paused(handle string) (bool, error)
	// Unfinished returns the seat's oldest mail after a position that still waits or runs.
	Unfinished(ctx context.Context, handle string, after uint64, limit int) ([]Sent, error)
}

// Sent is mail in a seat's inbox.
type Sent struct {
	ID  string
	Seq uint64 // its position in MAIL
}

// Scheduler is the duty that fires schedules. One goroutine ticks it.
type Scheduler struct {
	Fleet  Fleet
	Writer Writer
	TTL    time.Duration
	Now    func() time.Time
	Log    *slog.Logger
	// LostUntil is that of the restore which the fleet comes from, if any. The mail of an earlier due time is parked.
	LostUntil time.Time

	revision uint64
	entries  map[key]*entry
	next     time.Time // the earliest of the entries; zero if there are none
}

// Tick fires what is due, or will be before the next tick. It asks the broker nothing while nothing is.
func (s *Scheduler) Tick(ctx context.Context) error {
	if c, revision := s.Fleet.InForce(); revision != s.revision {
		if err := s.load(ctx, c, revision); err != nil {
			return err
		}
	}
	wait := s.next.Sub(s.Now())
	if s.next.IsZero() || wait >= Interval {
		return nil
	}
	if !retry.Sleep(ctx, wait) {
		return nil
	}
	if _, revision := s.Fleet.InForce(); revision != s.revision {
		return nil // it may have removed the schedule
	}
	stamp, err := s.Fleet.BrokerTime(ctx)
	if err != nil {
		return err
	}
	defer s.findNext()
	now := trustedNow(s.Now(), stamp, s.TTL)
	var firing errgroup.Group
	firing.SetLimit(maxFiring)
	for _, e := range s.entries {
		if e.next.After(now) || ctx.Err() != nil {
			continue
		}
		firing.Go(func() error {
			// After a conflict, the next tick reads what the other scheduler recorded.
			if err := s.fire(ctx, e, now); err != nil && !errors.Is(err, events.ErrConflict) {
				return fmt.Errorf("schedule %s of %s: %w", e.Name, e.handle, err)
			}
			return nil
		})
	}
	return firing.Wait()
}

// fire handles the newest due time after the last recorded one.
func (s *Scheduler) fire(ctx context.Context, e *entry, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, fireTimeout)
	defer cancel()
	began := s.Now()
	last, seq, err := s.Writer.LastFired(ctx, e.handle, e.Name)
	if err != nil {
		return err
	}
	after := timing.Later(e.since, last.Due)
	due, count := e.times.Between(after, now)
	if count == 0 {
		e.next = e.times.Next(after)
		return nil
	}
	next := e.times.Next(due)
	previous, busy, err := s.unfinished(ctx, e, last, count)
	if err != nil {
		return err
	}
	paused, err := s.Fleet.Paused(e.handle)
	if err != nil {
		return err
	}
	state := situation{late: now.Sub(due), catchup: e.Catchup, period: next.Sub(due), paused: paused, busy: busy}
	fired := events.ScheduleFired{
		Handle: e.handle, Name: e.Name, Due: due, Outcome: state.outcome(), Missed: count - 1, MailSeq: cmp.Or(previous.Seq, last.MailSeq),
	}
	mail := Mail(e.handle, e.Schedule, mailID(e.Name, due))
	mail.Time, mail.Source = now, string(s.Writer.Self())
	mail.Restored = due.Before(s.LostUntil)
	switch {
	case previous.ID == mail.ID: // by a scheduler that crashed before its record
		fired.Outcome = events.FireSent
	case fired.Outcome != events.FireSent:
		if _, ran, _ := s.Writer.Completed(ctx, e.handle, mail.ID); ran { // likewise
			fired.Outcome = events.FireSent
		}
	case s.Now().Sub(began) > s.TTL/2:
		// This node may have been frozen while another scheduler sent a later due time. Only the record is written by
		// compare-and-set, so nothing else would stop the mail.
		return errors.New("deciding took too long, and is repeated")
	default:
		if fired.MailSeq, err = s.Writer.Send(ctx, mail); err != nil {
			return err
		}
	}
	if err := s.Writer.RecordFired(ctx, fired, seq); err != nil {
		return err
	}
	e.next, e.fired = next, true
	s.Log.Info("schedule_fired", "seat", e.handle, "schedule", e.Name, "due", due, "outcome", string(fired.Outcome), "missed", fired.Missed)
	return nil
}

// unfinished returns mail of an earlier or the present due time that is not done. count due times have passed since last.
//
// The record names the newest mail, unless a scheduler stopped between a mail and its record. Then a due time has no
// record, or the schedule was retimed meanwhile, and the inbox is searched.
func (s *Scheduler) unfinished(ctx context.Context, e *entry, last events.ScheduleFired, count int) (_ Sent, found bool, _ error) {
	limit := 1
	if count > 1 || !e.fired {
		limit = maxSearched
	}
	all, err := s.Fleet.Unfinished(ctx, e.handle, max(last.MailSeq, 1)-1, limit)
	if err != nil {
		return Sent{}, false, err
	}
	for _, m := range slices.Backward(all) {
		if isDueMail(e.Name, m.ID) {
			return m, true, nil
		}
	}
	return Sent{}, false, nil
}
