package graph

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// No event says that a node has died: its renewals just stop, and they are pruned soon after. So the end of such a
// lease is told as two bounds, from whatever evidence is left.

const (
	heartbeatsPerTTL = 3
	// A taker's log clock notices an event within takerLag, and tells ages of up to about takerTTLs leases apart.
	takerLag  = time.Second
	takerTTLs = 3
)

// leaseEvidence is what is on record about the last renewal of a tenure.
type leaseEvidence struct {
	ttl     time.Duration
	alive   time.Time // the holder had the lease until then at least
	renewed time.Time // the stamp of the last renewal; zero if that is pruned
	over    time.Time // the lease is known to have been over then; zero if it is not
	// unseen is how old the last renewal was at least at the time over, by the taker's word; 0 if it does not say.
	unseen time.Duration
	// watched says that the taker ran when that renewal was stored, so that unseen is close to its true age.
	watched bool
}

// lapse returns the narrowest bounds that the evidence supports.
func (e leaseEvidence) lapse() *model.Lapse {
	heldUntil := e.alive
	lapsedBy := e.over

	switch {
	case !e.renewed.IsZero():
		heldUntil = laterOf(heldUntil, e.renewed)
		lapsedBy = e.renewed.Add(e.ttl)
	case e.unseen > 0:
		noticed := e.over.Add(-e.unseen)
		lapsedBy = noticed.Add(e.ttl)
		if e.watched && e.unseen < takerTTLs*e.ttl {
			heldUntil = laterOf(heldUntil, noticed.Add(-takerLag))
		}
	}

	if e.over.IsZero() {
		return &model.Lapse{HeldUntil: heldUntil.UTC()}
	}
	if lapsedBy.After(e.over) { // a node that restarts takes its seats back at once
		lapsedBy = e.over
	}

	return &model.Lapse{HeldUntil: heldUntil.UTC(), LapsedBy: new(laterOf(lapsedBy, heldUntil).UTC())}
}

