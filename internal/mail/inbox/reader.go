package inbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/coalesce"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// A Reader reads inboxes. It is safe for concurrent use.
type Reader struct {
	Store broker.Store
	// Bulk returns the connection for long reads.
	Bulk   func() broker.Store
	Mail   *broker.Mailboxes
	Ledger interface {
		Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error)
	}
	// Own returns the cursor of a seat's inbox if this node has the seat's lease, so that no other writes it.
	Own func(handle string) (events.CursorSnapshot, bool)
	// Silent reports whether the event log's leader has not answered for a while.
	Silent   func() bool
	Failures *Failures

	// Every caller that waits for a turn polls its seat's cursor, so callers that ask together share one read.
	reads coalesce.Group[foundCursor]
}

// Cursor is what a seat has done with its mail.
type Cursor struct {
	events.CursorSnapshot
	Lost bool // it is not known: the log did not answer, or a foreign message has replaced it
}

// Waiting is one message that waits.
type Waiting struct {
	Message    events.Message
	Mail       events.Mail
	Unreadable error           // why Mail is empty
	Open       events.OpenMail // of the cursor; its zero value: not read yet
}

// Kept is what MAIL has for one seat.
type Kept struct {
	Mails  int
	Oldest time.Time // of the inbox's mail that is not settled; zero for none
}

type foundCursor struct {
	cursor Cursor // shared: nobody changes it
	found  bool
}

func (r *Reader) sharedCursor(ctx context.Context, handle string) (Cursor, bool, error) {
	read, err := r.reads.Do(ctx, handle, func() (read foundCursor, err error) {
		read.cursor, read.found, err = r.Cursor(ctx, handle)
		return read, err
	})
	return read.cursor, read.found, err
}

// Parked reads the record at a position of DEAD.
func (r *Reader) Parked(ctx context.Context, position uint64) (events.Recorded, error) {
	return broker.RecordAt(ctx, r.Store, events.StreamDead, position)
}

