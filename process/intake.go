package process

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/work/intake"
	"github.com/seat-tenure/tenure/internal/work/live"
	"github.com/seat-tenure/tenure/internal/work/mailid"
	"github.com/seat-tenure/tenure/projections"
)

// newIntake returns a way in for mail that somebody waits for, as a channel needs it.
func (n *Node) newIntake(previews *live.Hub, jobs jobReader) *intake.Intake {
	a := answers{n}
	return &intake.Intake{
		Self: n.self, Subjects: n.Store.Subjects(), Company: a, Mail: n.shell, Completions: a, Events: a, View: a.View,
		Jobs: jobs, Previews: previews, Resent: intake.MaybeResent(n.shell, newInboxReader(n).mailAfter),
	}
}

// parkedOwner is the worker's hook of that name. A seat does not wait for a view that is being rebuilt: if the parked
// mail is replayed later, it is parked again, and gets no reply of another.
func (n *Node) parkedOwner(ctx context.Context, handle, id string, before uint64) (mailid.Owner, bool, error) {
	a := answers{n}
	in := intake.Intake{Subjects: n.Store.Subjects(), Events: a, View: a.View}
	owner, parked, err := in.ParkedOwner(ctx, handle, id, before)
	if errors.Is(err, projections.ErrNotServed) {
		return mailid.Owner{}, false, nil
	}

	return owner, parked, err
}

// awaitParked is the worker's hook of that name. Like parkedOwner, it does not wait for a view that is being rebuilt.
func (n *Node) awaitParked(ctx context.Context, handle, id, key string) error {
	err := n.Views.View(func(v projections.View) error {
		_, err := v.ParkedUnder(handle, id, 1) // a copy that is not served refuses only when it is read

		return err
	})
	if errors.Is(err, projections.ErrNotServed) {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, broker.DefaultTimeout)
	defer cancel()

	record, err := broker.FactsOf(n.Store, events.StreamDead).Last(ctx, n.Store.Subjects().Dead(handle, key))
	if err != nil {
		return err
	}

	return n.Views.AwaitPosition(ctx, events.StreamDead, record.Seq)
}
