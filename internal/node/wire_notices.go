package node

import (
	"context"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/job/jobinfo"
	"github.com/seat-tenure/tenure/projections"
)

// wireNotices tells people of the jobs that wait for them, and takes their decisions.
func (n *Node) wireNotices(
	secrets secretReader, mail email.Access, outbox *channel.Outbox, slack notify.Editor, posture *posture.Monitor, memories jobinfo.Memories,
) (*notify.Service, module) {
	jobs, inboxes := n.newJobReader(), newInboxReader(n)
	sender := &notify.Sender{
		Company: n.company, Secret: secrets, Outbox: outbox, Slack: slack,
		Email: &email.Mailer{Access: mail, Company: n.company},
	}
	standIn := &notify.StandIn{Unserved: n.noticesUnserved, CanSend: sender.Check}
	notices := &notify.Service{
		Sender: sender, Records: n.shell, Jobs: jobs, Log: n.Log,
		Explainer: func(person string) notify.Explainer {
			return &jobinfo.Reader{
				Who: identity.OfPerson(person, identity.Decide), Company: n.company(), View: answers{n}.View, Jobs: jobs, Inbox: inboxes.OldestMail,
				Records: n.turnRecords(), Memories: memories, Now: time.Now,
			}
		},
		Decide: func(ctx context.Context, d job.Decision) error {
			op := operation.DecideJob{ID: d.ID, Verb: string(d.Verb), Text: d.Text, Launch: d.Launch, Named: d.Named, ByNotice: true}
			_, err := n.operator.Operate(ctx, operation.Act{Actor: d.By, Reason: d.Reason}, op)
			return err
		},
		Sends:   func(handle string) bool { return n.host.Has(handle) || standIn.Active() },
		Current: func() bool { return !posture.State().Withdrawn() },
	}
	n.shell.ScreenMail(notices.ScreenMail)
	ready := func() bool { return standIn.Ready() && posture.State().Schedules() }
	return notices, module{
		duties:   []duty.Duty{{Name: "notices", Every: notify.StandInInterval, Tick: standIn.Tick, Ready: ready}},
		loops:    []task{notices.Run, standIn.Run},
		pages:    map[string]http.Handler{"decide": notices.Pages()},
		linkPage: notices.Pages(), // with slots of its own, which the hooks listener cannot use up
		retain: func(ctx context.Context) error {
			return notify.Prune(ctx, n.Store.Stream(events.StreamFleet), n.Store.Subjects())
		},
	}
}

// noticesUnserved implements notify.StandIn.Unserved. A seat that nodes keep claiming and cannot start is unserved too.
func (n *Node) noticesUnserved(ctx context.Context) (bool, error) {
	handle := n.company().NoticesFrom
	if handle == "" {
		return false, nil
	}
	var row projections.Seat
	if err := n.view(func(r projections.Reader) (err error) { row, _, err = r.Seat(handle); return err }); err != nil {
		return false, err
	}
	if row.State() != projections.SeatHeld {
		return true, nil
	}
	_, held, err := n.liveLease(ctx, events.SeatLease(handle)) // the view does not know that a holder has died
	return !held, err
}
