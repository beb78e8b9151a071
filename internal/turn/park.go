package turn

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// maxParkedHeader is how many bytes the headers of parked mail may take, as they
// are written: with the data they must fit one message of the broker.
const maxParkedHeader = 64 << 10

// park sets mail aside in DEAD with its reason, then settles it: one bad
// message never blocks a seat. Only a seat that may start turns may park.
func (w *Worker) park(ctx context.Context, b *mailbox, msg events.Message, mail events.Mail, reason string) disposition {
	m := b.m
	p, v := w.setAside(ctx, m, msg, mail, reason)
	if v != acked {
		return v
	}
	w.announceParked(ctx, m, p)

	return b.apologize(ctx, trigger{msg.Seq, mail}, events.OutcomeFailed, p.Reason, nil)
}

func (w *Worker) announceParked(ctx context.Context, m *commands.Mailbox, p events.MailParked) {
	w.parked()
	w.Log.Error(logParked, keySeat, p.Handle, keyEpoch, p.Epoch, "mail_seq", p.MailSeq, "event", p.EventID,
		"do", "tenure inbox parked "+p.Handle+" says why; replay it once that is settled, or drop it")
	if p.EventID != "" {
		w.report(ctx, m, p.EventID, events.SkipParked, "") // the parked mail says why
	}
}

func (w *Worker) parkUnreadable(ctx context.Context, b *mailbox, msg events.Message, mail events.Mail, err error) disposition {
	return w.park(ctx, b, msg, mail, "it cannot be read: "+err.Error())
}

// whyRestored is the reason of mail that parkRestored parks.
const whyRestored = "its work began before a restore, and the fleet that was lost may have handled it; replay it if that has not"

// parkRestored parks the triggers that a lost fleet may have handled, and returns the rest with proceed. Neither a customer nor a
// seat that asked is told, because they may have had their answers. read lists all that was read for their batch.
func (b *mailbox) parkRestored(ctx context.Context, found batch, all []trigger, read []uint64) (rest []trigger, v disposition) {
	w := b.worker
	for _, t := range all {
		msg := found.message(t.seq)
		awaited := w.Jobs != nil && msg.Header.Get(events.HeaderReplayOf) == "" && w.Jobs.AwaitedAtBackup(t.mail)
		if !t.mail.Restored && !awaited {
			rest = append(rest, t)
			continue
		}

		msg.Header = maps.Clone(msg.Header)
		msg.Header.Set(events.HeaderRestored, "true") // a repeat lacks it, and may outlast the first

		p, v := w.setAside(ctx, b.m, msg, events.Mail{ID: t.mail.ID}, whyRestored) // without its questions
		if v == acked {
			w.announceParked(ctx, b.m, p)
			v = w.record(ctx, b.m, commands.Settlement{Ack: []uint64{t.seq}, Seen: upTo(t.seq, slices.Clone(read))}, acked)
		}
		if v != acked {
			return nil, v
		}
	}

	return rest, proceed
}

// apologize settles mail that gets no turn. Mail with a reply address is held instead until its apology is
// posted, so that a successor posts it if this node does not. seen was read on the way, and stays open.
func (b *mailbox) apologize(ctx context.Context, t trigger, outcome events.TurnOutcome, why string, seen []uint64) disposition {
	w := b.worker
	c := events.TurnCompleted{Handle: b.seat(), EventIDs: []string{t.mail.ID}, Outcome: outcome, Why: why}
	if mailid.CameSecond(why) { // a post is sent once for each id, and that of the mail is for its owner's reply
		c.EventIDs = []string{events.DigestAll(t.mail.ID, strconv.FormatUint(t.seq, 10))}
	}
	if !w.posts(t.mail, c) {
		return w.record(ctx, b.m, commands.Settlement{Ack: []uint64{t.seq}, Seen: seen}, acked)
	}
	v := w.record(ctx, b.m, commands.Settlement{Seen: append(seen, t.seq)}, held)
	if v == held {
		b.enqueue(t, Delivery{Completion: c})
	}
	return v
}

