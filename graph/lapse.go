package graph

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// No event says when a node died: its renewals just stop, and they are pruned soon after. So the end of such a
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
	ended   time.Time // the holder was proven to have ended then; zero if that is not known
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
	if !e.ended.IsZero() && lapsedBy.After(e.ended) {
		lapsedBy = e.ended
	}

	return &model.Lapse{HeldUntil: heldUntil.UTC(), LapsedBy: new(laterOf(lapsedBy, heldUntil).UTC())}
}

// overdueAt reports whether the evidence ends more than a heartbeat before a time.
func (e leaseEvidence) overdueAt(t time.Time) bool {
	return t.Sub(laterOf(e.alive, e.renewed)) > e.ttl/heartbeatsPerTTL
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

	ranOut, err := briefly(ctx, r, func(ctx context.Context) (bool, error) {
		switch {
		case t.Ended == nil:
			return r.readOverdue(ctx, t, &e)
		case t.Ended.End == projections.EndLapsed:
			return true, r.readTakeover(ctx, t, &e)
		case t.Ended.End == projections.EndFenced:
			return r.readFenced(ctx, t, &e)
		}
		return false, nil
	})
	if err != nil || !ranOut {
		return nil, 0, err
	}

	err = r.read(ctx, func(reader projections.Reader) error {
		n, _, err := reader.Node(t.NodeID())
		if err == nil {
			e.ended = n.EndOf(t.Owner).At
		}
		return err
	})

	return e.lapse(), e.ttl, err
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

	if revoked := orZero(taker.Over).Revoked; revoked != 0 {
		return r.readRevocation(ctx, t, own.Pulse, revoked, e)
	}

	return r.readUnseen(ctx, t, orZero(taker.Over), claims[1], e)
}

// readRevocation completes e from the revocation at a position, which has freed t. t names that pulse or an earlier one.
func (r *reading) readRevocation(ctx context.Context, t projections.Tenure, pulse, position uint64, e *leaseEvidence) error {
	found, err := r.deps.eventsAt(ctx, []uint64{position})
	if err != nil {
		return err
	}
	revoked, _ := found[0].Event.(events.PulseRevoked)
	e.ttl = revoked.TTL.Duration()
	e.over = found[0].At
	if revoked.Epoch != pulse { // the renewals of a later pulse say nothing of t
		return nil
	}

	return r.readUnseen(ctx, t, events.Over{LastSeq: revoked.LastSeq, Unseen: revoked.Unseen}, found[0], e)
}

// readUnseen completes e from the evidence of a lapse that a taker has given in an event.
func (r *reading) readUnseen(ctx context.Context, t projections.Tenure, over events.Over, taken events.Recorded, e *leaseEvidence) error {
	// If the taker saw only the claim, the renewals may have been pruned, and the claim's age says nothing of theirs.
	if over.LastSeq <= t.Claimed {
		return r.readLastWrite(ctx, t, e)
	}
	stamp, exact, err := r.stampAt(ctx, over.LastSeq)
	if err != nil || exact {
		e.renewed = stamp
		return err
	}

	taker := taken.Meta.Source
	started, err := r.newestBefore(ctx, projections.EventFilter{Node: taker.NodeID(), Types: []string{"node-claimed"}}, taken.Seq)
	if err != nil {
		return err
	}
	e.alive = laterOf(e.alive, stamp)
	e.unseen = over.Unseen.Duration()
	e.watched = started > 0 && started < over.LastSeq && taker != t.Owner

	return nil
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

	if known.unpulsed(seat.Holder) {
		return true, r.readRevocation(ctx, t, seat.Holder.Pulse, known.revoked[t.NodeID()].Position, e)
	}

	liveness := r.liveness(t.Owner)
	if _, silent := known.silent[t.Owner]; liveness == events.Live && !silent && r.deps.Ended.IsZero() {
		return false, nil // the usual case needs no read of the log
	}
	last, err := r.newestOn(ctx, r.deps.Subjects.Renewal(events.SeatLease(t.Handle)))
	if err != nil && !errors.Is(err, errNoLogReads) {
		return false, err
	}
	if renewal, is := last.Event.(events.LeaseRenewed); is && renewal.Epoch == t.Epoch {
		e.renewed = last.At
	} else if err := r.readLastWrite(ctx, t, e); err != nil {
		return false, err
	}

	now := r.deps.present()
	e.ttl = seat.Holder.TTL.Duration()
	if liveness == events.Lapsed {
		e.over = now
	}

	return liveness == events.Lapsed || e.overdueAt(now), nil
}

