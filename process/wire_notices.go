package process

import (
	"context"
	"net/http"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/notify"
	"github.com/seat-tenure/tenure/projections"
)

// wireNotices tells people of the jobs that wait for them, takes their decisions, and ends the waits that last too long.
func (n *Node) wireNotices() module {
	jobs, a := n.jobAccess(), answers{n}
	standIn := &notify.StandIn{Unserved: n.noticesUnserved, CanSend: func(ctx context.Context) error { return n.notices.Check(ctx) }}
	n.notices = &notify.Service{
		Sender: &notify.Sender{
			Company: n.company, Secret: n.cachedSecrets.Get, Outbox: n.channels.Outbox, Slack: n.slackDirect,
			Email: &email.Mailer{Access: email.Access{Secret: n.cachedSecrets.Get, Dial: n.EmailDial}, Company: n.company},
		},
		Records: n.shell, Jobs: jobs, Log: n.Log,
		Marks: func(ctx context.Context, person string, of []job.Record) ([][]string, error) {
			return graph.MarkTexts(ctx, graph.Deps{Views: a, Host: n.host, Company: a, Inboxes: newInboxReader(n), Jobs: jobs}, person, of)
		},
		Background: func(ctx context.Context, person string, j job.Record) (job.Background, error) {
			return graph.JobBackground(ctx, graph.Deps{Views: a, Host: n.host, Jobs: jobs, Records: n.turnRecords()}, person, j)
		},
		Decide: func(ctx context.Context, d job.Decision) error {
			op := graph.DecideJob{ID: d.ID, Verb: string(d.Verb), Text: d.Text, Launch: d.Launch, Named: d.Named}
			_, err := n.operator.Operate(ctx, graph.Act{Actor: d.By, Reason: d.Reason}, op)
			return err
		},
		Sends:   func(handle string) bool { return n.host.Has(handle) || standIn.Active() },
		Current: func() bool { return !n.posture.State().Withdrawn() },
	}
	n.shell.ScreenMail(n.notices.ScreenMail)
	limited := perRevision(n, func(c company.Company) (handles []string) {
		for _, r := range c.Roles {
			if r.DecideWithin > 0 {
				handles = append(handles, r.Handle)
			}
		}
		return handles
	})
	ready := func() bool { return standIn.Ready() && n.posture.State().Schedules() }
	return module{
		duties: []duty.Duty{{Name: "notices", Every: notify.StandInInterval, Tick: standIn.Tick, Ready: ready}},
		loops:  []task{n.notices.Run, standIn.Run, func(ctx context.Context) error { return n.jobs.EndOverdue(ctx, limited) }},
		pages:  map[string]http.Handler{"decide": n.notices.Pages()},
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
