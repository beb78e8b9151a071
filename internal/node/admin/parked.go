package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// replayParked sends parked mail again, if the company still has the seat: the mailbox of a removed seat is
// deleted, also while a node holds the seat.
func (o *Operator) replayParked(ctx context.Context, op operation.ReplayParked, by operation.Act) (uint64, error) {
	if err := o.known(ctx, op.Handle); err != nil {
		return 0, err
	}
	switch there, err := o.Shell.HasSeat(ctx, op.Handle); {
	case err != nil:
		return 0, err
	case !there:
		return 0, errcode.New(errcode.UnknownSeat, "seat %q has left the company: replay its mail once it is back", op.Handle)
	}
	positions, err := o.replayable(ctx, op)
	if err != nil {
		return 0, err
	}
	return o.decideParked(ctx, op.Handle, positions, func(dead events.Recorded, try bool) (uint64, error) {
		if try {
			return 0, o.Shell.MayReplay(ctx, dead)
		}
		return o.Shell.Replay(ctx, dead, by.Reason, by.Actor)
	})
}

// replayable lists the positions that the operator named, or else the undecided ones.
func (o *Operator) replayable(ctx context.Context, op operation.ReplayParked) ([]uint64, error) {
	if op.Positions != nil {
		return op.Positions, nil
	}
	return o.undecided(ctx, op.Handle)
}

// dropParked gives up parked mail, also of a seat that the company has removed.
func (o *Operator) dropParked(ctx context.Context, op operation.DropParked, by operation.Act) (uint64, error) {
	return o.decideParked(ctx, op.Handle, op.Positions, func(dead events.Recorded, try bool) (uint64, error) {
		if try {
			return 0, o.Shell.MayDrop(ctx, dead)
		}
		return o.Shell.Drop(ctx, dead, by.Reason, by.Actor)
	})
}

// undecided lists a seat's parked mail that can be sent again and has not been replayed or
// dropped, in the order in which it arrived, as many as one mutation takes. It skips mail that was too large
// to be kept whole, and mail that the log has dropped by age since: either would have the others
// refused too. It also skips the mail of cancelled work, since a replay begins a new chain.
func (o *Operator) undecided(ctx context.Context, handle string) ([]uint64, error) {
	dead, err := o.Store.Stream(events.StreamDead).Info(ctx)
	if err != nil {
		return nil, err
	}
	var whole []projections.Parked
	var clipped, ofCancelled int
	err = o.Views.View(func(r projections.View) error {
		for before := uint64(0); ; {
			page, err := r.Parked(handle, false, before, projections.MaxPage)
			if err != nil {
				return err
			}
			for _, p := range page.Items {
				_, cancelled, err := r.Cancellation(events.ChainToken(p.ChainOfWork()))
				if err != nil {
					return err
				}

				switch before = p.Position; {
				case p.Position < dead.First:
				case cancelled:
					ofCancelled++
				case p.Clipped:
					clipped++
				default:
					whole = append(whole, p)
				}
			}
			if !page.More {
				return nil
			}
		}
	})
	switch {
	case err != nil || len(whole) > 0:
	case clipped > 0:
		err = errcode.New(errcode.Clipped, "none of the %d parked mail of %s was kept whole: have it sent with a new id, smaller if it was too large, and drop it", clipped, handle)
	case ofCancelled > 0:
		err = errcode.New(errcode.NothingParked, "the parked mail of %s belongs to cancelled work: drop it, or name its position to run it all the same", handle)
	default:
		err = errcode.New(errcode.NothingParked, "%s has no parked mail to decide about; `tenure inbox parked %s --decided` lists what was replayed or dropped", handle, handle)
	}

	slices.SortFunc(whole, func(a, b projections.Parked) int {
		return cmp.Or(cmp.Compare(a.Arrival(), b.Arrival()), cmp.Compare(a.Position, b.Position))
	})
	var positions []uint64
	for _, p := range whole[:min(len(whole), graph.MaxDecided)] {
		positions = append(positions, p.Position)
	}

	return positions, err
}

// decideParked first tries do on every record, so that a refusal has changed nothing, and then
// does it. It returns the position of the first event.
func (o *Operator) decideParked(ctx context.Context, handle string, positions []uint64, do func(dead events.Recorded, try bool) (uint64, error)) (uint64, error) {
	records := make([]events.Recorded, len(positions))
	for i, position := range positions {
		var err error
		if records[i], err = broker.RecordAt(ctx, o.Store, events.StreamDead, position); err != nil && !errors.Is(err, events.ErrNotFound) {
			return 0, err
		}
		if p, is := records[i].Event.(events.MailParked); !is || p.Handle != handle {
			return 0, errcode.New(errcode.UnknownMail, "no mail of %s is parked at %d; `tenure inbox parked %s` lists what is, and `tenure inbox drop --waiting` drops what still waits", handle, position, handle)
		}
		if _, err := do(records[i], true); err != nil {
			return 0, err
		}
	}
	first := uint64(0)
	for i, dead := range records {
		err := inTime(ctx)
		var position uint64
		if err == nil {
			position, err = do(dead, false)
		}
		if err != nil && i > 0 {
			return 0, fmt.Errorf("%w: %d of %d were decided about before this: %w", events.ErrUnknown, i, len(records), err)
		}
		if err != nil {
			return 0, err
		}
		if i == 0 {
			first = position
		}
	}
	return first, nil
}

// dropMail has the inbox of a seat that runs here set waiting mail aside, and then drops it like parked
// mail.
func (o *Operator) dropMail(ctx context.Context, by operation.Act, a busArgs) (done graph.Done, err error) {
	mail, err := o.Pauses.Inboxes.Drop(ctx, a.Handle, a.Epoch, a.Mail, "dropped by "+by.Actor+": "+by.Reason)
	for _, p := range mail {
		position, failed := o.giveUp(ctx, by, p)
		if failed != nil {
			return done, errors.Join(err, fmt.Errorf("%w: no turn runs on it, but `tenure inbox parked %s` may still list it as undecided: %w", events.ErrUnknown, a.Handle, failed))
		}
		if done.Position == 0 {
			done.Position = position
		}
	}
	return done, err
}

func (o *Operator) giveUp(ctx context.Context, by operation.Act, p events.MailParked) (uint64, error) {
	msg, err := broker.FactsOf(o.Store, events.StreamDead).Last(ctx, o.Store.Subjects().Dead(p.Handle, p.Key()))
	if err != nil {
		return 0, err
	}
	dead, err := events.Decode(o.Store.Subjects(), msg)
	if err != nil {
		return 0, err
	}
	return o.Shell.Drop(ctx, dead, by.Reason, by.Actor)
}
