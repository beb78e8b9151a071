package turn

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Mail reads a seat's mail from the stream's leader. Reading settles nothing; only the cursor
// does.
type Mail interface {
	// Next returns the first message of the mailbox at or after from;
	// events.ErrNotFound when there is none yet.
	Next(ctx context.Context, handle string, box events.Mailbox, from uint64) (events.Message, error)
	// Subscribe calls wake for each mail that is stored from now on. Some of these calls may be
	// missing; one without a position says that some may have been. When Subscribe returns,
	// the broker has the subscription.
	Subscribe(ctx context.Context, handle string, box events.Mailbox, wake func(events.Wake)) (stop func(), err error)
	// Purge removes the mailbox's messages up to the watermark, all of them settled.
	Purge(ctx context.Context, handle string, box events.Mailbox, watermark uint64) error
	// Waiting counts what the broker keeps of each seat's mailbox: a hint.
	Waiting(ctx context.Context, box events.Mailbox) (map[string]uint64, error)
}

// Limits of an inbox.
const (
	// purgeEvery bounds how much settled mail is kept while more keeps coming.
	purgeEvery = 32
	// readAgain is the pause before a log that did not answer is asked again.
	readAgain = 250 * time.Millisecond
	// missingFor is how long the log must lack a message that is open before a mailbox without a count gives it up.
	// The broker says that it has none also if its disk fails, and a leader that was cut off lacks what came since.
	missingFor = time.Hour
	// swappedFor is how long another stream than MAIL must be there before that is an alarm, for the same reason.
	swappedFor = 5 * time.Second
)

// mailbox reads one of a seat's mailboxes. One goroutine at a time uses it, except for the atomic fields of news.
type mailbox struct {
	worker      *Worker
	mail        Mail
	m           *commands.Mailbox
	gate        *gate // the seat's
	node        *slog.Logger
	unsubscribe func()    // nil without a subscription
	reader      *reader   // nil unless the loop reads it into lanes
	run         *lane.Run // nil unless it is the mailbox of one run in a lane

	news
	outbox
	tidiness
	counting
	due      map[uint64]time.Time // open messages and when they are tried (again)
	early    map[uint64]time.Time // those of them that are tried before their time, with that time
	missing  map[uint64]time.Time // those of them that the log lacks, and since when
	yielding map[uint64]string    // those that let other conversations go first, with their own
	owners   map[uint64]ownedID   // without lanes: those of them that were read to learn their ids
	full     bool                 // the cursor is full, and that was logged
	leftover bool                 // processes of its last turn were alive when that ended
	heldBy   string               // the job behind which it holds mail; "" for none
	observed string               // without lanes: the job that held the seat when the loop chose its action
	backoff  time.Time

	level    level
	worked   string   // the event whose work may be this tenure's newest record in the ledger
	patience patience // with the ledger
}

func (b *mailbox) seat() string { return b.m.Tenure.Lease.ID }

func (b *mailbox) cursor() events.CursorSnapshot { return b.m.Cursor().CursorSnapshot }

// progress is how far a mailbox has come. With lanes, the reader is ahead of the cursor.
type progress struct {
	read        uint64                // the position up to which mail was read
	open, limit int                   // how much of that is not settled, and how much may be
	working     func(seq uint64) bool // whether a run beside the loop has the mail
}

func (b *mailbox) progress() progress {
	if r := b.reader; r != nil {
		return progress{r.position, r.sorted + len(r.unsorted), aggregates.MaxWideMail, r.working}
	}
	c := b.cursor()
	return progress{c.Read, len(c.Open), aggregates.MaxOpenMail, func(uint64) bool { return false }}
}

// log returns the node's log for lines about this mailbox. It is made anew for each line: kept for each of 10,000
// seats, it takes 10 MB.
func (b *mailbox) log() *slog.Logger {
	log := b.node.With(keySeat, b.seat(), keyEpoch, b.m.Tenure.Epoch)
	if b.m.Box != events.Inbox {
		log = log.With("mailbox", b.m.Box)
	}
	return log
}

