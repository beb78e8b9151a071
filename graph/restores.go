package graph

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// restoreAfter returns the first restore after a position of FLEET, or nil. A restore begins with a marker that names it
// as the actor, right after the backup's last event.
func (r *reading) restoreAfter(ctx context.Context, position uint64) (*model.Restore, error) {
	const markersOfARestore = 2 // the second has no actor
	var markers projections.Page[uint64]
	err := r.read(ctx, func(reader projections.Reader) (err error) {
		written := projections.EventFilter{Node: events.RestoreActor, Types: []string{events.NameStreamMarked}}
		markers, err = reader.EventsBehind(written, position, markersOfARestore)
		return err
	})
	if err != nil {
		return nil, err
	}

	read, err := r.deps.eventsAt(ctx, markers.Items)
	for _, marker := range read {
		if marker.Meta.Actor != events.RestoreActor {
			continue
		}
		backupAt, _, err := r.stampAt(ctx, marker.Seq-1)
		if err != nil {
			return nil, err
		}
		return &model.Restore{BackupAt: backupAt, RestoredAt: marker.At.UTC(), Position: model.Position(marker.Seq), Reason: text(marker.Meta.Reason)}, nil
	}

	return nil, err
}

// lostTo returns the restore that lost an instant, or nil. position is what the instant resolves to. Only a time can be
// lost, since each position names an event of the restored log.
func (r *reading) lostTo(ctx context.Context, at model.PointInTime, position uint64) (*model.Restore, error) {
	if at.Time == nil {
		return nil, nil
	}
	restore, err := r.restoreAfter(ctx, position)
	if restore == nil || !at.Time.After(restore.BackupAt) {
		return nil, err
	}
	return restore, nil
}

// restoreWithin returns the restore between a tenure's claim and its end, or nil. A restore fences all tenures in force.
func (r *reading) restoreWithin(ctx context.Context, claimed, ended uint64) (*model.Restore, error) {
	restore, err := briefly(ctx, r, func(ctx context.Context) (*model.Restore, error) { return r.restoreAfter(ctx, claimed) })
	if restore == nil || uint64(restore.Position) > ended {
		return nil, err
	}
	return restore, nil
}

// Restores lists all restores. Each took an operator and an outage, so they are few.
func (fleetResolver) Restores(ctx context.Context, _ *model.Fleet) ([]*model.Restore, error) {
	all := []*model.Restore{}
	for after := uint64(0); ; {
		restore, err := readingOf(ctx).restoreAfter(ctx, after)
		if restore == nil {
			return all, err
		}
		all = append(all, restore)
		after = uint64(restore.Position)
	}
}
