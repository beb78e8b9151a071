package roster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// Bounds of how many mailboxes are registered at once. Nodes that start together may not see each other at first, and
	// each then takes the whole company for its share. So the first batch is small.
	firstRegistered = 128
	registerBatch   = 1000

	catchUpFor = time.Minute
)

// register registers mailboxes, no faster than the view shows them. It reports false if some are left, because
// they failed or the node's share has changed.
func (r *registrar) register(ctx context.Context, left []commands.Registration, mine share) (all bool) {
	if len(left) > firstRegistered { // nodes with the same list begin at different seats
		first := pick(r.Node, len(left))
		left = slices.Concat(left[first:], left[:first])
	}

	all = true
	for size := firstRegistered; len(left) > 0; size = min(4*size, registerBatch) {
		if mine.of > 0 { // few are not shared out, and cost little if another node was first
			if !r.catchUp(ctx, mine) {
				return false
			}

			before := len(left)
			left = slices.DeleteFunc(left, r.changed)
			all = all && len(left) == before // the next walk judges what was written meanwhile
		}

		batch := left[:min(size, len(left))]
		left = left[len(batch):]
		all = r.registerEach(ctx, batch) && all
	}

	return all
}

// registerEach writes one batch, and reports whether all of it is registered. Mail for the others is kept meanwhile.
func (r *registrar) registerEach(ctx context.Context, batch []commands.Registration) (all bool) {
	defer r.Working("registration of mailboxes")()

	errs := r.Cursors.RegisterAll(retry.Patient(ctx), batch)
	for i, err := range errs {
		if err != nil && ctx.Err() == nil {
			r.Log.Warn("seat_mailbox_unregistered", "seat", batch[i].Handle, "err", err)
		}
	}

	return errors.Join(errs...) == nil
}

// changed reports whether the mailbox has a newer record than the registration knows.
func (r *registrar) changed(m commands.Registration) bool {
	return r.boxes.all[m.Handle].Position > m.Known.Last
}

// catchUp waits until the view has all presences and mailboxes that the log has now, and reports whether the node's
// share is still the same. Each registration that rests on an old view costs its batch a refusal, and several reads.
func (r *registrar) catchUp(ctx context.Context, mine share) bool {
	ctx, cancel := context.WithTimeout(ctx, catchUpFor)
	defer cancel()

	subjects := r.Store.Subjects()
	for _, filter := range []string{subjects.Tenure(events.NodeLease("*")), subjects.MailboxRecords()} {
		newest, err := broker.FactsOf(r.Store, events.StreamFleet).Last(retry.Patient(ctx), filter)
		if errors.Is(err, events.ErrNotFound) {
			continue
		}
		if err == nil {
			err = r.Views.AwaitPosition(ctx, events.StreamFleet, newest.Seq)
		}
		if err != nil {
			if !errors.Is(ctx.Err(), context.Canceled) {
				r.Log.Warn("seat_mailbox_unregistered", "err", err)
			}
			return false
		}
	}

	now, err := r.shareOf()

	return err == nil && now == mine && r.Views.View(r.boxes.update) == nil
}