// readFenced reports whether a tenure's holder may have been dead before it was fenced, and then completes e.
func (r *reading) readFenced(ctx context.Context, t projections.Tenure, e *leaseEvidence) (bool, error) {
	claims, err := r.deps.eventsAt(ctx, []uint64{t.Claimed})
	if err != nil {
		return false, err
	}
	own, _ := claims[0].Event.(events.LeaseClaimed)
	e.ttl = own.TTL.Duration()
	e.over = t.Ended.At

	if e.renewed, err = r.deps.lastRenewal(ctx, t); err != nil {
		return false, err
	}
	if e.renewed.IsZero() {
		after, err := r.wroteAmong(ctx, t.Owner, func(reader projections.Reader, f projections.EventFilter) (projections.Page[uint64], error) {
			return reader.EventsBehind(f, t.Ended.Position, maxFences)
		})
		if err != nil || !after.IsZero() { // it outlived the fence
			return false, err
		}
		if err := r.readLastWrite(ctx, t, e); err != nil {
			return false, err
		}
	}

	restore, err := r.restoreWithin(ctx, t.Claimed, t.Ended.Position)
	if restore != nil { // later renewals were lost, not missed
		return e.overdueAt(restore.BackupAt), nil
	}

	return e.overdueAt(e.over), err
}

// lastRenewal returns the stamp of the last renewal of a tenure that has ended, or zero if none is kept. Later tenures
// renew on the same subject, so it bisects.
func (d *Deps) lastRenewal(ctx context.Context, t projections.Tenure) (stamp time.Time, _ error) {
	if d.NextOfFleet == nil {
		return stamp, nil
	}
	low := t.Claimed
	high := t.Ended.Position

	for from := low; low < high; from = low + (high-low)/2 { // mostly the first read shows that all are pruned
		switch m, err := d.NextOfFleet(ctx, d.Subjects.Renewal(events.SeatLease(t.Handle)), from); {
		case errors.Is(err, events.ErrNotFound), err == nil && m.Seq >= high:
			high = from
		case err != nil:
			return time.Time{}, err
		default:
			stamp = m.At
			low = m.Seq + 1
		}
	}

	return stamp, nil
}

// readLastWrite stands in for pruned renewals with the last event that the holder wrote in its tenure. It looks no further
// than the node's next claim of its presence, which follows a restart or a lapse.
func (r *reading) readLastWrite(ctx context.Context, t projections.Tenure, e *leaseEvidence) error {
	ended := orZero(t.Ended)
	wrote, err := r.wroteAmong(ctx, t.Owner, func(reader projections.Reader, f projections.EventFilter) (projections.Page[uint64], error) {
		back, err := reader.EventsBehind(projections.EventFilter{Node: f.Node, Types: []string{"node-claimed"}, UpTo: ended.Position}, t.Claimed, 1)
		switch {
		case err != nil:
			return back, err
		case len(back.Items) > 0:
			return reader.Events(f, back.Items[0], maxFences)
		}
		return reader.Events(f, ended.Position, maxFences)
	})
	e.alive = laterOf(e.alive, wrote)

	// Views lack some events, such as the calls in an archive.
	if last := r.deps.LastWrote; last != nil && (t.Ended == nil || last(t.Owner).Before(ended.At)) {
		e.alive = laterOf(e.alive, last(t.Owner))
	}

	return err
}

// wroteAmong returns the stamp of the newest event that a process wrote, among those of its node that find chooses; zero if
// it wrote none of them.
func (r *reading) wroteAmong(ctx context.Context, owner events.Incarnation, find func(projections.Reader, projections.EventFilter) (projections.Page[uint64], error)) (stamp time.Time, _ error) {
	var page projections.Page[uint64]
	err := r.read(ctx, func(reader projections.Reader) (err error) {
		page, err = find(reader, projections.EventFilter{Node: owner.NodeID()})
		return err
	})
	if err != nil {
		return stamp, err
	}

	read, err := r.deps.eventsAt(ctx, page.Items)
	for _, event := range read {
		if event.Meta.Source == owner {
			stamp = laterOf(stamp, event.At)
		}
	}

	return stamp, err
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
	if r.deps.LastOfFleet == nil {
		return events.Recorded{}, errNoLogReads
	}

	return briefly(ctx, r, func(ctx context.Context) (events.Recorded, error) {
		m, err := r.deps.LastOfFleet(ctx, subject)
		switch {
		case errors.Is(err, events.ErrNotFound):
			return events.Recorded{}, nil
		case err != nil:
			return events.Recorded{}, err
		}
		return events.Decode(r.deps.Subjects, m)
	})
}
