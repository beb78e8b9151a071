package turn

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// Erasures knows the work of customers who were erased. Its methods must not block.
type Erasures interface {
	// HasChain reports whether the mail of a chain is to get no turn.
	HasChain(chain string) bool
	// HasMail reports the same of one mail, whose chain may go on elsewhere.
	HasMail(handle, id string) bool
	// HasPosition reports whether an erasure has removed the message at a position of MAIL.
	HasPosition(seq uint64) bool
	// Erasing reports whether an erasure that is under way has found the seat's mail with that id.
	Erasing(handle, id string) bool
	// ErasingChain reports whether the first erasure that named a chain is still under way.
	ErasingChain(chain string) bool
}

func (w *Worker) erased(handle string, mail, chains []string) bool {
	return w.Erasures != nil && Erased(w.Erasures, handle, mail, chains)
}

// Erased reports whether an erasure has named any of that mail of a seat, or any of those chains.
func Erased(e Erasures, handle string, mail, chains []string) bool {
	return slices.ContainsFunc(chains, e.HasChain) || slices.ContainsFunc(mail, func(id string) bool { return e.HasMail(handle, id) })
}

// splitErased divides triggers into those of erased customers and the rest.
func (w *Worker) splitErased(all []trigger) (gone, rest []trigger) {
	for _, t := range all {
		if w.erased(t.mail.Handle, []string{t.mail.ID}, []string{t.mail.Baggage.Chain}) {
			gone = append(gone, t)
		} else {
			rest = append(rest, t)
		}
	}
	return gone, rest
}

// blankErased hides the data of earlier calls whose turn also had mail that is being erased. The erasure does the same
// to their records (see erasure.Blank), but the other mail may run again before that.
func (w *Worker) blankErased(t *Turn) {
	if w.Erasures == nil {
		return
	}
	gone := func(id string) bool { return w.Erasures.Erasing(t.Seat, id) && !slices.Contains(t.mail(), id) }
	for i := range t.Before {
		if p := &t.Before[i]; slices.ContainsFunc(p.Mail, gone) {
			p.Args, p.Value, p.Why = nil, nil, erasure.WhyBlanked
			p.Mail = slices.DeleteFunc(slices.Clone(p.Mail), gone)
		}
	}
}

var errSharedTurnErased = errors.New("its turn was stopped because another sender in it was erased, and the agent may have acted by then")

// finishErased ends an attempt that has erased mail, and keeps nothing of it. That mail is skipped when it is read
// again. The other mail runs again, knowing the calls that were made, or fails if the agent acts without calls.
func (w *Worker) finishErased(ctx context.Context, a *attempt) disposition {
	a.err = runner.ErrStoppedByPerson // the agent's own error may quote the mail
	if a.due != nil {                 // else its control mail would start this turn for ever
		if err := insist(ctx, a.due.Erase); err != nil {
			a.log.Warn(logJobUnrecorded, keyErr, err)
			return w.finish(ctx, a, outcomeOf(result{})) // a failure, which counts against the budget
		}
	}
	gone, rest := w.splitErased(a.todo)
	if !a.unrepeatable() || len(rest) == 0 {
		return w.finish(ctx, a, outcomeOf(result{Erased: true}))
	}
	if v := w.record(ctx, a.box.m, commands.Settlement{Nak: seqsOf(gone), Free: true}, proceed); v != proceed {
		w.ended(EndStopped, a.turn)
		return v
	}
	t := w.begin(a.box.m.Tenure, a.agent, rest, a.turn.Attempt)
	t.Began, t.Usage = a.turn.Began, a.turn.Usage
	failed := &attempt{box: a.box, batch: a.batch, todo: rest, agent: a.agent, turn: t, log: w.log(a.box.m, rest), err: errSharedTurnErased}
	return w.finish(ctx, failed, outcomeOf(result{Unsafe: true}))
}

// chains lists those of the turn's mail.
func (t *Turn) chains() (chains []string) {
	for _, e := range t.Events {
		chains = appendNew(chains, e.Baggage.Chain)
	}
	return chains
}

