package turn

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Expire parks overdue questions of a seat on this node, by their positions in MAIL, and answers them as failed. It
// passes over those whose work is done. Its refusals are those of Drop.
func (x *Inboxes) Expire(ctx context.Context, handle string, epoch uint64, seqs []uint64, reason string) error {
	_, err := x.submitDrop(ctx, handle, epoch, drop{seqs: seqs, reason: reason, expire: true})
	return err
}

// Expire is Inboxes.Expire for a seat that no node runs. The caller has claimed its lease and taken over its inbox.
func (w *Worker) Expire(ctx context.Context, mail Mail, inbox *commands.Mailbox, seqs []uint64, reason string) error {
	b := &mailbox{worker: w, mail: mail, m: inbox, node: w.Log}
	b.inheritCount()
	if err := b.expire(ctx, seqs, reason); err != nil {
		return err
	}
	return b.purge(ctx)
}

func (b *mailbox) expire(ctx context.Context, seqs []uint64, reason string) (running error) {
	for _, seq := range seqs {
		switch err := b.expireOne(ctx, seq, reason); {
		case errcode.Is(err, errcode.TurnRunning): // the others need not wait for it
			running = err
		case err != nil && !errcode.Is(err, errcode.UnknownMail):
			return err
		}
	}
	return running
}

func (b *mailbox) expireOne(ctx context.Context, seq uint64, reason string) error {
	w := b.worker
	msg, err := b.waiting(ctx, seq)
	if err != nil {
		return err
	}
	mail, err := w.decode(msg)
	if err != nil || mail.Type != events.A2ARequest {
		return err
	}
	if err := w.identify(ctx, msg, &mail); err != nil {
		return err
	}
	// Unlike a turn, this does not go ahead without the ledger: a failure would displace the real answer.
	c, done, err := w.completion(ctx, mail)
	if err == nil && !done {
		done, err = w.takenByJob(ctx, trigger{seq, mail})
	}
	if err != nil {
		return err
	}
	if done { // its node died before it settled the mail
		if c.Unanswered && !w.answer(ctx, b.m.Tenure, mail.Answers(), mail.Baggage, c) {
			return events.ErrUnavailable
		}
		seen, err := b.unreadBefore(ctx, seq)
		if err != nil {
			return err
		}
		return w.Cursors.Settle(ctx, b.m, commands.Settlement{Ack: []uint64{seq}, Seen: seen})
	}
	if _, err := b.setAside(ctx, msg, reason); err != nil {
		return err
	}
	w.parked()
	b.log().Warn("ask_timed_out", "event", mail.ID, "asker", mail.Source)
	return nil
}
