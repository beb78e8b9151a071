package turn

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

// Bounds of a batch, beside those of package lane.
const (
	// maxBatchBytes bounds the data of its messages together: a turn is one line to a program.
	maxBatchBytes = 512 << 10
	// maxLook is how many messages are looked at for those that belong together.
	maxLook = 128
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

// nextBatch returns what to work on, of the open mail that waits and the unread mail, with what else waits in its
// conversation. It reads unread mail only if that may change the order.
func (b *mailbox) nextBatch(ctx context.Context, waiting []*lane.Mail) (batch, error) {
	now := time.Now()
	order := lane.Order(waiting, now)
	if len(order) == 0 || order[0].GivesWay(now) {
		msg, err := b.unread(ctx)
		if err == nil {
			order = lane.Order(append(waiting, &lane.Mail{OpenMail: events.OpenMail{Seq: msg.Seq}, Message: &msg}), now)
		} else if !errors.Is(err, errNothing) || len(order) == 0 {
			return batch{}, err
		}
	}
	first := order[0]
	if first.Message == nil {
		msg, err := b.open(ctx, first.Seq)
		if err != nil {
			return batch{}, err
		}
		first.Message = &msg
	}

	return b.gather(ctx, first, order[1:], first.Limit(waiting) == lane.NoLimit)
}

// openMail lists the open mail that waits for a turn.
func (b *mailbox) openMail() (waiting []*lane.Mail) {
	for o, due := range b.waitingMail() {
		waiting = append(waiting, b.passed(o, due))
	}
	return waiting
}

// passed describes open mail to lane.Order.
func (b *mailbox) passed(o events.OpenMail, due time.Time) *lane.Mail {
	_, yields := b.yielding[o.Seq]
	return &lane.Mail{OpenMail: o, Due: due, Passed: true, Yields: yields}
}

// waits reports whether open mail waits for a turn, and not for a job or a reply.
func (b *mailbox) waits(o events.OpenMail) bool { return o.Run == "" && b.blocked[o.Seq] == nil }

// unread returns the first message that was not seen yet.
func (b *mailbox) unread(ctx context.Context) (events.Message, error) {
	read := b.progress().read
	if b.none(read) || b.atBound() {
		return events.Message{}, errNothing
	}
	if b.head != nil {
		return *b.head, nil
	}
	msg, err := b.after(ctx, read)
	if err == nil {
		b.head = &msg
	}
	if errors.Is(err, errSkipped) { // the count searches for that mail, and makes the loop read again
		b.caught = true
		return events.Message{}, errNothing
	}
	if errors.Is(err, events.ErrNotFound) {
		b.caught, b.follows = true, true
		if b.level.at.IsZero() {
			b.level = level{time.Now(), read}
		}
		return events.Message{}, errNothing
	}
	return msg, err
}

// after returns the first message behind seq.
func (b *mailbox) after(ctx context.Context, seq uint64) (events.Message, error) {
	return b.readCounted(seq, func() (events.Message, error) {
		if msg, told := b.news.after(seq); told {
			return msg, nil
		}
		return b.mail.Next(ctx, b.seat(), b.m.Box, seq+1)
	})
}

// gather adds to a message what waits with it in its conversation: the open mail that may join it, then unread mail.
func (b *mailbox) gather(ctx context.Context, first *lane.Mail, joining []*lane.Mail, takesUnread bool) (batch, error) {
	g := b.gathering(*first.Message)
	if _, behind := b.yieldingBefore(g.mail.Conversation, first.Seq, b.cursor().Open); behind {
		// Leave the earlier mail out, so that behindYielding makes this batch wait. With only some of it, it would overtake the rest.
		joining = slices.DeleteFunc(joining, func(m *lane.Mail) bool { return m.Seq < first.Seq })
	}

	looked := 0
	for _, m := range joining {
		if !m.Passed || looked == maxLook || g.full() { // unread mail is last, and ahead takes it
			break
		}
		looked++
		msg, there, err := b.reread(ctx, m.Seq)
		if err != nil {
			return batch{}, err
		}
		if there { // else it is looked after when its own turn comes
			g.take(ctx, msg)
		}
	}
	if unread := new(lane.Mail); !g.full() && first.Admits(unread) && takesUnread {
		if err := b.ahead(ctx, g, max(first.Seq, b.cursor().Read), maxLook-looked); err != nil {
			return batch{}, err
		}
	}

	if !lane.Unfinished(first.OpenMail) { // an unfinished batch runs again as it was
		b.endAtYielding(g, first.Seq)
	}

	return g.ordered(), nil
}

// endAtYielding removes from a batch the mail that would overtake yielding mail of its conversation behind first.
func (b *mailbox) endAtYielding(g *gathering, first uint64) {
	for _, o := range b.cursor().Open {
		conversation, yields := b.yielding[o.Seq]
		behind := yields && conversation == g.mail.Conversation && o.Seq > first
		if behind && b.waits(o) && !slices.Contains(g.seqs(), o.Seq) {
			g.msgs = slices.DeleteFunc(g.msgs, func(msg events.Message) bool { return msg.Seq > o.Seq })
			return
		}
	}
}

// gathering begins a batch. It is full if the message has to run alone, as mail without a conversation does.
func (b *mailbox) gathering(first events.Message) *gathering {
	g := &gathering{batch: batch{msgs: []events.Message{first}}, worker: b.worker}
	mail, err := b.worker.decode(first)
	g.shut = err != nil || !b.worker.takes(mail.Type) || mail.Conversation == "" || b.singly(mail)
	if !g.shut {
		g.mail, g.ids, g.bytes = mail, map[string]bool{mail.ID: true}, len(mail.Data)
	}
	return g
}

// singly reports whether the mail has to be handled alone. A journal belongs to one mail, and so does the reply to a job's question. Behind a job every message is examined
// before it is held, because it may answer another job's question.
func (b *mailbox) singly(mail events.Mail) bool {
	w := b.worker
	if mail.AnswersJob() { // it gets no turn
		return false
	}
	if mail.Questions.Job != "" || (w.Hooks.Journals != nil && w.Hooks.Journals(mail.Handle)) {
		return true
	}

	return w.Jobs != nil && (b.m.Box == events.Control || w.holder(b) != "" || w.continues(mail))
}

func (w *Worker) continues(mail events.Mail) (does bool) {
	if w.Jobs != nil {
		_, does = w.Jobs.Continues(mail)
	}

	return does
}

// ahead looks at unread mail behind from.
func (b *mailbox) ahead(ctx context.Context, g *gathering, from uint64, most int) error {
	room := aggregates.MaxOpenMail - len(b.cursor().Open) - 1
	for range min(most, room) {
		if b.none(from) || g.full() {
			return nil
		}
		msg, err := b.after(ctx, from)
		if errors.Is(err, events.ErrNotFound) || errors.Is(err, errSkipped) {
			return nil
		}
		if err != nil {
			return err
		}
		from = msg.Seq
		if !g.take(ctx, msg) {
			g.seen = append(g.seen, msg.Seq)
		}
	}
	return nil
}

// gathering is a batch on its way.
type gathering struct {
	batch
	mail   events.Mail     // the first
	ids    map[string]bool // of the events in it: one of them twice is one too many
	bytes  int
	shut   bool // something of the conversation did not fit: what follows it must not overtake
	worker *Worker

	requester *events.Requester // of the first; nil until it is needed
}

// ordered is the batch in the stream's order, with what was seen on the way to its
// last message and not what lies behind.
func (g *gathering) ordered() batch {
	slices.SortFunc(g.msgs, func(x, y events.Message) int { return cmp.Compare(x.Seq, y.Seq) })
	g.seen = upTo(g.msgs[len(g.msgs)-1].Seq, g.seen)
	return g.batch
}

func (g *gathering) full() bool { return g.shut || len(g.msgs) >= lane.MaxBatch }

// fitTogether reports whether mail with such baggage may share a turn. What a turn causes continues only one chain, so a colleague's
// mail stays with its own: otherwise the cancellation of one request would miss some of its work, or end another's.
func fitTogether(a, b events.Baggage) bool {
	return a.Audience() == b.Audience() && (a.Chain == b.Chain || a.Hops+b.Hops == 0)
}

// take adds the message if it belongs to the batch and fits.
func (g *gathering) take(ctx context.Context, msg events.Message) bool {
	mail, err := g.worker.decode(msg)
	if err != nil || mail.Conversation != g.mail.Conversation || !g.worker.takes(mail.Type) {
		return false
	}
	if g.ids[mail.ID] {
		// After a taking this may be the copy that runs, and the batch may have only its sender's repeat.
		g.shut = g.worker.Jobs != nil && g.worker.Jobs.WasTaken(mail.Handle, mail.Conversation)
		return false
	}
	if mail.AnswersJob() != g.mail.AnswersJob() || mail.Questions.Job != g.mail.Questions.Job {
		g.shut = true
		return false
	}

	g.bytes += len(mail.Data)
	if g.bytes > maxBatchBytes || !fitTogether(g.mail.Baggage, mail.Baggage) || g.worker.continues(mail) || !g.mayShare(ctx, msg, mail) {
		g.shut = true
		return false
	}
	g.ids[mail.ID] = true
	g.msgs = append(g.msgs, msg)
	return true
}
