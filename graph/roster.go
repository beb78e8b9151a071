package graph

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// roster has the nodes with a presence in the log. It is read once per request, so that an answer
// does not contradict itself.
type roster struct {
	nodes   []projections.Node // by id; all have a Holder
	failing map[events.Incarnation]bool
	refused map[string][]placement.Refuser
	silent  map[events.Incarnation]events.Silence
	revoked map[string]projections.Revocation // by node id
	counts  projections.Counts
	// revision of the company that nodes should run, for explanations; 0 if that does not matter.
	revision uint64
	newest   uint64 // revision of the company in the view
}

// unpulsed reports whether the pulse of a seat's holder is revoked.
func (k roster) unpulsed(h *projections.Holder) bool { return k.revoked[h.NodeID()].Frees(h.Pulse) }

func (r *reading) readRoster() (roster, error) {
	var known roster
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reader == nil {
		return known, r.failed
	}
	fleet, err := r.reader.Fleet()
	if err != nil {
		return known, err
	}
	c, _, err := r.reader.Company()
	if err != nil {
		return known, err
	}
	known.counts, known.newest = fleet.Counts, c.Revision
	known.failing = r.deps.Host.Failing()
	known.refused = r.deps.Host.Refusals()
	known.silent = map[events.Incarnation]events.Silence{}
	maps.Copy(known.silent, r.deps.Host.Silent())
	known.revoked = map[string]projections.Revocation{}
	for _, n := range fleet.Nodes {
		known.revoked[n.ID] = n.Revoked
		if n.Holder == nil { // it took leave
			continue
		}
		// A dead node looks alive for one TTL after each start of this one, so a removed one must have seats too.
		if n.Removed == nil || (n.SeatsHeld > 0 && r.liveness(n.Holder.Owner) == events.Live) {
			known.nodes = append(known.nodes, n)
		}
		if n.Silent() && r.liveness(n.Holder.Owner) == events.Live {
			// Until the host counts the node as silent, all that is known is that it has renewed no lease since. It may have
			// renewed its leases a heartbeat before its last pulse.
			silent := r.deps.Now().Sub(n.Revoked.Heard)
			heartbeat := r.deps.LeaseTTL / 3
			earliest := max(r.deps.LeaseTTL-heartbeat-silent, 0)
			known.silent[n.Holder.Owner] = events.Silence{For: silent, Lapses: cmp.Or(known.silent[n.Holder.Owner].Lapses, earliest)}
		}
	}
	return known, nil
}

// liveness says whether an incarnation is alive. Each is judged once per request.
func (r *reading) liveness(owner events.Incarnation) events.Liveness {
	l, judged := r.lives.Load(owner)
	if !judged {
		l, _ = r.lives.LoadOrStore(owner, r.deps.Leases.Liveness(owner))
	}
	return l.(events.Liveness)
}

// tenureLiveness is liveness for a seat's holder. A quick tenure lapses with its pulse, long before the presence.
func (r *reading) tenureLiveness(h *projections.Holder) events.Liveness {
	if h.Pulse != 0 {
		known, err := r.roster()
		if err != nil {
			return events.LivenessUnknown
		}
		if known.unpulsed(h) {
			return events.Lapsed
		}
	}
	return r.liveness(h.Owner)
}

// placing returns the fleet as nodes see it when they place seats. unknownLives says whether nodes of
// unknown liveness count as alive.
func (r *reading) placing(known roster, seats []projections.Seat, unknownLives bool) placement.View {
	h := placement.Hints{
		Nodes: map[events.Incarnation]events.NodeFacts{}, Failing: known.failing, Revision: known.revision,
		Owners: func(yield func(string, events.Incarnation) bool) {
			for _, s := range seats {
				if s.Holder != nil && !known.unpulsed(s.Holder) && !yield(s.Handle, s.Holder.Owner) {
					return
				}
			}
		},
		Alive: func(owner events.Incarnation) bool {
			l := r.liveness(owner)
			return l == events.Live || l == events.LivenessUnknown && unknownLives
		},
	}
	for _, s := range seats {
		if s.Listed() {
			h.Seats = append(h.Seats, s.Placement())
		}
	}
	silent := map[string]bool{}
	for _, n := range known.nodes {
		silent[n.ID] = n.Silent()
		if h.Alive(n.Holder.Owner) {
			facts := n.Facts()
			facts.Withdrawn = facts.Withdrawn || n.Removed != nil || n.Silent() // as the nodes' sweeps have it
			h.Nodes[n.Holder.Owner] = facts
		}
	}
	v := h.View()
	v.Refusals = known.refused
	for i, n := range v.Nodes {
		v.Nodes[i].Silent = silent[n.ID]
	}

	return v
}

// unplaceable lists the seats that no live node may run, by the same rules by which nodes place seats
// (P9). For those in maybe, it depends on nodes of unknown liveness.
func (r *reading) unplaceable(known roster, seats []projections.Seat) (surely, maybe []string) {
	most, least := r.placing(known, seats, true), r.placing(known, seats, false)
	most.CompanyKnown, least.CompanyKnown = true, true
	surely = placement.Sweep(most).Unplaceable
	if len(least.Nodes) == len(most.Nodes) {
		return surely, nil
	}
	maybe = slices.DeleteFunc(placement.Sweep(least).Unplaceable, func(h string) bool {
		_, sure := slices.BinarySearch(surely, h)
		return sure
	})
	return surely, maybe
}

// silence describes the silence of a process, nil if it is not silent. The times are by this node's
// wall clock, for people.
func (r *reading) silence(known roster, owner events.Incarnation) *model.Silence {
	s, silent := known.silent[owner]
	if !silent {
		return nil
	}
	now := r.deps.Now()
	return &model.Silence{Since: now.Add(-s.For), SeatsMoveAt: now.Add(s.Lapses)}
}

// heldState is what a seat of a live holder is.
func heldState(s projections.Seat) model.SeatState {
	if s.Handoff != nil && s.State() == projections.SeatHeld {
		switch events.HandoffStep(s.Handoff.Step) {
		case events.StepQuiesced, events.StepFlushed:
			return model.SeatStateReleasing
		default: // it serves yet, or serves already
		}
	}
	return model.SeatState(s.State())
}

// states tells what each of the seats is. The log alone does not say it: a
// holder that died is in the log until another node takes its seat over.
func (r *reading) states(ctx context.Context, seats []projections.Seat) (map[string]model.SeatState, error) {
	states := make(map[string]model.SeatState, len(seats))
	var free []projections.Seat
	for _, s := range seats {
		switch {
		case s.Removed:
			states[s.Handle] = model.SeatStateRemoved
		case s.Holder == nil:
			free = append(free, s)
		default:
			switch r.tenureLiveness(s.Holder) {
			case events.Live:
				states[s.Handle] = heldState(s)
			case events.Lapsed:
				free = append(free, s)
			default:
				states[s.Handle] = model.SeatStateUnknown
			}
		}
	}
	if len(free) == 0 {
		return states, nil
	}
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	for _, s := range free {
		states[s.Handle] = model.SeatStateUnowned
	}
	surely, maybe := r.unplaceable(known, free)
	for _, h := range surely {
		states[h] = model.SeatStateUnplaceable
	}
	for _, h := range maybe {
		states[h] = model.SeatStateUnknown
	}
	return states, context.Cause(ctx)
}