// Waiting lists the unsettled mail behind a position, oldest first. found is false if the seat has no mailbox. The cursor
// is read first: what it has as open or unread may be settled by the time its message is looked for, and is left out
// then, or shown as it was.
func (r *Reader) Waiting(ctx context.Context, handle string, after uint64, limit int) (mail []Waiting, cursor Cursor, more, found bool, err error) {
	cursor, found, err = r.sharedCursor(ctx, handle)
	if err != nil || !found {
		return nil, cursor, false, false, err
	}
	look := func(from uint64, o events.OpenMail) (bool, error) {
		msg, err := r.Mail.Next(ctx, handle, events.Inbox, from)
		if errors.Is(err, events.ErrNotFound) || err == nil && o.Seq > 0 && msg.Seq != o.Seq {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		m, unreadable := events.DecodeMail(r.Store.Subjects(), msg)
		mail = append(mail, Waiting{Message: msg, Mail: m, Unreadable: unreadable, Open: o})
		return true, nil
	}
	first := sort.Search(len(cursor.Open), func(i int) bool { return cursor.Open[i].Seq > after })
	for _, o := range cursor.Open[first:] {
		if len(mail) == limit {
			return mail, cursor, true, true, nil
		}
		if _, err := look(o.Seq, o); err != nil {
			return nil, cursor, false, false, err
		}
	}
	for from := max(after, cursor.Read) + 1; len(mail) <= limit; from = mail[len(mail)-1].Message.Seq + 1 {
		there, err := look(from, events.OpenMail{})
		if err != nil {
			return nil, cursor, false, false, err
		}
		if !there {
			return mail, cursor, false, true, nil
		}
	}

	return mail[:limit], cursor, true, true, nil
}

// OldestMail is MailAfter from the beginning.
func (r *Reader) OldestMail(ctx context.Context, handle string, limit int) (mail []outcome.WaitingMail, complete bool) {
	return r.MailAfter(ctx, handle, 0, limit)
}

// MailAfter returns the oldest mail that waits behind a position, and whether that is all.
func (r *Reader) MailAfter(ctx context.Context, handle string, after uint64, limit int) (mail []outcome.WaitingMail, complete bool) {
	page, _, more, _, err := r.Waiting(ctx, handle, after, limit)
	for _, w := range page {
		mail = append(mail, outcome.WaitingMail{Mail: w.Mail, At: w.Message.At})
	}
	return mail, err == nil && !more
}

// Cursors leaves out seats without a mailbox. This node knows the cursors of the seats that it runs. Those of
// others are read from any replica, in one request, and that of a single seat from the leader.
func (r *Reader) Cursors(ctx context.Context, handles []string) (map[string]Cursor, error) {
	found := make(map[string]Cursor, len(handles))
	if len(handles) == 1 {
		c, is, err := r.sharedCursor(ctx, handles[0])
		if is {
			found[handles[0]] = c
		}
		return found, err
	}
	handles = slices.DeleteFunc(slices.Clone(handles), func(handle string) bool {
		c, own := r.Own(handle)
		if own {
			found[handle] = Cursor{CursorSnapshot: c}
		}
		return own
	})
	if len(handles) == 0 {
		return found, nil
	}
	if r.Silent() { // a replica that is cut off would answer all the same
		return found, fmt.Errorf("%w: the log's leader does not answer", events.ErrUnavailable)
	}

	return found, r.cursors(ctx, handles, found)
}

// Failing lists the seats whose newest turn failed or is not known, and perhaps others.
func (r *Reader) Failing(ctx context.Context) ([]string, error) { return r.Failures.list(ctx, r) }

// cursors adds the cursors to found. If they are too long for one answer, it asks for each half.
func (r *Reader) cursors(ctx context.Context, handles []string, found map[string]Cursor) error {
	subjects := make([]string, len(handles))
	for i, handle := range handles {
		subjects[i] = r.Store.Subjects().Cursor(handle, events.Inbox)
	}
	msgs, _, err := r.Store.Stream(events.StreamCursor).Newest(ctx, subjects...)
	if half := len(handles) / 2; half > 0 && errors.Is(err, broker.ErrTooMuch) {
		return errors.Join(r.cursors(ctx, handles[:half], found), r.cursors(ctx, handles[half:], found))
	}
	looks := mostLooks
	for _, msg := range msgs {
		handle := handles[slices.Index(subjects, msg.Subject)]
		c, err := CursorOf(r.Store.Subjects(), msg)
		if err != nil {
			return err
		}
		r.leaveOutDone(ctx, handle, &c, &looks)
		found[handle] = c
	}

	return err
}

// mostLooks bounds how many messages of one list are looked up in the ledger.
const mostLooks = 16

// leaveOutDone removes from open mail what the ledger has: the cursor's own record may say so
// a second later. Beyond the bound a message may be shown as running that long.
func (r *Reader) leaveOutDone(ctx context.Context, handle string, c *Cursor, looks *int) {
	running := 0
	for _, o := range c.Open {
		if o.Running {
			running++
		}
	}
	if running > mostLooks { // some would be left, so the seat is shown as working either way
		return
	}

	var done []uint64
	for _, o := range c.Open {
		if !o.Running || *looks == 0 {
			continue
		}

		*looks--
		if r.isDone(ctx, handle, o.Seq) {
			done = append(done, o.Seq)
		}
	}

	if len(done) == 0 {
		return
	}

	// Their earlier failures go too, or they would look final. That of other mail stays: it may be newer than the
	// completion, since mail stays open until its reply is posted.
	rest := aggregates.Cursor{CursorSnapshot: c.CursorSnapshot}.SettledAhead(done...)
	ownFailure := slices.ContainsFunc(c.Failed.Seqs, func(seq uint64) bool { return slices.Contains(done, seq) })
	if !ownFailure {
		rest.Failed = c.Failed
	}

	c.CursorSnapshot = rest.CursorSnapshot
}

// isDone reports whether a message of the inbox is known to need no more turns.
func (r *Reader) isDone(ctx context.Context, handle string, seq uint64) bool {
	msg, err := r.Mail.Next(ctx, handle, events.Inbox, seq)
	if errors.Is(err, events.ErrNotFound) || err == nil && msg.Seq != seq {
		return true // settled and purged since the cursor was read
	}
	if err != nil {
		return false
	}

	m, _ := events.DecodeMail(r.Store.Subjects(), msg)
	_, done, err := r.Ledger.Completed(ctx, handle, m.ID)

	return err == nil && done
}

// CursorOf reads the newest message of a cursor's subject.
func CursorOf(subjects events.Subjects, msg events.Message) (Cursor, error) {
	if msg.Foreign() {
		return Cursor{Lost: true}, nil
	}
	record, err := events.Decode(subjects, msg)
	if err != nil {
		return Cursor{}, err
	}
	_, _, cursor := record.Event.(events.CursorEvent).Cursor()
	return Cursor{CursorSnapshot: cursor}, nil
}

// Kept leaves out seats without mail. It takes one listing for each kind of subject, and for
// each inbox that has mail its cursor and its oldest message that is not settled.
func (r *Reader) Kept(ctx context.Context, handles []string) (map[string]Kept, error) {
	kept := map[string]Kept{}
	for _, box := range events.Mailboxes {
		counts, err := r.Mail.Waiting(ctx, box)
		if err != nil {
			return nil, err
		}
		for _, handle := range handles {
			if counts[handle] == 0 {
				continue
			}
			k := kept[handle]
			k.Mails += int(counts[handle])
			if box == events.Inbox {
				oldest, err := r.oldest(ctx, handle)
				if err != nil {
					return nil, err
				}
				if oldest.Seq == 0 {
					k.Mails -= int(counts[handle]) // settled, and not purged yet
				}
				k.Oldest = oldest.At
			}
			kept[handle] = k
		}
	}

	return kept, nil
}

// oldest is the inbox's first message that is not settled; the zero value for none.
func (r *Reader) oldest(ctx context.Context, handle string) (events.Message, error) {
	cursor, _, err := r.Cursor(ctx, handle) // none: the mail came before the mailbox
	if err != nil {
		return events.Message{}, err
	}
	first, err := r.Mail.Next(ctx, handle, events.Inbox, cursor.Watermark()+1)
	if errors.Is(err, events.ErrNotFound) {
		return events.Message{}, nil
	}
	return first, err
}

// Cursor returns the cursor of a seat's inbox, from the leader unless this node runs the seat; found
// is false when the seat has no mailbox yet.
func (r *Reader) Cursor(ctx context.Context, handle string) (c Cursor, found bool, err error) {
	if c, own := r.Own(handle); own {
		return Cursor{CursorSnapshot: c}, true, nil
	}
	msg, err := broker.FactsOf(r.Store, events.StreamCursor).Last(ctx, r.Store.Subjects().Cursor(handle, events.Inbox))
	if replaced := (*events.ReplacedError)(nil); errors.As(err, &replaced) {
		return Cursor{Lost: true}, true, nil // the mailbox begins again at its oldest mail
	}
	if errors.Is(err, events.ErrNotFound) {
		return c, false, nil
	}
	if err == nil {
		c, err = CursorOf(r.Store.Subjects(), msg)
	}
	looks := mostLooks
	r.leaveOutDone(ctx, handle, &c, &looks)

	return c, err == nil, err
}