func laterOf(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// livenessAt judges a tenure's lease at a time within the tenure. l is nil if it has not run out.
func livenessAt(l *model.Lapse, at time.Time) events.Liveness {
	switch {
	case l == nil, !at.After(l.HeldUntil):
		return events.Live
	case l.LapsedBy != nil && !at.Before(*l.LapsedBy):
		return events.Lapsed
	}
	return events.LivenessUnknown
}

// lapseOf returns how a tenure's lease ran out, with the lease's TTL. It returns nil if nothing says that it did.
func (r *reading) lapseOf(ctx context.Context, t projections.Tenure) (_ *model.Lapse, ttl time.Duration, err error) {
	e := leaseEvidence{alive: laterOf(t.ClaimedAt, orZero(t.EstablishedAt))}

	var ranOut bool
	switch {
	case t.Ended == nil:
		ranOut, err = r.readOverdue(ctx, t, &e)
	case t.Ended.End == projections.EndLapsed:
		ranOut = true
		err = r.readTakeover(ctx, t, &e)
	}
	if err != nil || !ranOut {
		return nil, 0, err
	}

	return e.lapse(), e.ttl, nil
}

// readTakeover completes e from the claim that took t over.
func (r *reading) readTakeover(ctx context.Context, t projections.Tenure, e *leaseEvidence) error {
	claims, err := r.deps.eventsAt(ctx, []uint64{t.Claimed, t.Ended.Position})
	if err != nil {
		return err
	}
	own, _ := claims[0].Event.(events.LeaseClaimed)
	taker, _ := claims[1].Event.(events.LeaseClaimed)
	e.ttl = own.TTL.Duration()
	e.over = t.Ended.At

	// If the taker saw only the claim, the renewals may have been pruned, and the claim's age says nothing of theirs.
	if taker.Over == nil || taker.Over.LastSeq <= t.Claimed {
		return nil
	}
	stamp, exact, err := r.stampAt(ctx, taker.Over.LastSeq)
	if err != nil || exact {
		e.renewed = stamp
		return err
	}

	started, err := r.newestBefore(ctx, projections.EventFilter{Node: taker.Owner.NodeID(), Types: []string{"node-claimed"}}, t.Ended.Position)
	e.alive = laterOf(e.alive, stamp)
	e.unseen = taker.Over.Unseen.Duration()
	e.watched = started > 0 && started < taker.Over.LastSeq && taker.Owner != t.Owner

	return err
}

// readOverdue reports whether a tenure in force has missed a renewal, and then completes e.
func (r *reading) readOverdue(ctx context.Context, t projections.Tenure, e *leaseEvidence) (bool, error) {
	known, err := r.roster()
	if err != nil {
		return false, err
	}
	var seat projections.Seat
	err = r.read(ctx, func(reader projections.Reader) (err error) {
		seat, _, err = reader.Seat(t.Handle)
		return err
	})
	if err != nil || seat.Holder == nil {
		return false, err
	}

	liveness := r.tenureLiveness(seat.Holder)
	if _, silent := known.silent[t.Owner]; liveness == events.Live && !silent && r.deps.Ended.IsZero() {
		return false, nil // the usual case needs no read of the log
	}
	last, err := r.newestOn(ctx, r.deps.Subjects.Renewal(events.SeatLease(t.Handle)))
	if err != nil && !errors.Is(err, errNoLogReads) {
		return false, err
	}
	if renewal, is := last.Event.(events.LeaseRenewed); is && renewal.Epoch == t.Epoch {
		e.renewed = last.At
	} else if wrote := r.deps.Hooks.LastWrote; wrote != nil {
		e.alive = laterOf(e.alive, wrote(t.Owner))
	}

	now := r.deps.present()
	e.ttl = seat.Holder.TTL.Duration()
	if liveness == events.Lapsed {
		e.over = now
	}

	return liveness == events.Lapsed || now.Sub(laterOf(e.alive, e.renewed)) > e.ttl/heartbeatsPerTTL, nil
}

// stampAt returns when the event at a position of FLEET was stored. If it is pruned, exact is false, and the time is that
// of the nearest older event, or zero.
func (r *reading) stampAt(ctx context.Context, position uint64) (_ time.Time, exact bool, _ error) {
	found, err := r.deps.Events.GetEach(ctx, events.StreamFleet, []uint64{position})
	if err != nil {
		return time.Time{}, false, err
	}
	if len(found) == 1 {
		return found[0].At.UTC(), true, nil
	}

	older, err := r.newestBefore(ctx, projections.EventFilter{}, position)
	if err != nil || older == 0 {
		return time.Time{}, false, err
	}
	read, err := r.deps.eventsAt(ctx, []uint64{older})
	if err != nil {
		return time.Time{}, false, err
	}

	return read[0].At.UTC(), false, nil
}

// newestBefore returns the position of the newest such event before another; 0 if there is none.
func (r *reading) newestBefore(ctx context.Context, f projections.EventFilter, before uint64) (position uint64, err error) {
	err = r.read(ctx, func(reader projections.Reader) error {
		page, err := reader.Events(f, before, 1)
		if len(page.Items) > 0 {
			position = page.Items[0]
		}
		return err
	})
	return position, err
}

var errNoLogReads = model.Unavailablef("this program does not read the event log by subject")

// newestOn reads the newest event on a subject of FLEET that views do not follow. Its Event is nil if there is none.
func (r *reading) newestOn(ctx context.Context, subject string) (events.Recorded, error) {
	if r.deps.Hooks.LastOfFleet == nil {
		return events.Recorded{}, errNoLogReads
	}

	return briefly(ctx, r, func(ctx context.Context) (events.Recorded, error) {
		m, err := r.deps.Hooks.LastOfFleet(ctx, subject)
		switch {
		case errors.Is(err, events.ErrNotFound):
			return events.Recorded{}, nil
		case err != nil:
			return events.Recorded{}, err
		}
		return events.Decode(r.deps.Subjects, m)
	})
}