// restart schedules what the tenure found open. Turns that never ended, and mail that was
// only seen, are tried at once; the backoff after a Nak begins anew.
func (b *mailbox) restart() {
	b.due, b.missing = map[uint64]time.Time{}, map[uint64]time.Time{}
	b.inheritCount()
	b.endStaleAlarm()

	now := time.Now()
	for _, o := range b.cursor().Open {
		b.due[o.Seq] = now
		if lane.Failed(o) {
			b.due[o.Seq] = aggregates.TriedAgain(o.Attempts, time.Time{}, now)
		}
	}
	// A mailbox that is most likely empty is first read when a heartbeat finds mail in it.
	b.caught = b.m.Box == events.Reflect || b.m.Box == events.Control && !b.worker.Jobs.Any(b.seat())
}

// state describes the mailbox to the scheduler. holder is the job that holds the seat.
func (b *mailbox) state(holder string, now time.Time) boxState {
	c := b.cursor()
	b.refresh(c.Read)
	s := boxState{Control: b.m.Box == events.Control, Background: b.m.Box == events.Reflect, Tidy: b.tidyAt, Backoff: b.backoff}
	unread := !b.none(c.Read) && !b.atBound()
	s.Stale = b.heldBy != "" && b.heldBy != holder
	s.New = unread && b.head != nil
	s.Unknown = !s.New && (unread || b.woken)
	for _, due := range b.waitingMail() {
		s.Due = earlier(s.Due, cmp.Or(due, now))
	}
	if b.jobFailure.Load() != nil {
		s.Post = now
	} else if p := b.nextPost(); p != nil {
		s.Post = p.due
	}
	return s
}

// peek finds out whether there is new mail.
func (b *mailbox) peek(ctx context.Context) disposition {
	_, err := b.unread(ctx)
	return b.afterRead(ctx, err)
}

// fetch returns the next batch, if the disposition is proceed. With onlyNew it passes over open mail.
func (b *mailbox) fetch(ctx context.Context, onlyNew bool) (batch, disposition) {
	var waiting []*lane.Mail
	if !onlyNew {
		if err := b.noteFailed(ctx); err != nil {
			return batch{}, b.afterRead(ctx, err)
		}
		waiting = b.openMail()
	}
	found, err := b.nextBatch(ctx, waiting)
	b.head = nil
	return found, b.afterRead(ctx, err)
}

// afterRead maps the result of a read to a disposition. A wake-up that led to nothing may mean that MAIL is
// another stream, or that a predecessor left settled mail.
func (b *mailbox) afterRead(ctx context.Context, err error) disposition {
	var fenced *aggregates.FencedError
	switch {
	case err == nil:
		b.woken = false
		return proceed
	case errors.As(err, &fenced):
		b.log().Warn(logFenced, keyErr, err)
		return ended
	case !errors.Is(err, errNothing):
		b.log().Warn(logMailUnread, keyErr, err)
		return postponed
	case b.woken:
		if b.woken = false; !b.sameMail(ctx) {
			return ended
		}
		b.settled, b.tidyAt = max(b.settled, 1), cmp.Or(b.tidyAt, time.Now())
	}
	return held
}

// errNothing: no message is due.
var errNothing = errors.New("nothing to do")

// open reads a message that is due. One that is missing is settled if it was erased, or if mayTurnUp gives it up.
func (b *mailbox) open(ctx context.Context, seq uint64) (events.Message, error) {
	msg, found, err := b.reread(ctx, seq)
	if err != nil || found {
		return msg, err
	}
	if err := b.worker.Cursors.Check(ctx, b.m); err != nil {
		return msg, err // not gone: another stream, or not answered
	}
	if erased := b.worker.Erasures; (erased == nil || !erased.HasPosition(seq)) && b.mayTurnUp(seq) {
		return msg, errNothing
	}
	if err := b.worker.Cursors.Settle(ctx, b.m, commands.Settlement{Ack: []uint64{seq}}); err != nil {
		return msg, err
	}
	return msg, errNothing
}

