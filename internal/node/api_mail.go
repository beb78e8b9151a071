package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/coalesce"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// What the API asks about mail is read from the leaders of MAIL, CURSOR and DEAD.

// inboxReader implements graph.Inboxes. Every caller that waits for a turn polls its seat's cursor, so callers that
// ask together share one read.
type inboxReader struct {
	answers
	reads *coalesce.Group[foundCursor]
}

type foundCursor struct {
	cursor model.InboxCursor // shared: nobody changes it
	found  bool
}

func newInboxReader(n *Node) inboxReader {
	return inboxReader{answers{n}, new(coalesce.Group[foundCursor])}
}

func (a inboxReader) inboxCursor(ctx context.Context, handle string) (model.InboxCursor, bool, error) {
	read, err := a.reads.Do(ctx, handle, func() (read foundCursor, err error) {
		read.cursor, read.found, err = a.answers.inboxCursor(ctx, handle)
		return read, err
	})
	return read.cursor, read.found, err
}

// Parked implements graph.Inboxes.
func (a answers) Parked(ctx context.Context, position uint64) (events.Recorded, error) {
	return broker.RecordAt(ctx, a.n.Store, events.StreamDead, position)
}

// Waiting implements graph.Inboxes. The cursor is read first: what it has as open
// or unread may be settled by the time its message is looked for, and is left out
// then, or shown as it was.
func (a inboxReader) Waiting(ctx context.Context, handle string, after uint64, limit int) (mail []graph.Waiting, cursor model.InboxCursor, more, found bool, err error) {
	cursor, found, err = a.inboxCursor(ctx, handle)
	if err != nil || !found {
		return nil, cursor, false, false, err
	}
	look := func(from uint64, o events.OpenMail) (bool, error) {
		msg, err := a.n.mail.Next(ctx, handle, events.Inbox, from)
		if errors.Is(err, events.ErrNotFound) || err == nil && o.Seq > 0 && msg.Seq != o.Seq {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		m, unreadable := events.DecodeMail(a.n.Store.Subjects(), msg)
		mail = append(mail, graph.Waiting{Message: msg, Mail: m, Unreadable: unreadable, Open: o})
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

// oldestMail implements jobinfo.Reader.Inbox.
func (a inboxReader) oldestMail(ctx context.Context, handle string, limit int) (mail []outcome.WaitingMail, complete bool) {
	return a.mailAfter(ctx, handle, 0, limit)
}

// mailAfter returns the oldest mail that waits behind a position, and whether that is all.
func (a inboxReader) mailAfter(ctx context.Context, handle string, after uint64, limit int) (mail []outcome.WaitingMail, complete bool) {
	page, _, more, _, err := a.Waiting(ctx, handle, after, limit)
	for _, w := range page {
		mail = append(mail, outcome.WaitingMail{Mail: w.Mail, At: w.Message.At})
	}
	return mail, err == nil && !more
}

// Cursors implements graph.Inboxes. This node knows the cursors of the seats that it runs. Those of
// others are read from any replica, in one request, and that of a single seat from the leader.
func (a inboxReader) Cursors(ctx context.Context, handles []string) (map[string]model.InboxCursor, error) {
	found := make(map[string]model.InboxCursor, len(handles))
	if len(handles) == 1 {
		c, is, err := a.inboxCursor(ctx, handles[0])
		if is {
			found[handles[0]] = c
		}
		return found, err
	}
	handles = slices.DeleteFunc(slices.Clone(handles), func(handle string) bool {
		c, own := a.ownCursor(handle)
		if own {
			found[handle] = c
		}
		return own
	})
	if len(handles) == 0 {
		return found, nil
	}
	if a.n.logClock.Silence() > silentFor { // a replica that is cut off would answer all the same
		return found, fmt.Errorf("%w: the log's leader does not answer", events.ErrUnavailable)
	}
	return found, a.cursors(ctx, handles, found)
}

// Failing implements graph.Inboxes.
func (a answers) Failing(ctx context.Context) ([]string, error) { return a.n.failing.list(ctx, a) }

// cursors adds the cursors to found. If they are too long for one answer, it asks for each half.
func (a answers) cursors(ctx context.Context, handles []string, found map[string]model.InboxCursor) error {
	subjects := make([]string, len(handles))
	for i, handle := range handles {
		subjects[i] = a.n.Store.Subjects().Cursor(handle, events.Inbox)
	}
	msgs, _, err := a.n.Store.Stream(events.StreamCursor).Newest(ctx, subjects...)
	if half := len(handles) / 2; half > 0 && errors.Is(err, broker.ErrTooMuch) {
		return errors.Join(a.cursors(ctx, handles[:half], found), a.cursors(ctx, handles[half:], found))
	}
	looks := mostLooks
	for _, msg := range msgs {
		handle := handles[slices.Index(subjects, msg.Subject)]
		c, err := a.cursorOf(msg)
		if err != nil {
			return err
		}
		a.leaveOutDone(ctx, handle, &c, &looks)
		found[handle] = c
	}
	return err
}

// mostLooks bounds how many messages of one list are looked up in the ledger.
const mostLooks = 16

// leaveOutDone removes from open mail what the ledger has: the cursor's own record may say so
// a second later. Beyond the bound a message may be shown as running that long.
func (a answers) leaveOutDone(ctx context.Context, handle string, c *model.InboxCursor, looks *int) {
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
		if a.isDone(ctx, handle, o.Seq) {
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
func (a answers) isDone(ctx context.Context, handle string, seq uint64) bool {
	msg, err := a.n.mail.Next(ctx, handle, events.Inbox, seq)
	if errors.Is(err, events.ErrNotFound) || err == nil && msg.Seq != seq {
		return true // settled and purged since the cursor was read
	}
	if err != nil {
		return false
	}

	m, _ := events.DecodeMail(a.n.Store.Subjects(), msg)
	_, done, err := a.n.shell.Completed(ctx, handle, m.ID)

	return err == nil && done
}

func (a answers) cursorOf(msg events.Message) (model.InboxCursor, error) {
	return model.CursorOf(a.n.Store.Subjects(), msg)
}

// Kept implements graph.Mailboxes: one listing for each kind of subject, and for
// each inbox that has mail its cursor and its oldest message that is not settled.
func (a answers) Kept(ctx context.Context, handles []string) (map[string]graph.WaitingMail, error) {
	kept := map[string]graph.WaitingMail{}
	for _, box := range events.Mailboxes {
		counts, err := a.n.mail.Waiting(ctx, box)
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
				oldest, err := a.oldest(ctx, handle)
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
func (a answers) oldest(ctx context.Context, handle string) (events.Message, error) {
	cursor, _, err := a.inboxCursor(ctx, handle) // none: the mail came before the mailbox
	if err != nil {
		return events.Message{}, err
	}
	first, err := a.n.mail.Next(ctx, handle, events.Inbox, cursor.Watermark()+1)
	if errors.Is(err, events.ErrNotFound) {
		return events.Message{}, nil
	}
	return first, err
}

// ownCursor returns the cursor of a seat's inbox if this node has the seat's lease, so that no other
// writes it.
func (a answers) ownCursor(handle string) (c model.InboxCursor, own bool) {
	if !a.n.host.Has(handle) {
		return c, false
	}
	c.CursorSnapshot, own = a.n.inboxes.Cursor(handle)
	return c, own
}

// inboxCursor returns the cursor of a seat's inbox, from the leader unless this node runs the seat; found
// is false when the seat has no mailbox yet.
func (a answers) inboxCursor(ctx context.Context, handle string) (c model.InboxCursor, found bool, err error) {
	if c, own := a.ownCursor(handle); own {
		return c, true, nil
	}
	msg, err := broker.FactsOf(a.n.Store, events.StreamCursor).Last(ctx, a.n.Store.Subjects().Cursor(handle, events.Inbox))
	if replaced := (*events.ReplacedError)(nil); errors.As(err, &replaced) {
		return model.InboxCursor{Lost: true}, true, nil // the mailbox begins again at its oldest mail
	}
	if errors.Is(err, events.ErrNotFound) {
		return c, false, nil
	}
	if err == nil {
		c, err = a.cursorOf(msg)
	}
	looks := mostLooks
	a.leaveOutDone(ctx, handle, &c, &looks)
	return c, err == nil, err
}