// StopErased ends the turns on erased mail, and waits until they have written all that they will. Other mail of their
// batches runs again; see finishErased. It also ends their calls that have outlived a tenure, and drops the results.
func (x *Inboxes) StopErased(ctx context.Context) error {
	x.mu.Lock()
	all := slices.Collect(maps.Values(x.inbox))
	x.mu.Unlock()
	var found []*flight
	for _, b := range all {
		b.gate.mu.Lock()
		for _, f := range b.gate.flights {
			if b.main.worker.erased(b.main.m.Tenure.Lease.ID, f.mail, f.chains) {
				found = append(found, f)
			}
		}
		b.gate.mu.Unlock()
	}
	halt(found)
	found = append(found, x.late.stop(func(seat string, f *flight) bool { return x.worker.erased(seat, f.mail, f.chains) })...)
	if len(found) == 0 {
		return nil
	}
	if told := awaitFlights(ctx, found); told.State == FoundEnding {
		return fmt.Errorf("%w: a turn still runs: %s", events.ErrBusy, told.Why)
	}
	return nil
}

// Discard is the function Discard for a seat that this node holds at epoch.
func (x *Inboxes) Discard(ctx context.Context, handle string, epoch uint64, ids []string) error {
	b, err := x.held(handle, epoch)
	if err != nil {
		return err
	}
	return Discard(ctx, b.main.worker.Ledger, b.main.m.Tenure, ids)
}

// Discard completes erased mail that has no completion, so that it does not run if it is delivered again, and so that
// nobody waits for it.
func Discard(ctx context.Context, ledger Ledger, t commands.Tenure, ids []string) error {
	for _, id := range ids {
		alone := []string{id}
		err := ledger.Complete(ctx, t, events.TurnCompleted{
			Handle: t.Lease.ID, EventIDs: alone, WorkKey: WorkKey(alone), Epoch: t.Epoch, Owner: t.Owner, Outcome: events.OutcomeStopped,
			Why: idowner.WhyErased,
		})
		if err != nil && !errors.Is(err, errUnledgered) {
			return err
		}
	}
	return nil
}

// skipErased settles the triggers of erased customers, and returns the rest with proceed.
func (w *Worker) skipErased(ctx context.Context, in *mailbox, b batch, all []trigger) (rest []trigger, v disposition) {
	var gone []trigger
	for _, t := range all {
		switch hers, err := in.isErased(ctx, b, t); {
		case err != nil:
			in.logOwnerUnread(t, err)
			return nil, unasked
		case hers:
			gone = append(gone, t)
		default:
			rest = append(rest, t)
		}
	}
	if len(gone) == 0 {
		return all, proceed
	}

	_, own, err := in.splitContested(ctx, b, gone) // to complete another's id would end that mail too
	if err != nil || Discard(ctx, w.Ledger, in.m.Tenure, idsOf(own)) != nil {
		return nil, unasked
	}

	return w.settleDropped(ctx, in, seqsOf(gone), slices.Concat(b.seen, b.seqs()), rest)
}

// isErased reports whether a trigger is an erased customer's. Another's mail that only has the id of hers is not, and is
// parked for that id.
func (b *mailbox) isErased(ctx context.Context, found batch, t trigger) (bool, error) {
	w, m := b.worker, t.mail
	switch {
	case !w.erased(m.Handle, []string{m.ID}, []string{m.Baggage.Chain}):
		return false, nil
	case w.Erasures.HasChain(m.Baggage.Chain) || !mailid.MayClash(m):
		return true, nil
	}

	if _, done, err := w.Ledger.Completed(ctx, m.Handle, m.ID); err != nil || done { // skipCompleted decides
		return false, err
	}
	why, err := b.contested(ctx, found, t)

	return why != mailid.InUse, err
}

// settleDropped settles the mail at ack, which gets no turn, and returns rest with proceed. read lists all that was read for their batch.
func (w *Worker) settleDropped(ctx context.Context, in *mailbox, ack, read []uint64, rest []trigger) ([]trigger, disposition) {
	if v := w.record(ctx, in.m, commands.Settlement{Ack: ack, Seen: upTo(slices.Max(ack), slices.Clone(read))}, acked); v != acked || len(rest) == 0 {
		return nil, v
	}
	return rest, proceed
}
