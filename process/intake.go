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

// parkedOwner is the worker's hook of that name. The view may lag or be rebuilt, so DEAD's leader is asked for what the
// view has not read. Only mail whose id is among those records waits for the view, which alone knows whether an
// operator has replayed or dropped them.
func (n *Node) parkedOwner(ctx context.Context, handle, id string, before uint64) (mailid.Owner, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, broker.DefaultTimeout)
	defer cancel()

	a := answers{n}
	in := intake.Intake{Subjects: n.Store.Subjects(), Events: a, View: a.View}
	read := n.Views.Copy(events.StreamDead).Position // before the view is asked, so that no record falls between
	switch owner, parked, err := in.ParkedOwner(ctx, handle, id, before); {
	case errors.Is(err, projections.ErrNotServed):
		read = 0
	case err != nil || parked:
		return owner, parked, err
	}

	unread, err := n.lastParkedWith(ctx, handle, id, before, read)
	if err != nil || unread == 0 {
		return mailid.Owner{}, false, err
	}
	if err := n.Views.AwaitPosition(ctx, events.StreamDead, unread); err != nil {
		return mailid.Owner{}, false, err
	}

	return in.ParkedOwner(ctx, handle, id, before)
}

// lastParkedWith returns the position in DEAD, behind read, of the newest mail that lay before a position of MAIL and
// was parked as the owner of id. It is 0 if there is none.
func (n *Node) lastParkedWith(ctx context.Context, handle, id string, before, read uint64) (position uint64, _ error) {
	for r, err := range broker.FactsOf(n.Store, events.StreamDead).After(ctx, n.Store.Subjects().Dead(handle, "*"), read) {
		if err != nil {
			return 0, err
		}

		p, _ := r.Event.(events.MailParked)
		if ownsID := p.EventID == id && p.Reason != mailid.InUse; ownsID && p.MailSeq < before {
			position = r.Seq
		}
	}

	return position, nil
}
