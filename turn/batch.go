package turn

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// Bounds of a batch: waiting mail of one conversation becomes one turn, see
// ADR 0016.
const (
	// maxBatch is how many messages one turn takes at most.
	maxBatch = 32
	// maxBatchBytes bounds their data together: a turn is one line to a program.
	maxBatchBytes = 512 << 10
	// maxLook is how many messages are looked at for those that belong together.
	maxLook = 128
	// singlyAfter is after how many attempts a message runs alone: two of a batch
	// that failed, so that one bad message does not take the others along.
	singlyAfter = 2
	// yieldFor bounds how long a message that failed waits behind newer mail once
	// its backoff is over: under a steady flow it must come, too.
	yieldFor = time.Minute
)

// batch is what one turn is about: messages of one conversation, or one alone.
type batch struct {
	msgs []events.Message // ascending, at least one
	seen []uint64         // read on the way to the last of them, and not part of it
}

func (b batch) seqs() []uint64 {
	seqs := make([]uint64, len(b.msgs))
	for i, msg := range b.msgs {
		seqs[i] = msg.Seq
	}
	return seqs
}

// nextBatch returns what to work on: open mail that is due, or unread mail, with what else waits in its
// conversation.
func (b *mailbox) nextBatch(ctx context.Context, due []events.OpenMail) (batch, error) {
	// Mail that failed comes behind newer mail (D1).
	if len(due) == 0 || failedBefore(due[0]) && time.Since(b.due[due[0].Seq]) < yieldFor {
		msg, err := b.unread(ctx)
		if err == nil {
			return b.gather(ctx, msg, due)
		}
		if !errors.Is(err, errNothing) || len(due) == 0 {
			return batch{}, err
		}
	}
	msg, err := b.open(ctx, due[0].Seq)
	if err != nil {
		return batch{}, err
	}
	return b.gather(ctx, msg, due[1:])
}

// unfinished reports whether the last attempt on the message was cut off rather than failed.
func unfinished(o events.OpenMail) bool { return o.Running || o.Interrupted }

func failedBefore(o events.OpenMail) bool { return o.Attempts > 0 && !unfinished(o) }

// dueNow lists the open mail that is due, the longest due first.
func (b *mailbox) dueNow() (due []events.OpenMail) {
	now := time.Now()
	for _, o := range b.cursor().Open {
		if o.Run == "" && b.blocked[o.Seq] == nil && !b.due[o.Seq].After(now) {
			due = append(due, o)
		}
	}
	slices.SortStableFunc(due, func(x, y events.OpenMail) int {
		return cmp.Or(b.due[x.Seq].Compare(b.due[y.Seq]), cmp.Compare(x.Seq, y.Seq))
	})
	return due
}

// unread returns the first message that was not seen yet.
func (b *mailbox) unread(ctx context.Context) (events.Message, error) {
	if b.none(b.cursor().Read) || b.atBound() {
		return events.Message{}, errNothing
	}
	if b.head != nil {
		return *b.head, nil
	}
	msg, err := b.after(ctx, b.cursor().Read)
	if err == nil {
		b.head = &msg
	}
	if errors.Is(err, events.ErrNotFound) {
		b.caught, b.follows = true, true
		if b.level.at.IsZero() {
			b.level = level{time.Now(), b.cursor().Read}
		}
		return events.Message{}, errNothing
	}
	return msg, err
}

// after returns the first message behind seq.
func (b *mailbox) after(ctx context.Context, seq uint64) (events.Message, error) {
	if msg, told := b.news.after(seq); told {
		return msg, nil
	}
	return b.mail.Next(ctx, b.seat(), b.m.Box, seq+1)
}