// skipParked settles the triggers that are in DEAD already, and returns the rest with proceed. read lists all
// that was read for their batch.
func (b *mailbox) skipParked(ctx context.Context, all []trigger, read []uint64) (rest []trigger, v disposition) {
	for _, t := range all {
		p, parked, err := b.findParked(ctx, t)
		switch {
		case err != nil:
			b.log().Warn(logMailUnread, "mail_seq", t.seq, keyErr, err)
			return nil, postponed
		case !parked:
			rest = append(rest, t)
			continue
		case !b.worker.answer(ctx, b.m.Tenure, t.mail.Answers(), t.mail.Baggage, events.TurnCompleted{Why: p.Reason}):
			return nil, postponed
		}
		if v = b.apologize(ctx, t, events.OutcomeFailed, p.Reason, upTo(t.seq, slices.Clone(read))); v != acked && v != held {
			return nil, v
		}
	}
	return rest, proceed
}

// findParked asks DEAD only where the cursor cannot tell: the mail may be open for its apology, or a foreign
// message has replaced the cursor that had settled it.
func (b *mailbox) findParked(ctx context.Context, t trigger) (events.MailParked, bool, error) {
	c := b.cursor()
	doubtful := t.seq <= c.Read && t.mail.Baggage.ReplyTo != "" || len(c.Foreign) > 0
	if !doubtful || b.worker.Parked == nil {
		return events.MailParked{}, false, nil
	}
	return b.worker.Parked(ctx, b.seat(), events.MailParked{Mail: c.Mail, MailSeq: t.seq, EventID: t.mail.ID}.Key())
}

// setAside writes the mail's record in DEAD, and tells the seats that wait for an answer; acked means
// that both are done.
func (w *Worker) setAside(ctx context.Context, m *commands.Mailbox, msg events.Message, mail events.Mail, reason string) (events.MailParked, disposition) {
	if epoch, err := w.Admission.MayStart(m.Tenure.Lease.ID); err != nil || epoch != m.Tenure.Epoch {
		return events.MailParked{}, deferred
	}
	before, _ := aggregates.OpenMail(m.Cursor().Open, msg.Seq)
	p := events.MailParked{
		Handle: m.Tenure.Lease.ID, Mailbox: m.Box, EventID: mail.ID, MailSeq: msg.Seq, Mail: m.Cursor().Mail,
		Epoch: m.Tenure.Epoch, Owner: m.Tenure.Owner, Attempts: before.Attempts, Reason: runner.Clip(reason, runner.MaxWhy),
		Header: msg.Header, Data: msg.Data, Bytes: len(msg.Data), History: history(m.Cursor().CursorSnapshot, before),
		Clipped: msg.Subject == "", // the event log has lost it, or it must not be kept
	}
	fit(&p)
	if err := w.Ledger.Park(ctx, m.Tenure, p); err != nil {
		w.Log.Warn(logParkFailed, keySeat, p.Handle, keyEpoch, p.Epoch, "mail_seq", msg.Seq, "event", mail.ID, keyErr, err)
		return p, postponed
	}
	if !w.answer(ctx, m.Tenure, mail.Answers(), mail.Baggage, events.TurnCompleted{Why: p.Reason}) {
		return p, postponed
	}
	return p, acked
}

// history is how the attempts on a message ended, the last one that never did
// included.
func history(c events.CursorSnapshot, o events.OpenMail) []events.Tried {
	var all []events.Tried
	for _, t := range c.Tried {
		if t.Seq == o.Seq {
			t.Seq = 0
			all = append(all, t)
		}
	}
	if o.Running {
		all = append(all, events.Tried{Epoch: o.RanAt, End: events.AttemptUnfinished, Count: 1})
	}
	return all
}

// fit leaves out what of the mail is too large for a record in DEAD: what somebody
// put into the stream past every limit must be set aside all the same.
func fit(p *events.MailParked) {
	if len(p.Data) > events.MaxMailData {
		p.Data, p.Clipped = nil, true
	}
	if written, err := json.Marshal(p.Header); err == nil && len(written) <= maxParkedHeader {
		return
	}
	kept := events.Header{}
	for _, key := range []string{events.HeaderID, events.HeaderType, events.HeaderSource, events.HeaderTime, events.HeaderConversation} {
		if value := p.Header.Get(key); value != "" {
			kept.Set(key, runner.Clip(value, runner.MaxExcerpt))
		}
	}
	p.Header, p.Clipped = kept, true
}

// maxMailType is how much of a mail's type is shown, in bytes.
const maxMailType = 128
