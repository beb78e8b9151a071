package graph

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/99designs/gqlgen/graphql"
	"github.com/vektah/gqlparser/v2/ast"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// A request may ask for the fleet as it was, beside the present one. All below such a field is
// answered from a reading of its own, which fields find by their path.

// rootOf is the key of the request's field that the context's field is in.
func rootOf(ctx context.Context) ast.PathName {
	if path := graphql.GetPath(ctx); len(path) > 0 {
		name, _ := path[0].(ast.PathName)
		return name
	}
	return ""
}

// knownThen are the fields whose past is known. All others of these types are about the present,
// or change without an event.
var knownThen = map[string][]string{
	"Fleet": {"asOf", "nodes", "seatCount", "heldCount", "unplaceable", "leaseTtl", "level", "restore"},
	"Node": {
		"id", "incarnation", "state", "roles", "labels", "protocol", "level", "since", "seatsHeld", "seatsWithdrawn", "companyRevision", "seats", "lapse",
	},
	"Seat": {"handle", "agentId", "title", "state", "holder", "owner", "epoch", "since", "paused"},
}

// onlyKnownThen refuses the other fields below a past fleet: null would say that there was nothing.
func onlyKnownThen(below ast.SelectionSet) error {
	var err error
	for _, selected := range below {
		switch selected := selected.(type) {
		case *ast.Field:
			object := selected.ObjectDefinition.Name
			if known, limited := knownThen[object]; limited && !strings.HasPrefix(selected.Name, "__") && !slices.Contains(known, selected.Name) {
				return model.Badf("at", "%s of a %s is known for the present only; leave it out", selected.Name, strings.ToLower(object))
			}
			err = onlyKnownThen(selected.SelectionSet)
		case *ast.InlineFragment:
			err = onlyKnownThen(selected.SelectionSet)
		case *ast.FragmentSpread:
			err = onlyKnownThen(selected.Definition.SelectionSet)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// under is the reading for the field that ctx is for.
func (r *reading) under(ctx context.Context) *reading {
	if !r.hasPast.Load() {
		return r
	}
	if past, ok := r.pasts.Load(rootOf(ctx)); ok {
		return past.(*reading)
	}
	return r
}

// then makes a reading of the fleet as it was, for all below the field that ctx is for.
func (r *reading) then(ctx context.Context, at model.PointInTime) (*reading, error) {
	if err := onlyKnownThen(graphql.GetFieldContext(ctx).Field.Selections); err != nil {
		return nil, err
	}
	p := &pastFleet{deps: r.deps, lives: map[events.Incarnation]events.Liveness{}, lost: map[events.Incarnation]uint64{}}
	p.asked = orZero(at.Time)
	p.witnesses = map[events.Incarnation]projections.Tenure{}
	p.read = func(fn func(projections.Reader) error) error { return r.read(ctx, fn) }
	err := p.read(func(now projections.Reader) (err error) {
		if p.asOf.Position, err = r.resolve(now, "at", at); err != nil {
			return err
		}
		return p.build(ctx, now)
	})
	if err != nil {
		return nil, err
	}

	deps := *r.deps
	deps.Leases, deps.Host = p, p
	then := deps.newReading(p, nil)
	then.asOf.Lag = nil

	if then.restore, err = r.lostTo(ctx, at, p.asOf.Position); err != nil {
		return nil, err
	}
	if then.restore != nil {
		clear(p.lives) // so each is unknown
	} else if then.lapses, err = r.judgePast(ctx, p, at); err != nil {
		return nil, err
	}

	r.pasts.Store(rootOf(ctx), then)
	r.hasPast.Store(true)

	return then, nil
}

// judgePast judges each process that may not have run at an instant by the lease of one seat that it held: a node renews
// them together. It returns how those leases ran out.
func (r *reading) judgePast(ctx context.Context, p *pastFleet, at model.PointInTime) (map[events.Incarnation]*model.Lapse, error) {
	lapses := map[events.Incarnation]*model.Lapse{}
	for owner, t := range p.witnesses {
		if p.lives[owner] == events.Live && !wasTakenOver(t) { // else it may have been frozen, and have come back
			continue
		}
		lapse, ttl, err := r.lapseOf(ctx, t)
		if err != nil {
			return nil, err
		}
		lapses[owner] = lapse
		if lapse == nil || p.lives[owner] == events.Lapsed {
			continue
		}

		when, err := r.timeOf(ctx, at)
		if err != nil {
			return nil, err
		}
		p.lives[owner] = livenessAt(lapse, when)
		if p.lives[owner] == events.Lapsed && when.Sub(*lapse.LapsedBy) < r.deps.LeaseTTL-ttl { // its presence outlasts its pulse
			p.lives[owner] = events.LivenessUnknown
		}
	}

	return lapses, nil
}

func wasTakenOver(t projections.Tenure) bool { return orZero(t.Ended).End == projections.EndLapsed }

// pastFleet is the fleet as it was at a position. Of a Reader it has what the fields of knownThen read.
type pastFleet struct {
	projections.Reader // nil
	deps               *Deps
	asOf               projections.AsOf
	asked              time.Time // zero if a position was asked for
	fleet              projections.Fleet
	company            projections.Company // only its revision and level
	seats              []projections.Seat  // by handle, without what mark adds
	read               func(fn func(now projections.Reader) error) error
	lives              map[events.Incarnation]events.Liveness

	// witnesses has one tenure that each process had then; if there is one, one that was taken over later.
	witnesses map[events.Incarnation]projections.Tenure

	scanned uint64                        // all tenures that began between here and then were seen
	lost    map[events.Incarnation]uint64 // where a tenure of each was taken over last, among those
}

// AsOf implements projections.FleetReader.
func (p *pastFleet) AsOf() (projections.AsOf, error) { return p.asOf, nil }

// Fleet implements projections.FleetReader.
func (p *pastFleet) Fleet() (projections.Fleet, error) { return p.fleet, nil }

// Company implements projections.FleetReader.
func (p *pastFleet) Company() (projections.Company, bool, error) {
	return p.company, p.company.Revision > 0, nil
}

// Seats implements projections.SeatReader.
func (p *pastFleet) Seats(f projections.SeatFilter, after string, limit int) (page projections.Page[projections.Seat], err error) {
	for _, s := range p.seats {
		if s.Handle <= after || f.Listed && !s.Listed() || f.Node != "" && (s.Holder == nil || s.Holder.NodeID() != f.Node) {
			continue
		}
		if page.More = len(page.Items) == limit; page.More {
			break
		}
		page.Items = append(page.Items, s)
	}
	if f.Listed {
		return page, nil // it is about where seats may run
	}
	return page, p.read(func(now projections.Reader) error {
		for i := range page.Items {
			if err := p.mark(now, &page.Items[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

// Liveness implements Leases.
func (p *pastFleet) Liveness(owner events.Incarnation) events.Liveness { return p.lives[owner] }

// Expires implements Leases. No field asks for it.
func (*pastFleet) Expires(context.Context, events.Lease, uint64) (time.Time, error) {
	return time.Time{}, events.ErrNotFound
}

// Held and the methods below implement Host: what a process knows of now.
func (*pastFleet) Held() []string                                { return nil }
func (*pastFleet) Unproven() map[string]time.Duration            { return nil }
func (*pastFleet) Failing() map[events.Incarnation]bool          { return nil }
func (*pastFleet) Refusals() map[string][]placement.Refuser      { return nil }
func (*pastFleet) Silent() map[events.Incarnation]events.Silence { return nil }
