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

// parkContested parks the triggers whose id belongs to another's unfinished mail, and returns the rest with proceed.
// It comes before all that completes mail without a turn, since that would end the other mail too.
func (w *Worker) parkContested(ctx context.Context, in *mailbox, b batch, all []trigger) (rest []trigger, v disposition) {
	foreign, rest, err := in.splitContested(ctx, b, all)
	if err != nil {
		return nil, unasked
	}

	return rest, w.parkForeign(ctx, in, b, foreign, len(all))
}

// splitContested sorts triggers by whether they are contested. It logs its error.
func (b *mailbox) splitContested(ctx context.Context, found batch, all []trigger) (foreign, own []trigger, _ error) {
	for _, t := range all {
		switch contested, err := b.contested(ctx, found, t); {
		case err != nil:
			b.log().Warn(logMailUnread, "mail_seq", t.seq, keyErr, fmt.Errorf("look up the owner of the mail's id: %w", err))
			return nil, nil, err
		case contested:
			foreign = append(foreign, t)
		default:
			own = append(own, t)
		}
	}

	return foreign, own, nil
}

// parkOtherType parks mail of a type that runs no turn. If its id is another's, it must not be answered under that id.
func (w *Worker) parkOtherType(ctx context.Context, in *mailbox, b batch, t trigger) disposition {
	if _, v := w.parkContested(ctx, in, b, []trigger{t}); v != proceed {
		return v
	}

	return w.park(ctx, in, b.message(t.seq), t.mail, fmt.Sprintf("mail of type %q runs no turn", runner.Clip(t.mail.Type, maxMailType)))
}

// parkForeign parks triggers that have another's id. It returns proceed if they are not all of the batch's total.
func (w *Worker) parkForeign(ctx context.Context, in *mailbox, b batch, foreign []trigger, total int) disposition {
	if len(foreign) == 0 {
		return proceed
	}

	othersLeft := len(foreign) < total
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
		if v = w.park(ctx, in, b.message(t.seq), t.mail, mailid.InUse); v != acked && v != held {
			return v
		}
	}
	if othersLeft {
		return proceed
	}

	return v
}

// contested reports whether a trigger's id belongs to another's mail that has no completion: it waits, runs, is kept
// for a person, or is parked.
func (b *mailbox) contested(ctx context.Context, found batch, t trigger) (bool, error) {
	if !mailid.Chosen(t.mail) {
		return false, nil
	}

	e, err := b.places(found, t).Read(ctx)
	if err != nil || !mailid.Whose(e).Foreign() { // skipCompleted asks the ledger about the rest
		return false, err
	}

	// The other mail may be the one that is wrong. The ledger's leader is asked, since this node's copy may lag.
	c, done, err := b.worker.Ledger.Completed(ctx, t.mail.Handle, t.mail.ID)
	if err != nil {
		return false, err
	}

	e.Completed = mailid.Free
	if done {
		e.Completed = completionSays(t.mail, c)
	}

	return mailid.Whose(e).Foreign(), nil
}

// completedForOther reports whether c is the record of another's mail with the id of m.
func completedForOther(m events.Mail, c events.TurnCompleted) bool {
	return mailid.Whose(mailid.Evidence{Completed: completionSays(m, c)}).Foreign()
}

// completionSays returns what c, which completes the id of m, says about that id.
func completionSays(m events.Mail, c events.TurnCompleted) mailid.Verdict {
	if !mailid.Chosen(m) || c.EventID != m.ID {
		return mailid.Own
	}

	return mailid.Of(m).AgainstRecord(c)
}

// places returns where the holder looks for unfinished mail with a trigger's id.
func (b *mailbox) places(found batch, t trigger) idowner.Places {
	w := b.worker
	own := mailid.Of(t.mail)

	return idowner.Places{
		Kept: func(context.Context) (mailid.Verdict, error) {
			if w.Jobs == nil {
				return mailid.Free, nil
			}
			sender, conversation, kept := w.Jobs.KeptFrom(t.mail.Handle, t.mail.ID)

			return own.Against(mailid.Owner{Sender: sender, Conversation: conversation}, kept), nil
		},
		Parked: func(ctx context.Context) (mailid.Verdict, error) {
			replayed := found.message(t.seq).Header.Get(events.HeaderReplayOf) != "" // an operator has chosen among the parked
			if replayed || w.Hooks.ParkedOwner == nil {
				return mailid.Free, nil
			}
			first, parked, err := w.Hooks.ParkedOwner(ctx, t.mail.Handle, b.m.Tenure.Epoch, t.mail.ID, t.seq)

			return own.Against(first, parked), err
		},
		Waiting: func(ctx context.Context) (mailid.Verdict, error) { return b.firstWaiting(ctx, found, t) },
	}
}

// firstWaiting says whose the first unsettled mail with a trigger's id is, which may be the trigger. Lanes have found that
// out when they read the mail. Without them, each open message is read once in a tenure.
func (b *mailbox) firstWaiting(ctx context.Context, found batch, t trigger) (mailid.Verdict, error) {
	if b.run != nil {
		if slices.ContainsFunc(b.run.Mail, func(m *lane.Mail) bool { return m.Seq == t.seq && m.Contested }) {
			return mailid.Taken, nil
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
			return mailid.Of(t.mail).Against(earlier.owner, true), nil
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
