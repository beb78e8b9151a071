package graph

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
)

// Alarms lists what keeps failing, as far as the caller may know of it.
func (q queryResolver) Alarms(ctx context.Context) ([]*model.Alarm, error) {
	all, err := q.alarms(ctx)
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

// MarkAlarmSeen ends an alarm. One that the caller may not see is like one that does not exist.
func (m mutationResolver) MarkAlarmSeen(ctx context.Context, id string) (bool, error) {
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return false, err
	}
	defer end()

	all, err := m.alarms(ctx)
	if err != nil || !slices.ContainsFunc(all, func(a alarm.Alarm) bool { return a.ID() == id }) {
		return false, err
	}

	return true, m.deps.Hooks.Alarms.MarkSeen(ctx, id, actorOf(ctx))
}

func (r *resolver) alarms(ctx context.Context) ([]alarm.Alarm, error) {
	if r.deps.Hooks.Alarms == nil {
		return nil, model.Unavailablef("only running nodes know the alarms")
	}
	all, err := r.deps.Hooks.Alarms.List(ctx)
	if err != nil {
		return nil, err
	}

	if who := callerOf(ctx); who.role == RoleDecide {
		all = slices.DeleteFunc(all, func(a alarm.Alarm) bool { return a.Call.Approver != who.name && a.Call.Asked != who.name })
	}

	return visible(ctx, all, func(a alarm.Alarm) string { return a.Seat }), nil // that of a node has no seat
}
