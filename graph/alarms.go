package graph

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

// Alarms lists what keeps failing, as far as the caller may know of it.
func (q queryResolver) Alarms(ctx context.Context) ([]*model.Alarm, error) {
	return q.deps.alarmsShown(ctx)
}

func (d *Deps) alarmsShown(ctx context.Context) ([]*model.Alarm, error) {
	all, err := d.alarms(ctx)
	if err != nil {
		return nil, err
	}

	out := make([]*model.Alarm, len(all))
	for i, a := range all {
		out[i] = &model.Alarm{
			ID: a.ID(), Kind: string(a.Kind), Handle: text(a.Seat), Node: text(a.Node), Name: text(a.Name),
			Status: a.Status, Since: a.Since, Text: a.Text(), Link: a.Link(),
		}
	}

	return out, nil
}

// Alarms lets the rest of the fleet be shown while they cannot be read.
func (f fleetResolver) Alarms(ctx context.Context, _ *model.Fleet) ([]*model.Alarm, error) {
	all, _ := f.deps.alarmsShown(ctx) // null says that they are not known
	return all, nil
}

// MarkAlarmSeen ends an alarm. One that the caller may not see is like one that does not exist.
func (m mutationResolver) MarkAlarmSeen(ctx context.Context, id string) (bool, error) {
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return false, err
	}
	defer end()

	all, err := m.deps.alarms(ctx)
	if err != nil || !slices.ContainsFunc(all, func(a alarm.Alarm) bool { return a.ID() == id }) {
		return false, err
	}

	return true, m.deps.Alarms.MarkSeen(ctx, id, actorOf(ctx))
}

func (d *Deps) alarms(ctx context.Context) ([]alarm.Alarm, error) {
	if d.Alarms == nil {
		return nil, model.Unavailablef("only running nodes know the alarms")
	}
	all, err := d.Alarms.List(ctx)
	if err != nil {
		return nil, err
	}

	if who := callerOf(ctx); who.role == RoleDecide {
		all = slices.DeleteFunc(all, func(a alarm.Alarm) bool { return a.Call.Approver != who.name && a.Call.Asked != who.name })
	}

	return visible(ctx, all, func(a alarm.Alarm) string { return a.Seat }), nil // that of a node has no seat
}
