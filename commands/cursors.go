package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// MailIdentity tells which life of MAIL this is, and whether a cursor still
// belongs to it (docs/design/event-log.md).
type MailIdentity interface {
	// Advance returns the identity for a reader that knew known, the zero value
	// for none, and has now read up to upTo. It fails when MAIL was recreated.
	Advance(ctx context.Context, known events.StreamIdentity, upTo uint64) (events.StreamIdentity, error)
	// Check fails when MAIL was recreated, restored or swapped since known was
	// seen by a reader that has read up to that position.
	Check(ctx context.Context, known events.StreamIdentity, upTo uint64) error
}

// Cursors takes mailboxes over and records what happens to their mail.
type Cursors struct {
	shell *Shell
	mail  MailIdentity

	// Replaced, if not nil, is told of a cursor that a foreign message replaced, after
	// its seat's tenure was proven.
	Replaced func(Replaced)
	// Unanswered, if not nil, is called when the retirement of a seat deletes a question without answering
	// it. asker is the seat that asked, "" if there was no time to look for all questions.
	Unanswered func(seat, asker string, why error)
}

// Cursors returns the shell's side of the mailboxes.
func (s *Shell) Cursors(mail MailIdentity) *Cursors { return &Cursors{shell: s, mail: mail} }

func (c *Cursors) read(ctx context.Context, handle string, box events.Mailbox) (aggregates.Cursor, error) {
	r, ok, err := c.shell.newest(ctx, events.StreamCursor, c.shell.subjects.Cursor(handle, box))
	if err != nil || !ok {
		return aggregates.Cursor{}, err
	}
	return aggregates.EvolveCursor(aggregates.Cursor{}, r.Seq, r.Event.(events.CursorEvent)), nil
}

// maxSupersedes bounds how often an attempt record is superseded because its
// acknowledgement was not first-hand.
const maxSupersedes = 3

// Attempt records that a turn starts on these messages, before the handler
// sees them. Only its success admits the turn: the record was acknowledged
// first-hand, so no successor had taken the mailbox over. A record found any
// other way is superseded by a new one (docs/design/leases.md).
// *aggregates.FencedError: this node may start nothing on the seat. seen are
// messages that were read on the way to those and stay open.
func (c *Cursors) Attempt(ctx context.Context, m *Mailbox, seqs []uint64, seen ...uint64) error {
	if m.isShared() {
		return c.share(ctx, m, &change{attempt: seqs}, seqs)
	}
	mail, err := c.seen(ctx, m.cursor, seqs, seen)
	if err != nil {
		return err
	}
	return c.attempt(ctx, m, aggregates.AttemptMail{Epoch: m.Tenure.Epoch, Owner: m.Tenure.Owner, Mail: mail, Seqs: seqs, Seen: seen})
}

// attempt writes a command that starts turns, until it is acknowledged first-hand.
func (c *Cursors) attempt(ctx context.Context, m *Mailbox, cmd aggregates.CursorCommand) error {
	for range maxSupersedes {
		before, r, err := c.write(ctx, m, cmd)
		if err != nil || r.FirstHand {
			return err
		}
		// The superseding record tells the same attempt again: one turn, one count.
		before.Last = m.cursor.Last
		m.set(before)
	}
	return fmt.Errorf("attempt on %s: %w", m.Tenure.Lease.ID, events.ErrUnknown)
}

// Settlement says how messages ended.
type Settlement struct {
	Ack  []uint64 // settled for good
	Done bool     // a turn completed on the messages of Ack
	Nak  []uint64 // to come again
	Free bool     // the attempts on the messages of Nak do not count
	Why  string   // of Nak, for people
	Seen []uint64 // read on the way to those, and still open

	Interrupted, Cut, Undelivered bool // see aggregates.SettleMail

	// These store the holder's count; see aggregates.SettleMail.
	Counted bool
	Unread  []uint64
	Gone    uint64
}

// Settle records how messages ended, and those that the cursor settled ahead of the log.
// A refusal means that a successor decides about them now.
func (c *Cursors) Settle(ctx context.Context, m *Mailbox, e Settlement) (err error) {
	cmd := aggregates.SettleMail{
		Epoch: m.Tenure.Epoch, Owner: m.Tenure.Owner,
		Ack: e.Ack, Done: e.Done, Nak: e.Nak, Free: e.Free, Seen: e.Seen, Why: e.Why, At: time.Now().UTC(),
		Interrupted: e.Interrupted, Cut: e.Cut, Undelivered: e.Undelivered,
		Counted: e.Counted, Unread: e.Unread, Gone: e.Gone,
	}
	if m.isShared() {
		return c.share(ctx, m, &change{step: cmd}, e.Ack, e.Seen)
	}
	if cmd.Mail, err = c.seen(ctx, m.cursor, e.Ack, e.Seen); err != nil {
		return err
	}
	_, _, err = c.write(ctx, m, cmd)
	return err
}

