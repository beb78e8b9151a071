package graph

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// ExplainPlacement judges one seat by the arithmetic that nodes place seats by.
func (q queryResolver) ExplainPlacement(ctx context.Context, handle string, without []string) (*model.PlacementExplanation, error) {
	if err := token("handle", handle); err != nil {
		return nil, err
	}
	if len(without) > maxNodes {
		return nil, model.Badf("without", "at most %d nodes can be taken away at once", maxNodes)
	}
	r := readingOf(ctx)
	var seat projections.Seat
	var newest projections.Company
	var found, company bool
	var tried projections.Page[projections.Tenure]
	err := r.read(ctx, func(reader projections.Reader) (err error) {
		for _, id := range without {
			if err = departing(reader, id); err != nil {
				return err
			}
		}
		if newest, company, err = reader.Company(); err != nil {
			return err
		}
		if seat, found, err = reader.Seat(handle); err == nil && seat.State() != projections.SeatHeld {
			tried, err = reader.Tenures(projections.TenureFilter{Handle: handle}, 0, 2)
		}
		return err
	})
	if err != nil || !found {
		return nil, err
	}
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	known.revision = newest.Revision
	seats, err := r.allSeats(ctx)
	if err != nil {
		return nil, err
	}
	x := placement.Explain(r.placementView(known, seats, seat, company, true).Without(without...), handle)
	y := placement.Explain(r.placementView(known, seats, seat, company, false).Without(without...), handle)
	if x.Verdict != y.Verdict || !slices.Equal(x.Eligible, y.Eligible) {
		// It depends on nodes that may or may not be alive.
		v := r.placementView(known, seats, seat, company, true)
		v.RosterKnown = false
		x = placement.Explain(v, handle)
	}
	x.Why += whyFenced(seat.Ended, x.Verdict == placement.SeatFree, q.deps.LeaseTTL)
	if x.Verdict == placement.SeatUnproven && seat.Unproven != nil && seat.Unproven.Why != "" {
		x.Why += ": " + seat.Unproven.Why
	}
	if h := seat.Holder; h != nil && known.unpulsed(h) {
		x.Why += "; its last holder " + h.NodeID() + " fell silent, and lost it with its pulse"
	} else if h != nil && h.Pulse != 0 {
		x.Why += "; its tenure is quick, so it moves within seconds if its node falls silent"
	} else if h != nil && known.revoked[h.NodeID()].Silent == h.Owner && len(x.Eligible) > 0 {
		x.Why += "; its tenure is patient, and with failover: quick it would have moved by now"
	}
	x.Why = notStarted(tried.Items) + x.Why
	for _, n := range known.nodes {
		if known.failing[n.Holder.Owner] && !slices.Contains(without, n.ID) {
			x.Why += "; node " + n.ID + " gets no seats for now, because it did not take a seat that was handed to it"
		}
	}
	out := &model.PlacementExplanation{
		Handle: x.Handle, Verdict: string(x.Verdict), Holder: text(x.Holder), Group: x.Group,
		Eligible: x.Eligible, Rules: x.Rules, Why: x.Why,
	}
	if out.Eligible == nil {
		out.Eligible = []string{}
	}
	return out, nil
}

// whyFenced adds what placement cannot know: a fenced seat has no holder, and yet its lease may not be free (L6).
func whyFenced(ended *projections.Ended, free bool, ttl time.Duration) string {
	switch {
	case ended == nil || ended.End != projections.EndFenced:
	case ended.By == events.RestoreActor: // whatever the verdict: the nodes wait for their presences, too
		return "; it was held when the restored backup was taken, so it waits for that lease to lapse, about " + ttl.String() + " from the nodes' start"
	case free:
		return "; its last tenure was fenced, so a node can take it once the old holder has given it back or the lease has lapsed"
	}
	return ""
}

// notStarted says why a seat that does not work could not be started last, if that is the reason.
func notStarted(newest []projections.Tenure) string {
	for _, t := range newest {
		if t.Ended == nil {
			continue // it is being started
		}
		if why, failed := t.Ended.StartError(); failed {
			return "node " + t.NodeID() + " could not start it: " + why + "; "
		}
		break
	}
	return ""
}

// departing refuses a name that the log has no presence of: a fleet without it
// is the fleet, which would read as "nothing would happen".
func departing(reader projections.Reader, id string) error {
	if err := token("without", id); err != nil {
		return err
	}
	_, found, err := reader.Node(id)
	if err == nil && !found {
		err = model.Badf("without", "the fleet has never had a node %q", id)
	}
	return err
}

func (r *reading) allSeats(ctx context.Context) ([]projections.Seat, error) {
	var seats []projections.Seat
	err := r.eachSeat(ctx, projections.SeatFilter{}, "", projections.MaxPage, func(page []projections.Seat) (bool, error) {
		seats = append(seats, page...)
		return true, nil
	})
	return seats, err
}

// placementView is the fleet as the seat's holder would plan with it: a teardown
// that fails is charged where it sits (P7). Of a holder whose time is over the seat
// is not free yet, unless its pulse is revoked.
func (r *reading) placementView(known roster, seats []projections.Seat, of projections.Seat, company, unknownLives bool) placement.View {
	v := r.placing(known, seats, unknownLives)
	v.CompanyKnown = company
	if of.Holder == nil || known.unpulsed(of.Holder) {
		return v
	}
	v.Self = of.Holder.NodeID()
	v.Owner[of.Handle] = v.Self
	for _, s := range seats {
		if s.Unproven != nil && v.Owner[s.Handle] == v.Self && r.tenureLiveness(s.Holder) != events.Lapsed {
			v.Stuck = append(v.Stuck, s.Handle)
			delete(v.Owner, s.Handle)
		}
	}
	return v
}