// gather adds to a message what waits with it in its conversation: open mail that
// is due, then unread mail. Mail without a conversation, unreadable mail and mail
// that failed often enough runs alone.
func (b *mailbox) gather(ctx context.Context, first events.Message, due []events.OpenMail) (batch, error) {
	found := batch{msgs: []events.Message{first}}
	mail, err := b.worker.decode(first)
	if err != nil || !b.worker.takes(mail.Type) || mail.Conversation == "" || b.attempts(first.Seq) >= singlyAfter || b.singly(mail) {
		return found, nil
	}
	before, _ := aggregates.OpenMail(b.cursor().Open, first.Seq)
	g := gathering{batch: found, mail: mail, ids: map[string]bool{mail.ID: true}, bytes: len(mail.Data), worker: b.worker}
	looked := 0
	for _, o := range due {
		// An attempt that never finished is run again as it was: under the same work
		// key, so that what it sent is not sent under another id (W1).
		if o.Attempts >= singlyAfter || unfinished(o) != unfinished(before) || unfinished(o) && o.RanAt != before.RanAt {
			continue
		}
		if looked++; looked > maxLook || g.full() {
			break
		}
		msg, there, err := b.reread(ctx, o.Seq)
		if err != nil {
			return found, err
		}
		if there { // else it is looked after when its own turn comes
			g.take(msg)
		}
	}
	if unfinished(before) {
		return g.ordered(), nil
	}
	if err := b.ahead(ctx, &g, max(first.Seq, b.cursor().Read), maxLook-looked); err != nil {
		return found, err
	}
	return g.ordered(), nil
}

// singly reports whether jobs need the mail to be handled alone. Behind a job every message is examined before it is
// held, because it may answer another job's question.
func (b *mailbox) singly(mail events.Mail) bool {
	w := b.worker
	return w.Jobs != nil && (b.m.Box == events.Control || w.holder(b) != "" || w.continues(mail))
}

func (w *Worker) continues(mail events.Mail) bool { return w.Jobs != nil && w.Jobs.Continues(mail) }

// ahead looks at unread mail behind from.
func (b *mailbox) ahead(ctx context.Context, g *gathering, from uint64, most int) error {
	room := aggregates.MaxOpenMail - len(b.cursor().Open) - 1
	for range min(most, room) {
		if b.none(from) || g.full() {
			return nil
		}
		msg, err := b.after(ctx, from)
		if errors.Is(err, events.ErrNotFound) {
			return nil
		}
		if err != nil {
			return err
		}
		from = msg.Seq
		if !g.take(msg) {
			g.seen = append(g.seen, msg.Seq)
		}
	}
	return nil
}

func (b *mailbox) attempts(seq uint64) int {
	o, _ := aggregates.OpenMail(b.cursor().Open, seq)
	return o.Attempts
}

// gathering is a batch on its way.
type gathering struct {
	batch
	mail   events.Mail     // the first
	ids    map[string]bool // of the events in it: one of them twice is one too many
	bytes  int
	shut   bool // something of the conversation did not fit: what follows it must not overtake
	worker *Worker
}

// ordered is the batch in the stream's order, with what was seen on the way to its
// last message and not what lies behind.
func (g *gathering) ordered() batch {
	slices.SortFunc(g.msgs, func(x, y events.Message) int { return cmp.Compare(x.Seq, y.Seq) })
	g.seen = upTo(g.msgs[len(g.msgs)-1].Seq, g.seen)
	return g.batch
}

func (g *gathering) full() bool { return g.shut || len(g.msgs) >= maxBatch }

// take adds the message if it belongs to the batch and fits.
func (g *gathering) take(msg events.Message) bool {
	mail, err := g.worker.decode(msg)
	if err != nil || mail.Conversation != g.mail.Conversation || !g.worker.takes(mail.Type) || g.ids[mail.ID] {
		return false
	}
	if g.bytes += len(mail.Data); g.bytes > maxBatchBytes || mail.Baggage.Audience() != g.mail.Baggage.Audience() || g.worker.continues(mail) {
		g.shut = true
		return false
	}
	g.ids[mail.ID] = true
	g.msgs = append(g.msgs, msg)
	return true
}
