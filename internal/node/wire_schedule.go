package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel/schedule"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/projections"
)

// wireSchedules fires schedules. Its duty is claimed only while the company has some, so other fleets pay nothing for it.
func (n *Node) wireSchedules(posture *posture.Monitor) module {
	s := &schedule.Scheduler{Fleet: scheduledFleet{n}, Writer: n.shell, TTL: n.Store.LeaseTTL(), Now: time.Now, Log: n.Log}
	s.LostUntil = broker.RestorationOf(n.Store).LostUntil
	scheduled := perRevision(n, func(c company.Company) bool {
		return slices.ContainsFunc(c.Roles, func(r company.Role) bool { return len(r.Schedules) > 0 })
	})
	ready := func() bool { return posture.State().Schedules() && scheduled() }
	return module{
		duties: []duty.Duty{{Name: "scheduler", Every: schedule.Interval, Tick: s.Tick, Ready: ready}},
		retain: func(ctx context.Context) error {
			return schedule.Prune(ctx, n.Store.Stream(events.StreamFleet), n.Store.Subjects())
		},
		api: func(d *graph.Deps) { d.Schedules = n.shell },
	}
}

// scheduledFleet implements schedule.Fleet.
type scheduledFleet struct{ n *Node }

func (f scheduledFleet) InForce() (company.Company, uint64) { return f.n.roster.InForce() }

// Revision returns an empty company for an older revision that is gone, or that this build cannot read.
func (f scheduledFleet) Revision(ctx context.Context, revision uint64) (company.Company, time.Time, error) {
	var row projections.Company
	err := f.n.view(func(r projections.Reader) (err error) {
		row, _, err = r.CompanyRevision(revision)
		return err
	})
	switch current, inForce := f.InForce(); {
	case err != nil:
		return company.Company{}, row.At, err
	case row.Position == 0:
		return company.Company{}, row.At, errors.New("this node's view does not have it yet")
	case revision == inForce:
		return current, row.At, nil
	}
	r, err := broker.RecordAt(ctx, f.n.Store, events.StreamFleet, row.Position)
	if errors.Is(err, events.ErrNotFound) {
		err = nil
	}
	applied, _ := r.Event.(events.CompanyApplied)
	c, _ := roster.Read(applied)
	return c, row.At, err
}

func (f scheduledFleet) AllFired(ctx context.Context) (all []events.ScheduleFired, _ error) {
	subjects := f.n.Store.Subjects()
	msgs, err := broker.FactsOf(f.n.Store, events.StreamFleet).LastPerSubject(ctx, subjects.Schedule("*", "*"))
	for _, msg := range msgs {
		r, _ := events.Decode(subjects, msg) // an unreadable record fails its own schedule, when that is due
		if e, ok := r.Event.(events.ScheduleFired); ok {
			all = append(all, e)
		}
	}
	return all, err
}

// BrokerTime reads the newest event of any node's presence, which each node renews three times a TTL.
func (f scheduledFleet) BrokerTime(ctx context.Context) (time.Time, error) {
	msg, err := f.n.Store.Stream(events.StreamFleet).Last(ctx, f.n.Store.Subjects().Families(events.KindNode))
	return msg.At, err
}

func (f scheduledFleet) Paused(handle string) (paused bool, err error) {
	err = f.n.view(func(r projections.Reader) error {
		s, _, err := r.Seat(handle)
		paused = s.Paused != nil
		return err
	})
	return paused, err
}

func (f scheduledFleet) Unfinished(ctx context.Context, handle string, after uint64, limit int) (all []schedule.Sent, _ error) {
	waiting, _, _, _, err := newInboxReader(f.n).Waiting(ctx, handle, after, limit)
	for _, w := range waiting {
		all = append(all, schedule.Sent{ID: w.Mail.ID, Seq: w.Message.Seq})
	}
	return all, err
}
