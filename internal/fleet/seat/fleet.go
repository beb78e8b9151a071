package seat

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// Fleet is what a pass reads. All of it is hints: it orders what is tried, and
// decides nothing (docs/design/leases.md).
type Fleet interface {
	// Look returns what this node can see now. An error concludes nothing.
	Look(ctx context.Context) (Sight, error)
	// Offer reads what counts for taking one seat now.
	Offer(handle string) (Offer, error)
	// OlderNodes lists the presences at a lower protocol once the view has read up
	// to that position. An error leaves it unknown.
	OlderNodes(ctx context.Context, upTo uint64) ([]Older, error)
	// Node reads a node from the view. It is zero if the view has none.
	Node(id string) (projections.Node, error)
	// Witnessed returns the process whose presence has that digest of a witness; "" if there is none.
	Witnessed(ctx context.Context, digest string) (events.Incarnation, error)
}

// Offer is one seat that a handoff offers to this node.
type Offer struct {
	Seat   placement.Seat
	Listed bool // the active company revision has it
	Behind bool // the view is not level with the log (P10)
	Unread bool // this node does not run the revision of the company that the view has (P10)
}

// Sight is the fleet as one node sees it at one moment.
type Sight struct {
	Seats        []placement.Seat // the active company revision
	CompanyKnown bool
	Owners       map[string]Owner // by handle: tenures in force, removed seats too
	Presences    []Presence
	Behind       bool // the view is not level with the log (P10)
	// Unread: this node does not run the revision that Seats are of. It claims no seat then and takes
	// none for removed (P10, R5), but it knows where each may run.
	Unread bool
	// Position is how far the view has read FLEET.
	Position uint64
	// Older are the leases in force at a lower protocol than this build's, the
	// presences first (V1).
	Older []Older

	latency time.Duration                     // of the log, when it was asked for the presences
	level   int                               // the fleet's feature level
	removed map[string]bool                   // by id, whether an operator has removed the node
	ended   map[events.Incarnation]bool       // the processes that are proven to have ended
	revoked map[string]projections.Revocation // by node id
}

// Owner is who has a seat's newest tenure.
type Owner struct {
	Incarnation events.Incarnation
	Preferred   string // of the newest claim, also after a release
	Held        bool
	Pulse       uint64 // that the tenure names
	// Never: no tenure of the seat is in the log, as far as the view has read it.
	Never bool
}

// unpulsed reports whether the tenure's pulse is revoked, so that the seat can be claimed.
func (s Sight) unpulsed(o Owner) bool { return s.revoked[o.Incarnation.NodeID()].Frees(o.Pulse) }

// Presence is a node's presence lease by its newest event.
type Presence struct {
	Owner events.Incarnation
	Last  uint64 // position of that event
	Facts events.NodeFacts
	Ended bool // Owner is proven to have ended

	author events.Incarnation // of Facts. It is not Owner if the presence changed hands while it was read
}

// live says whether a presence may still be good: only a proof of its end or the log clock can tell
// that it is not, and unknown is not lapsed (L6).
func (h *Host) live(p Presence) bool {
	age, known := h.deps.LogClock.UnseenFor(p.Last)
	return !p.Ended && events.Judge(h.cfg.TTL, age, known) != events.Lapsed
}

