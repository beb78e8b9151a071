package commands

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// maxTakeOver is how many seats one batch takes over: measured, the rate is as
// good as at the most that a batch carries, and a refusal redoes fewer.
const maxTakeOver = 100

// TakeOver makes t the tenure that may read and settle the seat's mail, in one
// atomic batch over its cursors (docs/design/leases.md). Errors:
// *aggregates.FencedError when a later tenure has them,
// *aggregates.NoCursorError and what MailIdentity.Check answers when the mail
// cannot be trusted: each refuses the seat. All held mail is freed
// (Schedule17); the new holder holds it again if the job still runs.
func (c *Cursors) TakeOver(ctx context.Context, t Tenure) (m Mailboxes, err error) {
	err = tries(t.Lease, func() error {
		o, err := c.open(ctx, t, &sameMail{mail: c.mail})
		if err != nil {
			return err
		}
		r, err := c.shell.log.AppendBatch(ctx, events.StreamCursor, o.writes)
		if err == nil {
			m = o.mailboxes(r.Seq)
		}
		return err
	})
	return m, notTaken(t, err)
}

// TakenOver is the answer for one seat; Err is as of TakeOver.
type TakenOver struct {
	Mailboxes Mailboxes
	Err       error
}

// TakeOverEach is TakeOver for several seats, with one batch for many of them. A
// seat that is refused is refused alone. The answers are in the same order.
func (c *Cursors) TakeOverEach(ctx context.Context, ts []Tenure) []TakenOver {
	out := make([]TakenOver, len(ts))
	for from := 0; from < len(ts); from += maxTakeOver {
		to := min(from+maxTakeOver, len(ts))
		c.takeOverBatch(ctx, ts[from:to], out[from:to])
	}
	return out
}

func (c *Cursors) takeOverBatch(ctx context.Context, ts []Tenure, out []TakenOver) {
	all, same := make([]opening, len(ts)), &sameMail{mail: c.mail}
	c.shell.decideEach(ctx, events.StreamCursor, ts, c.shell.cursorSubjects, func(s *Shell, i int) error {
		reading := *c
		reading.shell = s
		all[i], out[i].Err = reading.open(ctx, ts[i], same)
		return out[i].Err
	})
	var ws []events.Write
	var of []int // the seats that are in the batch
	for i, o := range all {
		if out[i].Err = notTaken(ts[i], out[i].Err); out[i].Err == nil {
			ws, of = append(ws, o.writes...), append(of, i)
		}
	}
	if len(of) == 0 {
		return
	}
	r, err := c.shell.log.AppendBatch(ctx, events.StreamCursor, ws)
	switch {
	case err == nil:
		last := r.Seq - uint64(len(ws))
		for _, i := range of {
			last += uint64(len(all[i].writes))
			out[i].Mailboxes = all[i].mailboxes(last)
		}
	case errors.Is(err, events.ErrUnknown), errors.Is(err, events.ErrUnavailable), ctx.Err() != nil:
		for _, i := range of {
			out[i].Err = notTaken(ts[i], err)
		}
	default:
		// One seat's cursor moved on or cannot be written, or there is no room for
		// batches of that size. Nothing is stored: each on its own.
		atOnce(len(of), func(k int) {
			i := of[k]
			out[i].Mailboxes, out[i].Err = c.TakeOver(ctx, ts[i])
		})
	}
}

// Settled reports, for each tenure, whether its seat's cursors are sound and know of no mail that is unsettled. It writes
// nothing. A cursor that cannot be read gives false, so that a takeover finds the cause.
func (c *Cursors) Settled(ctx context.Context, ts []Tenure) []bool {
	settled := make([]bool, len(ts))
	same := &sameMail{mail: c.mail}
	c.shell.decideEach(ctx, events.StreamCursor, ts, c.shell.cursorSubjects, func(s *Shell, i int) error {
		reading := *c
		reading.shell = s
		for _, box := range events.Mailboxes {
			now, err := reading.read(ctx, ts[i].Lease.ID, box)
			if err != nil {
				return err
			}

			knowsMail := len(now.Open) > 0 || len(now.Unread) > 0 || now.Gone > 0
			if !now.Exists || knowsMail || now.Epoch > ts[i].Epoch {
				return nil
			}
			if err := same.check(ctx, now.Mail, now.Read); err != nil {
				return err
			}
		}
		settled[i] = true

		return nil
	})

	return settled
}

func notTaken(t Tenure, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("take over the mailbox of %s: %w", t.Lease.ID, err)
}

// opening is a seat's takeover that was decided and is not written yet: a write
// for each of its cursors, in the order of events.Mailboxes.
type opening struct {
	tenure Tenure
	writes []events.Write
	opened []events.CursorEvent
}

// open decides the takeover of a seat's cursors on the newest record of each.
func (c *Cursors) open(ctx context.Context, t Tenure, same *sameMail) (opening, error) {
	c.shell.log.Inherit(t.Claimed)

	o := opening{tenure: t}
	for _, box := range events.Mailboxes {
		w, e, err := c.openBox(ctx, t, box, same)
		if err != nil {
			return o, err
		}
		o.writes, o.opened = append(o.writes, w), append(o.opened, e)
	}
	return o, nil
}

func (c *Cursors) openBox(ctx context.Context, t Tenure, box events.Mailbox, same *sameMail) (events.Write, events.CursorEvent, error) {
	handle := t.Lease.ID
	now, err := c.read(ctx, handle, box)
	if replaced := (*events.ReplacedError)(nil); errors.As(err, &replaced) {
		if err = c.prove(ctx, t, Replaced{handle, box, replaced.Seq, true}); err == nil {
			now, err = c.anew(ctx, replaced.Seq)
		}
	}
	if err != nil {
		return events.Write{}, nil, err
	}
	if now.Exists {
		if err := same.check(ctx, now.Mail, now.Read); err != nil {
			return events.Write{}, nil, err
		}
	}
	decided, err := aggregates.DecideCursor(handle, box, now, aggregates.OpenCursor{Epoch: t.Epoch, Owner: t.Owner})
	if err != nil {
		return events.Write{}, nil, err
	}
	e := decided[0].(events.CursorEvent)
	w, err := c.shell.write(c.shell.outside(t), e, &events.Check{Subject: c.shell.subjects.Cursor(handle, box), Last: now.Last})
	return w, e, err
}

// mailboxes returns what the tenure has once the takeover is stored, with its last write at
// that position: a batch takes consecutive sequences.
func (o opening) mailboxes(last uint64) Mailboxes {
	m := Mailboxes{}
	for i, e := range o.opened {
		seq := last - uint64(len(o.opened)-1-i)
		box := events.Mailboxes[i]
		m[box] = &Mailbox{Tenure: o.tenure, Box: box, cursor: aggregates.EvolveCursor(aggregates.Cursor{}, seq, e)}
	}
	return m
}

// sameMail is MailIdentity.Check for the cursors of one batch. Most of them know
// MAIL by the same marker, and what passed up to a position passes up to any below.
type sameMail struct {
	mail MailIdentity

	mu     sync.Mutex
	passed map[events.StreamIdentity]uint64
}

func (s *sameMail) check(ctx context.Context, known events.StreamIdentity, upTo uint64) error {
	s.mu.Lock()
	most, asked := s.passed[known]
	s.mu.Unlock()
	if asked && upTo <= most {
		return nil
	}
	if err := s.mail.Check(ctx, known, upTo); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.passed == nil {
		s.passed = map[events.StreamIdentity]uint64{}
	}
	s.passed[known] = max(s.passed[known], upTo)
	return nil
}