// Hold keeps messages behind a run of the seat, without an attempt (D1).
func (c *Cursors) Hold(ctx context.Context, m *Mailbox, run string, seqs []uint64) error {
	if m.isShared() {
		return c.share(ctx, m, &change{step: aggregates.HoldMail{Run: run, Seqs: seqs, Unfinished: true}}, seqs)
	}
	mail, err := c.seen(ctx, m.cursor, seqs)
	if err != nil {
		return err
	}
	_, _, err = c.write(ctx, m, aggregates.HoldMail{Epoch: m.Tenure.Epoch, Owner: m.Tenure.Owner, Mail: mail, Run: run, Seqs: seqs, Unfinished: true})
	return err
}

// Free makes unread again what is held behind a run that has ended.
func (c *Cursors) Free(ctx context.Context, m *Mailbox, run string) error {
	if m.isShared() {
		return c.share(ctx, m, &change{step: aggregates.FreeMail{Run: run}})
	}
	_, _, err := c.write(ctx, m, aggregates.FreeMail{Epoch: m.Tenure.Epoch, Owner: m.Tenure.Owner, Run: run})
	return err
}

// seen returns MAIL's identity as a cursor that has read up to seqs must keep
// it: a marker passed without being noted would look like a swapped stream.
func (c *Cursors) seen(ctx context.Context, now aggregates.Cursor, seqs ...[]uint64) (events.StreamIdentity, error) {
	upTo := now.Read
	for _, seq := range slices.Concat(seqs...) {
		upTo = max(upTo, seq)
	}
	if upTo == now.Read {
		return now.Mail, nil
	}
	return c.mail.Advance(ctx, now.Mail, upTo)
}

// Check says whether MAIL is still the stream that the mailbox was read from.
func (c *Cursors) Check(ctx context.Context, m *Mailbox) error {
	now := m.Cursor()
	return c.mail.Check(ctx, now.Mail, now.Read)
}

// write decides and appends on the cursor as this tenure last wrote it. It
// writes alone, so a conflict is a takeover, unless an earlier write of its own
// whose answer was lost has landed since: then it decides on that. It returns
// the cursor that it decided on.
func (c *Cursors) write(ctx context.Context, m *Mailbox, cmd aggregates.CursorCommand) (before aggregates.Cursor, receipt events.Receipt, err error) {
	t := m.Tenure
	err = tries(t.Lease, func() error {
		before = m.cursor
		next, r, err := c.apply(ctx, c.shell.outside(t), t.Lease.ID, m.Box, before, cmd)
		if err == nil {
			m.set(next)
			receipt = r
		}
		if !errors.Is(err, events.ErrConflict) {
			return err
		}
		now, readErr := c.read(ctx, t.Lease.ID, m.Box)
		if replaced := (*events.ReplacedError)(nil); errors.As(readErr, &replaced) {
			now, readErr = before.Over(replaced.Seq), c.prove(ctx, t, Replaced{t.Lease.ID, m.Box, replaced.Seq, false})
		}
		if readErr != nil {
			return readErr
		}
		if now.Epoch != t.Epoch || now.Owner != t.Owner {
			return &aggregates.FencedError{Handle: t.Lease.ID, Epoch: t.Epoch, By: now.Epoch, Owner: now.Owner}
		}
		m.set(now.SettledAhead(before.Ahead...))
		return err
	})
	return before, receipt, err
}

// apply decides cmd on now and appends what it makes happen.
func (c *Cursors) apply(ctx context.Context, meta events.Meta, handle string, box events.Mailbox, now aggregates.Cursor, cmd aggregates.CursorCommand) (aggregates.Cursor, events.Receipt, error) {
	decided, err := aggregates.DecideCursor(handle, box, now, cmd)
	if err != nil || len(decided) == 0 {
		return now, events.Receipt{}, err
	}
	w, err := c.shell.write(meta, decided[0], &events.Check{Subject: c.shell.subjects.Cursor(handle, box), Last: now.Last})
	if err != nil {
		return now, events.Receipt{}, err
	}
	r, err := c.shell.log.Append(ctx, events.StreamCursor, w)
	if err != nil {
		return now, events.Receipt{}, err
	}
	return aggregates.EvolveCursor(now, r.Seq, decided[0].(events.CursorEvent)), r, nil
}
