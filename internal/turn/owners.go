package turn

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
)

// ownedID is the id of a message, and its owner. It is zero for one that cannot be read.
type ownedID struct {
	id    string
	owner mailid.Owner
}

// A clash is a trigger whose id belongs to other mail, with the reason for which it is parked.
type clash struct {
	trigger
	why string
	// maybeErased says that it may repeat an erased customer's mail, whose words must not be stored again.
	maybeErased bool
}

func mailOf(all []trigger) []events.Mail {
	mail := make([]events.Mail, len(all))
	for i, t := range all {
		mail[i] = t.mail
	}

	return mail
}

// parkContested parks the triggers whose id belongs to other unfinished mail, and returns the rest with proceed.
// It comes before all that completes mail without a turn, since that would end the other mail too.
func (w *Worker) parkContested(ctx context.Context, in *mailbox, b batch, all []trigger) (rest []trigger, v disposition) {
	foreign, rest, err := in.splitContested(ctx, b, all)
	if err != nil {
		return nil, unasked
	}

	return rest, w.parkForeign(ctx, in, b, foreign, len(all))
}

// splitContested sorts triggers by whether they are contested. It logs its error.
func (b *mailbox) splitContested(ctx context.Context, found batch, all []trigger) (foreign []clash, own []trigger, _ error) {
	for _, t := range all {
		switch why, err := b.contested(ctx, found, t); {
		case err != nil:
			b.logOwnerUnread(t, err)
			return nil, nil, err
		case why == whyRestored:
			t.mail.Restored = true
			own = append(own, t)
		case why != "":
			foreign = append(foreign, clash{trigger: t, why: why})
		default:
			own = append(own, t)
		}
	}

	return foreign, own, nil
}

func (b *mailbox) logOwnerUnread(t trigger, err error) {
	b.log().Warn(logMailUnread, "mail_seq", t.seq, keyErr, fmt.Errorf("look up the owner of the mail's id: %w", err))
}

// parkOtherType parks mail of a type that runs no turn. If its id is another's, it must not be answered under that id.
func (w *Worker) parkOtherType(ctx context.Context, in *mailbox, b batch, t trigger) disposition {
	if _, v := w.parkContested(ctx, in, b, []trigger{t}); v != proceed {
		return v
	}

	return w.park(ctx, in, b.message(t.seq), t.mail, fmt.Sprintf("mail of type %q runs no turn", runner.Clip(t.mail.Type, maxMailType)))
}

// parkForeign parks triggers that have the id of other mail. It returns proceed if they are not all of the batch's total.
func (w *Worker) parkForeign(ctx context.Context, in *mailbox, b batch, clashes []clash, total int) disposition {
	if len(clashes) == 0 {
		return proceed
	}

	var foreign []trigger
	at := map[uint64]clash{}
	for _, c := range clashes {
		foreign = append(foreign, c.trigger)
		at[c.seq] = c
	}

	read := slices.Concat(b.seen, b.seqs())
	foreign, v := in.skipParked(ctx, foreign, read)
	if v == proceed {
		v = w.record(ctx, in.m, commands.Settlement{Seen: read}, proceed)
	}
	if v != proceed {
		return v
	}

	v = acked
	for _, t := range foreign {
		msg := b.message(t.seq)
		if at[t.seq].maybeErased {
			msg = events.Message{Seq: msg.Seq} // as mail that is lost
		}
		if v = w.park(ctx, in, msg, t.mail, at[t.seq].why); v != acked && v != held {
			return v
		}
	}
	if len(clashes) < total {
		return proceed
	}

	return v
}

// contested returns why a trigger is to be parked if its id belongs to other mail that has no completion: that waits,
// runs, is kept for a person, or is parked. It returns whyRestored if the id is that of mail which a restore parks.
func (b *mailbox) contested(ctx context.Context, found batch, t trigger) (why string, _ error) {
	places := b.places(found, t)
	e, err := places.Read(ctx)
	rest := e
	if err == nil && e.Kept == mailid.Own { // a taking also names the mail that it has given back
		places.Kept = nil
		rest, err = places.Read(ctx)
	}
	if err == nil && (rest.Parked == mailid.Unproven || rest.Waiting == mailid.Unproven) {
		return whyRestored, nil
	}
	if err != nil || !mailid.Chosen(t.mail) || e.Refusal() == "" { // skipCompleted asks the ledger about the rest
		return "", err
	}

	// The other mail may be the one that is wrong. The ledger's leader is asked, since this node's copy may lag.
	c, done, err := b.worker.Ledger.Completed(ctx, t.mail.Handle, t.mail.ID)
	if err == nil && done {
		e.Completed, err = b.worker.completionSays(ctx, t.mail, c)
	}
	if err != nil {
		return "", err
	}

	return e.Refusal(), nil
}

