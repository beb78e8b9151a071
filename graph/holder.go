package graph

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// HolderAt answers who held a seat at an instant, by the log's order alone.
func (q queryResolver) HolderAt(ctx context.Context, handle string, at model.PointInTime) (*model.Tenure, error) {
	if err := token("handle", handle); err != nil {
		return nil, err
	}
	held, err := readingOf(ctx).holderAt(ctx, handle, at)
	if err != nil || held.Tenure == nil {
		return nil, err
	}
	return tenureOf(*held.Tenure), nil
}

func (r *reading) holderAt(ctx context.Context, handle string, at model.PointInTime) (held projections.Holding, err error) {
	err = r.read(ctx, func(reader projections.Reader) error {
		position, err := r.resolve(reader, "at", at)
		if err == nil {
			held, err = reader.HolderAt(handle, projections.AtPosition(position))
		}
		return err
	})
	return held, err
}

// resolve is the position that an argument names. A copy that may lack events does not answer for a time
// after the newest that it has: the log may have another one by then. Renewals come all the time, so the
// copy of a fleet at rest has a new event as well.
func (r *reading) resolve(reader projections.EventReader, argument string, at model.PointInTime) (uint64, error) {
	instant, err := r.deps.instantOf(argument, at)
	if err != nil {
		return 0, err
	}
	if at.Time != nil && r.asOf.Copy != model.CopyState(projections.CopyCurrent) && (r.asOf.AsOf == nil || at.Time.After(*r.asOf.AsOf)) {
		return 0, &projections.NotYetError{Position: uint64(r.asOf.Position)}
	}
	return reader.Resolve(instant)
}

// instantOf reads an argument that names an instant of the fleet log.
func (d *Deps) instantOf(argument string, at model.PointInTime) (projections.PointInTime, error) {
	switch {
	case (at.Time == nil) == (at.Position == nil):
		return projections.PointInTime{}, model.Badf(argument, "write either time or position")
	case at.Time != nil:
		return projections.AtTime(*at.Time), d.past(argument, *at.Time)
	default:
		return projections.AtPosition(uint64(*at.Position)), nil
	}
}

// clocksDiffer is how far the clock of a caller may be ahead of ours.
const clocksDiffer = time.Minute

// past refuses a time about which nothing is known: one in the future, or after the end of a history that ended.
func (d *Deps) past(argument string, at time.Time) error {
	switch {
	case d.Ended.IsZero() && at.After(d.Now().Add(clocksDiffer)):
		return model.Badf(argument, "%s is in the future; write a time in the past", at.UTC().Format(time.RFC3339))
	case !d.Ended.IsZero() && at.After(d.Ended):
		return model.Badf(argument, "the history ends at %s, before %s; write an earlier time", d.Ended.UTC().Format(time.RFC3339Nano), at.UTC().Format(time.RFC3339Nano))
	}
	return nil
}