// mayTurnUp notes that the log lacks a message, and reports whether to look for it again. A mailbox that
// counts its mail does so until an operator drops the message.
func (b *mailbox) mayTurnUp(seq uint64) bool {
	if _, known := b.missing[seq]; !known {
		b.missing[seq] = time.Now()
		b.log().Warn(logMailUnread, "mail_seq", seq, keyErr, events.ErrNotFound)
	}
	if b.counts() {
		b.count.Miss(seq, time.Now())
	}
	if lacked := time.Since(b.missing[seq]); lacked < missingFor || b.counts() {
		b.due[seq] = time.Now().Add(min(lacked+readAgain, time.Minute)) // other mail goes on
		return true
	}
	b.log().Error(logMailGone, "mail_seq", seq)
	return false
}

// reread reads a message that was seen before. found is false if the log lacks it.
func (b *mailbox) reread(ctx context.Context, seq uint64) (msg events.Message, found bool, err error) {
	msg, err = b.mail.Next(ctx, b.seat(), b.m.Box, seq)
	if errors.Is(err, events.ErrNotFound) || err == nil && msg.Seq != seq {
		return msg, false, nil
	}
	if err == nil {
		delete(b.missing, seq)
	}
	return msg, err == nil, err
}

// process works on one batch, inside the gate.
func (b *mailbox) process(ctx context.Context, found batch) disposition {
	enter := b.gate.enter
	if b.m.Box == events.Control {
		enter = b.gate.enterPaused
	}
	if !enter() {
		return held // since it was read; it is read again
	}
	defer b.gate.leave()
	v := b.worker.handle(ctx, b, found)
	b.reschedule(found, v)
	if v != acked {
		return v
	}
	b.noteSettled(len(found.msgs))
	if !b.gate.admits() || b.settled >= purgeEvery { // no attempt follows, or it is time to purge
		if b.tidy(ctx) == ended {
			return ended
		}
	}
	return acked
}

// reschedule follows what became of a batch: the cursor says what is open now.
func (b *mailbox) reschedule(found batch, v disposition) {
	now, open := time.Now(), b.cursor().Open
	due := make(map[uint64]time.Time, len(open))
	for _, o := range open {
		var known bool
		if due[o.Seq], known = b.due[o.Seq]; !known {
			due[o.Seq] = now // seen on the way
		}
	}
	if v == nakked || v == aborted {
		for _, msg := range found.msgs {
			if o, is := aggregates.OpenMail(open, msg.Seq); is {
				due[o.Seq] = b.retryAt(o, now)
			}
		}
	}
	b.due = due
	b.forgetYielding(open)

	settled := func(seq uint64, _ time.Time) bool { _, open := due[seq]; return !open }
	maps.DeleteFunc(b.missing, settled)
	maps.DeleteFunc(b.early, settled)
}

// free releases the mail that is held behind a job.
func (b *mailbox) free(ctx context.Context) disposition {
	if err := b.worker.Cursors.Free(ctx, b.m, b.heldBy); err != nil {
		return refused(b.log(), err)
	}
	b.heldBy = ""
	return proceed
}

// sameMail raises the alarm and says false when MAIL is not the stream that this
// cursor belongs to (Schedule10). Where that cannot be told now it
// says true: nothing is settled or purged on the strength of it.
func (b *mailbox) sameMail(ctx context.Context) bool {
	err := b.worker.Cursors.Check(ctx, b.m)
	if errors.Is(err, events.ErrSwapped) && retry.Sleep(ctx, swappedFor) {
		err = b.worker.Cursors.Check(ctx, b.m)
	}
	if err == nil || errors.Is(err, events.ErrUnavailable) || ctx.Err() != nil {
		return true
	}
	b.log().Error(logMailSwapped, keyErr, err,
		"do", "nothing was skipped or purged: put the old MAIL stream back; if it is lost, remove the seat from the company, `tenure mailbox retire HANDLE --now`, and add the seat again")
	b.worker.GiveBack(b.seat())
	return false
}

// atBound says whether the cursor has as much open mail as it may keep, once in
// the log.
func (b *mailbox) atBound() bool {
	p := b.progress()
	full := p.open >= p.limit
	if full && !b.full {
		b.log().Error(logMailboxFull, "open", p.open, "do", "find out why this seat's turns keep failing, or what run it waits for; its newer mail waits")
	}
	b.full = full
	return full
}
