package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/sagas"
)

// answerOpen answers the questions in the mail that a retirement is about to delete: there will be no reply. The
// ids are those of the seat's own answers, so a retirement that is resumed repeats nothing. A question
// that cannot be answered, or not in time, does not stop the retirement.
func (c *Cursors) answerOpen(ctx context.Context, mail Purger, s sagas.Retirement, inbox aggregates.Cursor) error {
	mark, until := s.Marks.Of(events.Inbox), halfOf(ctx)
	for at := openAfter(inbox, 0); at <= mark; {
		if !time.Now().Before(until) {
			c.unanswered(s.Handle, "", fmt.Errorf("there was no time to look for questions from position %d to %d of MAIL", at, mark))
			return nil
		}
		msg, err := mail.Next(ctx, s.Handle, events.Inbox, at)
		if errors.Is(err, events.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		at = openAfter(inbox, msg.Seq)
		if _, open := aggregates.OpenMail(inbox.Open, msg.Seq); msg.Seq > mark || msg.Seq <= inbox.Read && !open {
			continue
		}
		m, err := events.DecodeMail(c.shell.subjects, msg)
		if err != nil {
			continue
		}
		if len(m.Answers().Owed) == 0 {
			continue
		}
		who, _, err := c.shell.Requester(ctx, msg, m)
		if err != nil {
			return err
		}
		if err := c.answerNone(ctx, s.Handle, m.Answers(), who); err != nil {
			return err
		}
	}
	return nil
}

// halfOf returns the middle of the time until ctx's deadline: the second half is for the deletion itself. Without a
// deadline, a node waits to register the mailboxes of other seats.
func halfOf(ctx context.Context) time.Time {
	left := 4 * time.Second
	if end, limited := ctx.Deadline(); limited {
		left = time.Until(end)
	}
	return time.Now().Add(left / 2)
}

// openAfter returns the first position after seq that may have unsettled mail.
func openAfter(c aggregates.Cursor, seq uint64) uint64 {
	for _, o := range c.Open {
		if o.Seq > seq {
			return o.Seq
		}
	}
	return max(c.Read, seq) + 1
}

// answerNone tells the seats that wait for an answer from a removed seat that none will come. If one of them is
// removed too, it tells the seats that wait for an answer from that one.
func (c *Cursors) answerNone(ctx context.Context, seat string, q events.Questions, who events.Requester) error {
	for _, owed := range q.Owed {
		there, err := c.shell.HasSeat(ctx, owed.From)
		switch {
		case err != nil:
		case there:
			m := owed.Answer(seat, q.Asked, nil, events.NoAnswerFrom(seat))
			m.Time, m.Baggage.Requester = time.Now().UTC(), who // not the one in the question, which its sender chose
			_, err = c.shell.Send(ctx, m)
		default:
			err = c.answerNone(ctx, owed.From, events.Questions{Asked: q.Asked, Owed: owed.Owed}, who)
		}
		if errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrBusy) || errors.Is(err, events.ErrUnknown) {
			return err // a later try may answer
		}
		if err != nil {
			c.unanswered(seat, owed.From, err)
		}
	}
	return nil
}

func (c *Cursors) unanswered(seat, asker string, why error) {
	if c.Unanswered != nil {
		c.Unanswered(seat, asker, why)
	}
}

// HasSeat reports whether the newest revision of the company, as the log's leader has it, has the seat.
func (s *Shell) HasSeat(ctx context.Context, handle string) (bool, error) {
	r, found, err := s.Company(ctx)
	if err != nil || !found {
		return false, err
	}
	seats := r.Event.(events.CompanyApplied).Seats
	return slices.ContainsFunc(seats, func(has events.RosterSeat) bool { return has.Handle == handle }), nil
}
