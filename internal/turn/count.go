package turn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/mailcount"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

const (
	// listFor bounds how long one count reads ahead, since the seat's turns wait meanwhile.
	listFor = 100 * time.Millisecond
	// maxInAlarm and maxInLog bound the positions that are named when mail is gone.
	maxInAlarm = 5
	maxInLog   = 100
)

// errSkipped says that a read has passed over mail which the holder knows of.
var errSkipped = errors.New("the event log lacks mail that waits for the seat")

// counting is how an inbox notices that the log has lost mail (docs/design/turns.md). It stays empty in
// other mailboxes.
type counting struct {
	wakesMu sync.Mutex
	wakes   [][2]uint64 // each has a position and the one before it; guarded by wakesMu

	// The loop owns the rest.
	count mailcount.Count
	gone  []uint64 // as last logged
}

func storedCount(c events.CursorSnapshot) mailcount.Stored {
	return mailcount.Stored{Unread: c.Unread, Gone: c.Gone}
}

// counts reports whether the mailbox counts its mail. Only the inbox's wake-ups have positions.
func (b *mailbox) counts() bool { return b.m.Box == events.Inbox }

// inheritCount takes over what the cursor keeps of an earlier holder's count.
func (b *mailbox) inheritCount() { b.count = mailcount.Inherit(storedCount(b.cursor()), time.Now()) }

// endStaleAlarm ends an alarm whose end an earlier holder has not lived to store.
func (b *mailbox) endStaleAlarm() {
	if b.counts() && b.cursor().Gone == 0 {
		b.endAlarm()
	}
}

func (b *mailbox) endAlarm() {
	b.gone = nil
	b.worker.Hooks.Health.Report(health.Use{Kind: health.Mail, Seat: b.seat()})
}

// countWake keeps a wake-up for the loop. Any goroutine may call it.
func (b *mailbox) countWake(w events.Wake) {
	b.wakesMu.Lock()
	defer b.wakesMu.Unlock()

	if len(b.wakes) < mailcount.MaxKnown && b.counts() {
		b.wakes = append(b.wakes, [2]uint64{w.Seq, w.Before})
	}
}

// updateCount takes in the wake-ups and the cursor. It must not be called between a read and the check of its answer,
// because the read cannot have found mail that came after it.
func (b *mailbox) updateCount() {
	b.wakesMu.Lock()
	wakes := b.wakes
	b.wakes = nil
	b.wakesMu.Unlock()

	for _, w := range wakes {
		b.count.Heard(w[0], w[1])
	}
	b.count.Pass(min(b.cursor().Read, b.progress().read)) // a drop moves the cursor past the reader of lanes
}

// readCounted returns the first message behind seq, which read finds. It fails with errSkipped instead of passing over
// mail that is awaited.
func (b *mailbox) readCounted(seq uint64, read func() (events.Message, error)) (events.Message, error) {
	b.updateCount()
	msg, err := read()
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return events.Message{}, err
	}

	skipped := slices.DeleteFunc(slices.Clone(b.count.Between(seq, msg.Seq)), b.notAwaited)
	if len(skipped) > 0 {
		b.miss(skipped)
		return events.Message{}, fmt.Errorf("%w, at position %d", errSkipped, skipped[0])
	}
	if err == nil && b.counts() {
		b.count.Found(msg.Seq)
	}

	return msg, err
}

// notAwaited reports whether the mail at seq may be missing, because it is settled or was erased.
func (b *mailbox) notAwaited(seq uint64) bool {
	_, unsettled := b.m.Unsettled(seq)
	erasures := b.worker.Erasures

	return !unsettled || (erasures != nil && erasures.HasPosition(seq))
}

// miss has the next counts search for unread mail.
func (b *mailbox) miss(seqs []uint64) {
	for i, seq := range seqs {
		if b.count.Miss(seq, time.Now()) && i == 0 {
			b.log().Warn(logMailUnread, "mail_seq", seq, keyErr, events.ErrNotFound)
		}
	}
}

// countDue returns when the mail is to be counted, or zero.
func (b *mailbox) countDue(now time.Time) time.Time {
	if !b.counts() {
		return time.Time{}
	}
	b.updateCount()
	c := b.cursor()

	return b.count.Plan(c.Read, storedCount(c), b.unlisted(), now)
}

// unlisted reports whether there may be unread mail that no wake-up has told of.
func (b *mailbox) unlisted() bool {
	return !b.none(b.progress().read) && (!b.listed || b.count.Through() < b.heard.Load())
}