// view turns what the node sees, what it saw an interval earlier and what it holds into placement's terms.
func (h *Host) view(s Sight, earlier reading) placement.View {
	others := make(map[events.Incarnation]events.NodeFacts, len(s.Presences))
	for _, p := range s.Presences {
		if p.Owner.NodeID() != h.cfg.NodeID && h.live(p) {
			others[p.Owner] = p.Facts
		}
	}
	here := h.phases()
	preferred := make(map[string]string, len(here))
	v := placement.Hints{
		Seats: s.Seats, Nodes: others, Failing: h.handoffs.Failing(), Revision: earlier.revision,
		Owners: func(yield func(string, events.Incarnation) bool) {
			for handle, o := range s.Owners {
				if o.Never {
					continue
				}

				// A company may be large, and seats at live peers are seldom tried, so their order hardly matters.
				_, own := here[handle]
				_, atPeer := others[o.Incarnation]
				taken := o.Held && !s.unpulsed(o)
				if own || !taken || !atPeer {
					preferred[handle] = o.Preferred
				}

				// The node knows what it has better than any view does. It counts such a seat once,
				// also if the lease is another node's by now.
				if taken && !own && !yield(handle, o.Incarnation) {
					return
				}
			}
		},
		Alive: func(owner events.Incarnation) bool {
			_, other := others[owner]
			return other || owner == h.deps.Self
		},
	}.View()
	v.Self, v.Nodes = h.cfg.NodeID, append(v.Nodes, h.ownNode())
	v.CompanyKnown, v.Behind, v.Earlier = s.CompanyKnown, s.lag().blocksClaims(), earlier.nodes
	v.Preferred, v.Promised, v.Refusals = preferred, h.handoffs.Promised(), h.Refusals()
	v.Draining, v.Busy = h.presence.closed(), make(map[string]bool, len(here))
	v.Limits = h.cfg.Limits.ceiling(h.lastPass.Load().Claimed)
	v.Limits.Claim = max(v.Limits.Claim, h.reclaimable(s))
	for _, handle := range slices.Sorted(maps.Keys(here)) {
		switch here[handle] {
		case undead:
			v.Stuck = append(v.Stuck, handle) // charged first (P7)
		case acquiring, held:
			if _, going := h.handoffs.Open(handle); !going {
				v.Held = append(v.Held, handle)
				v.Busy[handle] = h.deps.Gates.Busy(handle)
			}
		case leaving, flushed, letGo, absent: // going already: given back once, and no room is kept for it
		}
	}
	return v
}

// reclaimable counts the seats that an adaptive pass need not leave to nodes that it does not see yet: those that this
// node had before it restarted, those of an ended process or a revoked pulse, and under local coordination, which has no other nodes, all.
func (h *Host) reclaimable(s Sight) (n int) {
	if !h.cfg.Limits.Adaptive || len(s.Owners) <= firstClaims {
		return 0
	}
	alone := h.cfg.Local != "" && h.cfg.DeadOwners == nil // a node of a fleet names its lock too
	for _, o := range s.Owners {
		own := o.Held && o.Incarnation == h.deps.Self
		orphan := s.ended[o.Incarnation] || s.unpulsed(o)
		if !own && (alone || o.Preferred == h.cfg.NodeID || orphan) {
			n++
		}
	}
	return n
}

func (h *Host) ownNode() placement.Node {
	return placement.Node{
		ID: h.cfg.NodeID, Labels: h.cfg.Facts.Labels, Seats: h.cfg.RunsSeats, Draining: h.presence.closed(),
		SeatsHeld: len(h.phases()),
	}
}

// Limits bound a pass (P2, P4). Adaptive ones are floors: a pass goes on
// claiming beyond them while what it has done took less than half a sweep
// interval, and gives back up to maxReleases at once.
type Limits struct {
	Claim    int
	Release  int
	Adaptive bool
}

// What bounds an adaptive pass.
const (
	// firstClaims is what every pass may claim at least. It leaves
	// something to nodes that come up at the same time and are not seen yet.
	firstClaims = 512
	// maxClaims bounds how far the passes grow. Only reclaimable seats go beyond it.
	maxClaims = 8192
	// maxBatch is how many seats are claimed and taken over together.
	maxBatch = 256
	// maxReleases bounds what one pass begins to hand over; how many seats are
	// dark at once is maxDark's to say, so this may be high: 900 seats are to have
	// reached a node that joins within a minute, of which two passes go by until
	// all have seen it join.
	maxReleases = 128
)

// batch is how many seats are claimed together at first: the floor of a pass, where
// that is not more than one batch may have.
func (l Limits) batch() int { return min(max(1, l.Claim), maxBatch) }

// ceiling is what placement may plan for one pass, after one that claimed so many:
// twice that, since nodes that were not seen then are seen by now.
func (l Limits) ceiling(claimed int) placement.Limits {
	if l.Adaptive {
		claims := min(max(firstClaims, 2*claimed), maxClaims)
		return placement.Limits{Claim: max(claims, l.Claim), Release: max(maxReleases, l.Release)}
	}
	return placement.Limits{Claim: l.Claim, Release: l.Release}
}

// mayClaim says whether a pass that has claimed n, in that time, may go on.
func (l Limits) mayClaim(n int, took, interval time.Duration) bool {
	return n < l.Claim || (l.Adaptive && took < interval/2)
}
