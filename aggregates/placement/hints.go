package placement

import (
	"iter"

	"github.com/seat-tenure/tenure/events"
)

// Hints is what one reader of the log knows of a fleet. It may be out of date, so it only orders what
// is tried, and decides nothing.
type Hints struct {
	Seats []Seat // the whole company
	// Nodes are the presences that count as alive, by the process that has each.
	Nodes map[events.Incarnation]events.NodeFacts
	// Failing processes did not take a seat that was handed to them: they get none for a while.
	Failing map[events.Incarnation]bool
	Owners  iter.Seq2[string, events.Incarnation] // by seat: the owner of a tenure that has not ended
	Alive   func(events.Incarnation) bool         // whether such a tenure counts
	// Revision is the revision of the company that nodes should run by now; 0 if that is not known.
	Revision uint64
}

// View returns the fleet by these hints. The caller sets CompanyKnown, and what only the planning node
// knows.
func (h Hints) View() View {
	v := View{Seats: h.Seats, RosterKnown: true, Nodes: make([]Node, 0, len(h.Nodes)+1), Owner: make(map[string]string, len(h.Seats))}
	for handle, owner := range h.Owners {
		if h.Alive(owner) {
			v.Owner[handle] = owner.NodeID()
		}
	}
	held := map[string]int{} // it moves with the claim and with the release themselves (P11)
	for _, s := range h.Seats {
		held[v.Owner[s.Handle]]++
	}
	for owner, facts := range h.Nodes {
		id := owner.NodeID()
		v.Nodes = append(v.Nodes, Node{
			ID: id, Labels: facts.Labels, Seats: facts.RunsSeats(), Draining: facts.Draining || facts.Cordoned,
			Withdrawn: facts.Withdrawn || h.Failing[owner], SeatsHeld: held[id],
			Unread: facts.CompanyRevision != 0 && facts.CompanyRevision < h.Revision,
		})
	}
	return v
}
