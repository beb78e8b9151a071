package graph

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// Holding is HolderAt, judged by what is known of lapses and restores.
func (q queryResolver) Holding(ctx context.Context, handle string, at *model.PointInTime) (*model.Holding, error) {
	if err := token("handle", handle); err != nil {
		return nil, err
	}
	r := readingOf(ctx)
	instant := model.PointInTime{Position: &r.asOf.Position}
	if at != nil {
		instant = *at
	}
	held, err := r.holderAt(ctx, handle, instant)
	if err != nil {
		return nil, err
	}

	switch restore, err := r.lostTo(ctx, instant, held.Position); {
	case err != nil:
		return nil, err
	case restore != nil:
		why := fmt.Sprintf("a backup of %s was restored at %s, and what happened in between is lost", inWords(restore.BackupAt), inWords(restore.RestoredAt))
		return &model.Holding{Certainty: model.CertaintyUnknown, Why: why, Restore: restore}, nil
	case at == nil && r.asOf.Copy != model.CopyStateCurrent:
		return staleHolding(held), nil
	case held.Tenure == nil:
		return &model.Holding{Certainty: model.CertaintyFree, Why: "no node held the seat"}, nil
	}

	lapse, _, err := r.lapseOf(ctx, *held.Tenure)
	if err != nil {
		return nil, err
	}
	when := q.deps.present()
	if at != nil && lapse != nil {
		if when, err = r.timeOf(ctx, *at); err != nil {
			return nil, err
		}
	}

	return holdingOf(*held.Tenure, lapse, when), nil
}

// staleHolding is the answer about the present of a node that may lack the newest events.
func staleHolding(held projections.Holding) *model.Holding {
	out := &model.Holding{Certainty: model.CertaintyUnknown, Why: "this node may lack the newest events; ask again, or ask another node"}
	if held.Tenure != nil {
		out.Tenure = tenureOf(*held.Tenure)
	}
	return out
}

// holdingOf judges a time within a tenure.
func holdingOf(t projections.Tenure, lapse *model.Lapse, at time.Time) *model.Holding {
	out := &model.Holding{Tenure: tenureOf(t)}

	switch livenessAt(lapse, at) {
	case events.Live:
		out.Certainty = model.CertaintyHeld
		out.Why = t.NodeID() + " held the seat"
	case events.Lapsed:
		out.Certainty = model.CertaintyLapsed
		out.Why = fmt.Sprintf("the lease of %s had lapsed by %s, and no node had taken the seat over yet", t.NodeID(), inWords(*lapse.LapsedBy))
	default:
		out.Certainty = model.CertaintyUnknown
		out.Why = fmt.Sprintf("no other node held the seat, but %s is not known to have renewed its lease after %s", t.NodeID(), inWords(lapse.HeldUntil))
	}

	return out
}

func inWords(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// timeOf returns the time of an instant that has been resolved.
func (r *reading) timeOf(ctx context.Context, at model.PointInTime) (time.Time, error) {
	if at.Time != nil {
		return *at.Time, nil
	}
	stamp, _, err := r.stampAt(ctx, uint64(*at.Position))
	return stamp, err
}

type tenureResolver struct{}

// Lapse reads the evidence from the log.
func (tenureResolver) Lapse(ctx context.Context, t *model.Tenure) (*model.Lapse, error) {
	if orZero(t.End) == model.TenureEndReleased {
		return nil, nil
	}
	r := readingOf(ctx)
	held, err := r.holderAt(ctx, t.Handle, model.PointInTime{Position: &t.ClaimedPosition})
	if held.Tenure == nil {
		return nil, err
	}
	lapse, _, err := r.lapseOf(ctx, *held.Tenure)
	return lapse, err
}

// Restore finds the restore that fenced a tenure.
func (tenureResolver) Restore(ctx context.Context, t *model.Tenure) (*model.Restore, error) {
	if orZero(t.End) != model.TenureEndFenced {
		return nil, nil
	}
	return readingOf(ctx).restoreWithin(ctx, uint64(t.ClaimedPosition), uint64(*t.EndedPosition))
}

func holdingCosts(c *generated.ComplexityRoot) {
	c.Query.Holding = func(child int, _ string, _ *model.PointInTime) int { return child + 8*costLogRead }
	c.Fleet.Restores = func(child int) int { return child + costReply }
	c.Tenure.Lapse = func(child int) int { return child + 3*costLogRead }
	c.Tenure.Restore = func(child int) int { return child + 2*costLogRead }
}
