// Package asktimeout fails the questions between seats that have waited too long for an answer. It is part of the
// maintenance duty.
//
// Only a seat's holder may settle mail, so the holder parks the question, or the duty borrows the lease of a seat
// without one. Otherwise the seat could act on a question whose asker was told that it had failed. Time does not
// count while the seat reports a job, a cap or a usage limit; by its age alone, a question behind a long job
// would fail just as the seat becomes free. The time is counted in memory, because a stored timer would add
// writes to every question for the few that time out.
package asktimeout

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

// maxScan bounds the messages that one tick reads of one inbox.
const maxScan = aggregates.MaxOpenMail

// Seat is the state of a seat that has questions in its inbox.
type Seat struct {
	Handle  string
	Node    string // of its holder; "" for none
	Epoch   uint64
	Blocked bool      // behind a job, a cap or a usage limit, so time does not count
	Stopped time.Time // since when it is paused or has no holder; zero if it runs
}

// Sweeper finds overdue questions. One goroutine at a time calls Tick.
type Sweeper struct {
	Timeout, Interval time.Duration
	Subjects          events.Subjects
	Mail              turn.Mail
	Cursor            func(ctx context.Context, handle string) (_ events.CursorSnapshot, found bool, _ error)
	Seat              func(ctx context.Context, handle string) (Seat, error)
	// Expire parks questions and answers them as failed. Those that it leaves are offered again at the next tick.
	Expire func(ctx context.Context, s Seat, seqs []uint64) error

	inboxes map[string]*timers
}

// Tick examines every inbox that has mail. An error with one does not stop the others.
func (s *Sweeper) Tick(ctx context.Context) error {
	kept, err := s.Mail.Waiting(ctx, events.Inbox)
	if err != nil {
		return fmt.Errorf("look for unanswered questions: %w", err)
	}
	if s.inboxes == nil {
		s.inboxes = map[string]*timers{}
	}
	maps.DeleteFunc(s.inboxes, func(handle string, _ *timers) bool { return kept[handle] == 0 })
	var errs []error
	for _, handle := range slices.Sorted(maps.Keys(kept)) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if events.ValidHandle(handle) != nil { // publishers can use any subject
			continue
		}
		if s.inboxes[handle] == nil {
			s.inboxes[handle] = &timers{waited: map[uint64]time.Duration{}}
		}
		if err := s.sweep(ctx, handle, s.inboxes[handle]); err != nil {
			errs = append(errs, fmt.Errorf("time out questions to %s: %w", handle, err))
		}
	}
	return errors.Join(errs...)
}

func (s *Sweeper) sweep(ctx context.Context, handle string, t *timers) error {
	cursor, found, err := s.Cursor(ctx, handle)
	if err != nil || !found {
		return err
	}
	t.forgetSettled(cursor)
	fresh, scanned, err := s.scan(ctx, handle, cursor, t.scanned)
	if err != nil {
		return err
	}
	if len(fresh)+len(t.waited) == 0 {
		t.scanned = scanned
		return nil
	}
	seat, err := s.Seat(ctx, handle)
	now := time.Now()
	overdue := t.advance(now, err == nil && !seat.Blocked, 2*s.Interval, s.Timeout)
	if err != nil {
		return err
	}
	// New questions are not due before the next tick, which gives a restarted fleet time to claim its seats.
	for seq, sent := range fresh {
		if t.waited[seq] = 0; !seat.Blocked {
			t.waited[seq] = headStart(now, sent, seat.Stopped)
		}
	}
	if t.scanned = scanned; len(overdue) == 0 {
		return nil
	}
	return s.Expire(ctx, seat, overdue[:min(len(overdue), maxScan)])
}

// scan returns when each unsettled question after a position was stored, and how far it has read.
func (s *Sweeper) scan(ctx context.Context, handle string, c events.CursorSnapshot, after uint64) (map[uint64]time.Time, uint64, error) {
	sent := map[uint64]time.Time{}
	for range maxScan {
		msg, err := s.Mail.Next(ctx, handle, events.Inbox, nextUnsettled(c, after))
		if errors.Is(err, events.ErrNotFound) {
			break
		}
		if err != nil {
			return nil, 0, err
		}
		after = msg.Seq
		m, err := events.DecodeMail(s.Subjects, msg)
		if err == nil && m.Type == events.A2ARequest && len(m.Answers().Owed) > 0 && unsettled(c, msg.Seq) {
			sent[msg.Seq] = msg.At
		}
	}
	return sent, after, nil
}

// nextUnsettled returns the first position after seq at which mail may wait.
func nextUnsettled(c events.CursorSnapshot, seq uint64) uint64 {
	if i := sort.Search(len(c.Open), func(i int) bool { return c.Open[i].Seq > seq }); i < len(c.Open) {
		return c.Open[i].Seq
	}
	return max(c.Read, seq) + 1
}
