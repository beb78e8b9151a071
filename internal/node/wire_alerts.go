package node

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/channel/notify/alert"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/projections"
)

// wireAlerts tells company.alerts of what needs a person. Its duty is claimed only while the company names somebody.
func (n *Node) wireAlerts(sender *notify.Sender, meter *meter.Meter, allowances allowances, alarms *alarm.Board, posture *posture.Monitor) module {
	if !slices.Contains(n.Config.Node.Roles, roleWorkers) {
		return module{}
	}
	a := answers{n}
	sources := alert.Sources{
		View: n.view, Copy: a.Copy, Liveness: a.livenessByTTL, Usage: meter.Overview, Jobs: n.newJobReader().Summaries, Cursors: n.failingCursors,
		Allowances: allowances.Recent, Alarms: alarms.List, URL: func() string { return n.company().URL },
	}
	d := &alert.Duty{
		Observe: sources.Observe, People: func() []string { return n.company().Alerts }, CanSend: sender.Check, Log: n.Log,
		State: fleetstate.Cell[alert.State]{Broker: n.Store, Name: "alerts", Gate: n.gate.Pass},
		Send: func(ctx context.Context, person string, m alert.Digest) bool {
			again, _ := sender.Send(ctx, notify.Message{ID: m.ID, Person: person, Subject: m.Subject, Text: m.Text, At: m.At}) // the outbox logs a failure
			return again.IsZero()
		},
	}
	ready := func() bool { return d.Ready() && posture.State().Schedules() }
	return module{loops: []task{d.Run}, duties: []duty.Duty{{Name: "alerts", Every: alert.Interval, Tick: d.Tick, Ready: ready}}}
}

// failingCursors implements alert.Sources.Cursors.
func (n *Node) failingCursors(ctx context.Context) (map[string]*events.CursorSnapshot, error) {
	inboxes := newInboxReader(n)
	handles, err := inboxes.Failing(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]*events.CursorSnapshot{}
	for some := range slices.Chunk(handles, projections.MaxPage) {
		cursors, err := inboxes.Cursors(ctx, some)
		if err != nil {
			return nil, err
		}
		for handle, c := range cursors {
			if all[handle] = nil; !c.Lost {
				all[handle] = &c.CursorSnapshot
			}
		}
	}
	return all, nil
}
