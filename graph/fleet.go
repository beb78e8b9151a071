package graph

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/projections"
)

type fleetResolver struct{ deps *Deps }

type nodeResolver struct{ deps *Deps }

// AsOf answers who answers.
func (q queryResolver) AsOf(ctx context.Context) (*model.AsOf, error) {
	return readingOf(ctx).asOf, nil
}

// Fleet answers the counts; the rest is read when asked for.
func (q queryResolver) Fleet(ctx context.Context, at *model.PointInTime) (*model.Fleet, error) {
	r := readingOf(ctx)
	if at != nil {
		var err error
		if r, err = r.then(ctx, *at); err != nil {
			return nil, err
		}
	}
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	fleetLevel, err := r.level(ctx)
	if err != nil {
		return nil, err
	}
	return &model.Fleet{
		AsOf: r.asOf, SeatCount: known.counts.Seats, HeldCount: known.counts.Held, LeaseTTL: q.deps.LeaseTTL, Level: fleetLevel,
		Restore: r.restore,
	}, nil
}

// Node answers one node.
func (q queryResolver) Node(ctx context.Context, id string) (*model.Node, error) {
	if err := token("id", id); err != nil {
		return nil, err
	}
	r := readingOf(ctx)
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	return r.node(known, id), nil
}

// node is nil where the log has no presence under id.
func (r *reading) node(known roster, id string) *model.Node {
	i, found := slices.BinarySearchFunc(known.nodes, id, func(n projections.Node, id string) int {
		return strings.Compare(n.ID, id)
	})
	if !found {
		return nil
	}
	return r.nodeOf(known, known.nodes[i])
}

// postureOf is "" for a node that has not said which revision it runs.
func postureOf(n projections.Node, newest uint64) string {
	switch {
	case n.Posture != "":
		return n.Posture
	case n.CompanyRevision >= newest:
		return string(posture.Current)
	case n.CompanyRevision > 0:
		return string(posture.Behind)
	}
	return ""
}

func (r *reading) nodeOf(known roster, n projections.Node) *model.Node {
	out := &model.Node{
		ID: n.ID, Incarnation: string(n.Holder.Owner), State: nodeState(r.liveness(n.Holder.Owner), n),
		Roles: n.Roles, Labels: []*model.Label{}, Protocol: n.Holder.Protocol, Level: level.Reported(n.Holder.Level),
		Since: stamped(n.Holder.Since), SeatsHeld: &n.SeatsHeld, SeatsWithdrawn: n.Withdrawn, Epoch: n.Holder.Epoch,
		Silence: r.silence(known, n.Holder.Owner), Lapse: r.lapses[n.Holder.Owner],
	}
	if n.CompanyRevision > 0 {
		out.CompanyRevision = number(n.CompanyRevision)
	}
	out.Posture = text(postureOf(n, known.newest))
	out.Copies, out.CopiesCurrent = copiesOf(n)
	if out.Roles == nil {
		out.Roles = []string{}
	}
	for _, key := range slices.Sorted(maps.Keys(n.Labels)) {
		out.Labels = append(out.Labels, &model.Label{Key: key, Value: n.Labels[key]})
	}
	return out
}

func nodeState(l events.Liveness, n projections.Node) model.NodeState {
	switch {
	case l == events.Lapsed:
		return model.NodeStateLapsed
	case l != events.Live:
		return model.NodeStateUnknown
	case n.Draining:
		return model.NodeStateDraining
	case n.Cordoned:
		return model.NodeStateCordoned
	case n.Withdrawn:
		return model.NodeStateWithdrawn
	default:
		return model.NodeStateReady
	}
}

// Nodes lists the nodes that are present.
func (f fleetResolver) Nodes(ctx context.Context, _ *model.Fleet) ([]*model.Node, error) {
	r := readingOf(ctx)
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	if len(known.nodes) > maxNodes {
		return nil, &model.Error{
			Code:    model.TooComplex,
			Message: fmt.Sprintf("the fleet has %d nodes, and at most %d are listed at once; ask for each with node(id)", len(known.nodes), maxNodes),
		}
	}
	nodes := make([]*model.Node, len(known.nodes))
	for i, n := range known.nodes {
		nodes[i] = r.nodeOf(known, n)
	}
	return nodes, nil
}

// Unplaceable lists the seats that no node may run. It fails while that depends on a
// node that may or may not be alive.
func (f fleetResolver) Unplaceable(ctx context.Context, _ *model.Fleet) ([]string, error) {
	r := readingOf(ctx)
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	var seats []projections.Seat
	err = r.eachSeat(ctx, projections.SeatFilter{Listed: true}, "", projections.MaxPage, func(page []projections.Seat) (bool, error) {
		seats = append(seats, page...)
		return true, nil
	})
	if err != nil {
		return nil, err
	}
	surely, maybe := r.unplaceable(known, seats)
	if len(maybe) > 0 {
		return nil, model.Unavailablef("seats that may be unplaceable: %d; this node cannot tell yet whether the nodes that could run them are alive; ask again after a lease TTL, or ask another node", len(maybe))
	}
	if surely == nil {
		surely = []string{}
	}
	return surely, nil
}

// PresenceExpiresAt reads the presence from the log.
func (n nodeResolver) PresenceExpiresAt(ctx context.Context, node *model.Node) (*time.Time, error) {
	return readingOf(ctx).presenceExpires(ctx, node.ID, node.Epoch)
}

func (r *reading) presenceExpires(ctx context.Context, node string, epoch uint64) (*time.Time, error) {
	at, err := briefly(ctx, r, func(ctx context.Context) (time.Time, error) {
		return r.deps.Leases.Expires(ctx, events.NodeLease(node), epoch)
	})
	return stamped(at), err
}

// Seats lists what the node holds.
func (n nodeResolver) Seats(ctx context.Context, node *model.Node, first *int, after *string) (*model.SeatConnection, error) {
	size, err := pageSize(first, 100)
	if err != nil {
		return nil, err
	}
	page, err := readingOf(ctx).seats(ctx, seatQuery{rows: projections.SeatFilter{Node: node.ID}}, size, after)
	if err == nil {
		page.TotalCount = node.SeatsHeld
	}
	return page, err
}
