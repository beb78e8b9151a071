package turn

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

// whyBlocked is what the completion of a blocked sender's mail says.
const whyBlocked = "its sender is blocked"

// skipBlocked settles the triggers of blocked senders without a turn or a post, and returns the rest with proceed. The
// ways in refuse such mail, so this is mail that waited when its sender was blocked, or that came by plain NATS. It
// comes before skipCompleted, where such mail could answer a job's question, and so start a turn.
func (w *Worker) skipBlocked(ctx context.Context, in *mailbox, all []trigger, seen []uint64) (rest []trigger, v disposition) {
	var ack []uint64
	for _, t := range all {
		switch dropped, err := w.dropIfBlocked(ctx, in.m.Tenure, t); {
		case err != nil:
			in.log().Warn(logMailUnread, "mail_seq", t.seq, keyErr, fmt.Errorf("find out whether its sender is blocked: %w", err))
			return nil, unasked
		case dropped:
			ack = append(ack, t.seq)
		default:
			rest = append(rest, t)
		}
	}
	if len(ack) == 0 {
		return all, proceed
	}
	return w.settleDropped(ctx, in, ack, slices.Concat(seen, seqsOf(all)), rest)
}

// dropIfBlocked completes a trigger if its sender is blocked, so that nobody waits for it. Mail that continues work is
// never dropped, because a job or a colleague waits for its turn.
func (w *Worker) dropIfBlocked(ctx context.Context, holder commands.Tenure, t trigger) (bool, error) {
	m := t.mail
	if w.Blocked == nil || m.Baggage.Hops > 0 || m.Type == events.JobFinished {
		return false, nil
	}
	blocked, err := w.Blocked(ctx, m.Author())
	if err != nil || !blocked {
		return false, err
	}
	err = w.Ledger.Complete(ctx, holder, w.stoppedUnread(ctx, holder, t, whyBlocked))
	if err != nil && !errors.Is(err, errUnledgered) {
		return false, err
	}
	return true, nil
}

// stoppedUnread returns the completion of mail that gets no turn.
func (w *Worker) stoppedUnread(ctx context.Context, holder commands.Tenure, t trigger, why string) events.TurnCompleted {
	m := t.mail
	alone := []string{m.ID}

	return events.TurnCompleted{
		Handle: m.Handle, EventIDs: alone, WorkKey: WorkKey(alone), Epoch: holder.Epoch, Owner: holder.Owner,
		Outcome: events.OutcomeStopped, Why: why, Origins: originsOf([]trigger{t}), DigestsByID: w.Hooks.Digests.Of(ctx, m),
		// An erasure finds the mail's files through this.
		Detail: &events.TurnDetail{
			Chains: []string{m.ChainAt(t.seq)}, Root: m.Baggage.Hops == 0, Conversation: m.Conversation, Type: m.Type, From: appendNew(nil, m.Author()),
		},
	}
}
