// Package posture tracks whether a node runs the company's newest revision, and
// decides what a node does that cannot apply it. If a peer has applied the
// revision, the fault is this node's, and it withdraws. If none has, withdrawing
// would only stop the whole fleet, so it keeps serving.
//
// A Monitor may be used from any goroutine.
package posture

// State is a node's config posture.
type State string

// The postures.
const (
	Current  State = "current"  // the newest revision is in force
	Behind   State = "behind"   // it has not been read yet
	Shed     State = "shed"     // applying it failed, and a live peer has it
	Stuck    State = "stuck"    // still so after maxTries
	Isolated State = "isolated" // applying it failed, and no live peer has it
)

// Withdrawn reports whether the node has given up its seats and takes no work.
func (s State) Withdrawn() bool { return s == Shed || s == Stuck }

// Failed reports whether the node has tried to apply a revision, and could not.
func (s State) Failed() bool { return s.Withdrawn() || s == Isolated }

// Schedules reports whether the node may fire schedules: no node has a newer company.
func (s State) Schedules() bool { return s == Current || s == Isolated }

const maxTries = 3

// Revisions are what a posture is decided from. 0 means none.
type Revisions struct {
	Applied uint64 // in force on this node
	Failed  uint64 // the newest that this node could not apply
	Peer    uint64 // the newest that a peer known to be live has applied
	Newest  uint64 // the newest that the log's leader has shown
}

// Next returns the posture that follows prev. tries counts the failed attempts
// from the one that made the node withdraw. A node stays withdrawn until a
// revision applies, so a peer's restart does not make it flap.
func Next(prev State, r Revisions, tries int) State {
	failed := r.Failed > r.Applied
	switch {
	case !failed && max(r.Peer, r.Newest) > r.Applied:
		return Behind
	case !failed:
		return Current
	case prev.Withdrawn() && tries >= maxTries:
		return Stuck
	case prev.Withdrawn() || r.Peer >= r.Failed:
		return Shed
	}
	return Isolated
}