// completionSays returns what c, which completes the id of m, says about that id.
func (w *Worker) completionSays(ctx context.Context, m events.Mail, c events.TurnCompleted) (mailid.Verdict, error) {
	if !mailid.Chosen(m) || c.EventID != m.ID {
		return mailid.Own, nil
	}

	nameless := c.Digests.Owner == "" && isOfErased(c)
	switch v, err := w.Hooks.Digests.AgainstRecord(ctx, mailid.Of(m), c); {
	case err != nil || v.Foreign():
		return v, err
	case c.Detail != nil && slices.Contains(c.Detail.Chains, m.Baggage.Chain): // it completes this very message
		return mailid.Own, nil
	case nameless && mailid.MayClash(m): // it may be anybody's
		return mailid.Unproven, nil
	case w.Hooks.Digests.Key == nil: // nothing could prove a repeat
		return mailid.Own, nil
	default:
		return v, nil
	}
}

func isOfErased(c events.TurnCompleted) bool { return c.Erased || c.Why == idowner.WhyErased }

// places returns where the holder looks for unfinished mail with a trigger's id.
func (b *mailbox) places(found batch, t trigger) idowner.Places {
	w := b.worker
	own := mailid.Of(t.mail)

	return idowner.Places{
		Kept: func(ctx context.Context) (mailid.Verdict, error) {
			if w.Jobs == nil {
				return mailid.Free, nil
			}
			first, kept, err := w.Jobs.KeptFrom(ctx, t.mail.Handle, t.mail.ID)

			return own.Against(first, kept), err
		},
		Parked: func(ctx context.Context) (mailid.Verdict, error) {
			replayed := found.message(t.seq).Header.Get(events.HeaderReplayOf) != "" // an operator has chosen among the parked
			if replayed || w.Hooks.ParkedOwner == nil {
				return mailid.Free, nil
			}
			first, parked, err := w.Hooks.ParkedOwner(ctx, t.mail.Handle, b.m.Tenure.Epoch, t.mail.ID, t.seq)

			return own.Behind(first, parked), err
		},
		Waiting: func(ctx context.Context) (mailid.Verdict, error) { return b.firstWaiting(ctx, found, t) },
	}
}

// firstWaiting says whose the first unsettled mail with a trigger's id is, which may be the trigger. Lanes have found that
// out when they read the mail. Without them, each open message is read once in a tenure.
func (b *mailbox) firstWaiting(ctx context.Context, found batch, t trigger) (mailid.Verdict, error) {
	if b.run != nil {
		if i := slices.IndexFunc(b.run.Mail, func(m *lane.Mail) bool { return m.Seq == t.seq }); i >= 0 {
			return b.run.Mail[i].Claim, nil
		}

		return mailid.Own, nil
	}

	unsettled := slices.Clone(found.seen)
	for _, o := range b.cursor().Open {
		unsettled = append(unsettled, o.Seq)
	}
	slices.Sort(unsettled)
	maps.DeleteFunc(b.owners, func(seq uint64, _ ownedID) bool {
		_, open := slices.BinarySearch(unsettled, seq)
		return !open
	})

	for _, seq := range upTo(t.seq-1, unsettled) {
		earlier, err := b.ownerAt(ctx, seq)
		if err != nil {
			return mailid.Unknown, err
		}
		if earlier.id == t.mail.ID {
			return mailid.Of(t.mail).Behind(earlier.owner, true), nil
		}
	}

	return mailid.Own, nil
}

func (b *mailbox) ownerAt(ctx context.Context, seq uint64) (ownedID, error) {
	o, known := b.owners[seq]
	if known {
		return o, nil
	}

	msg, there, err := b.reread(ctx, seq)
	if err != nil || !there {
		return o, err
	}
	if m, err := events.DecodeMail(b.worker.Subjects, msg); err == nil {
		o = ownedID{m.ID, mailid.Of(m)}
	}

	if b.owners == nil {
		b.owners = map[uint64]ownedID{}
	}
	b.owners[seq] = o

	return o, nil
}