// recount brings the count up to date, stores it if the holder is behind, and raises or ends the alarm.
func (b *mailbox) recount(ctx context.Context) disposition {
	b.updateCount()
	err := b.search(ctx)
	if err == nil {
		err = b.list(ctx)
	}

	c := b.cursor()
	alarmed := c.Gone > 0 || b.gone != nil
	if alarmed && len(b.count.Missing()) == 0 {
		b.endAlarm()
	}

	now := time.Now()
	next, write := b.count.Decide(c.Read, storedCount(c), now)
	if err == nil && write {
		err = b.storeCount(ctx, next)
	}
	if err != nil {
		return b.afterRead(ctx, err)
	}
	if gone := b.count.Gone(now); len(gone) > 0 {
		b.alarmGone(gone)
	}

	return proceed
}

// search reads the missing mail again.
func (b *mailbox) search(ctx context.Context) error {
	missing := b.count.Missing()
	if len(missing) == 0 {
		return nil
	}
	if err := b.worker.Cursors.Check(ctx, b.m); err != nil {
		return err
	}

	var next uint64 // the log has none of the mailbox's mail between the last read and here
	for _, seq := range missing {
		if seq > next && !b.notAwaited(seq) {
			msg, err := b.mail.Next(ctx, b.seat(), b.m.Box, seq)
			switch {
			case errors.Is(err, events.ErrNotFound):
				next = follow.End
			case err != nil:
				return err
			default:
				next = msg.Seq
			}
		}
		if seq == next || b.notAwaited(seq) {
			b.found(seq)
		}
	}

	return nil
}

// found has the loop go on after the mail at seq was missing.
func (b *mailbox) found(seq uint64) {
	b.count.Clear(seq)
	b.look()
	if _, open := b.missing[seq]; open {
		b.due[seq] = time.Now()
	}
}

// list reads ahead for mail that no wake-up has told of, such as that from before the tenure.
func (b *mailbox) list(ctx context.Context) error {
	for began := time.Now(); b.unlisted() && !b.count.Full() && time.Since(began) < listFor; {
		heard := b.heard.Load()
		msg, err := b.mail.Next(ctx, b.seat(), b.m.Box, b.count.Through()+1)
		if errors.Is(err, events.ErrNotFound) {
			b.count.Listed(heard)
			b.listed = true
			return nil
		}
		if err != nil {
			return err
		}
		b.count.Found(msg.Seq)
	}

	return nil
}

// storeCount writes the count into the cursor. It refuses positions of another stream than the cursor's.
func (b *mailbox) storeCount(ctx context.Context, s mailcount.Stored) error {
	if err := b.worker.Cursors.Check(ctx, b.m); err != nil {
		return err
	}

	return b.worker.Cursors.Settle(ctx, b.m, commands.Settlement{Counted: true, Unread: s.Unread, Gone: s.Gone})
}

// leaveCount stores what the successor could not find out if the mail were lost before it reads.
func (b *mailbox) leaveCount(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, lastFor)
	defer cancel()

	b.updateCount()
	c := b.cursor()
	next, _ := b.count.Decide(c.Read, storedCount(c), time.Now())
	if !slices.Equal(next.Unread, c.Unread) {
		_ = b.storeCount(ctx, mailcount.Stored{Unread: next.Unread, Gone: c.Gone}) // else the successor lists the mail itself
	}
}

// alarmGone reports mail that is gone. The report is repeated, so that marking the alarm as seen does not end it.
func (b *mailbox) alarmGone(gone []uint64) {
	status := positions(gone, maxInAlarm)
	if more := len(gone) - maxInAlarm; more > 0 {
		status += fmt.Sprintf(" and %d more", more)
	}
	b.worker.Hooks.Health.Report(health.Use{Kind: health.Mail, Seat: b.seat(), Status: status, Certain: true})

	if !slices.Equal(gone, b.gone) {
		giveUp := fmt.Sprintf("tenure inbox drop %s --waiting %s --reason lost", b.seat(), positions(gone, maxInLog))
		b.log().Error(logMailGone, "mail_seq", gone[0], "mails", len(gone),
			"do", "if there are other servers, one may have the mail, so move the lead with `tenure server lead`; if none has it, give the mail up with `"+giveUp+"`")
	}
	b.gone = gone
}

// positions lists the first of seqs as a command line has them.
func positions(seqs []uint64, most int) string {
	return strings.Trim(fmt.Sprint(seqs[:min(len(seqs), most)]), "[]")
}

// isLost reports whether the count has found the mail at seq missing, and the seat still waits for it.
func (b *mailbox) isLost(seq uint64) bool { return b.count.Misses(seq) && !b.notAwaited(seq) }
