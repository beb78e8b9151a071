package seat

import (
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// phase is the state of a seat on this node. Turns start only in held, and not while the seat sleeps. The node renews the lease in all
// phases but letGo.
type phase string

const (
	absent    phase = ""          // not on this node, as far as it knows
	acquiring phase = "acquiring" // claimed; its parts are coming up
	held      phase = "held"      // established
	leaving   phase = "leaving"   // its parts are going down
	undead    phase = "undead"    // a teardown failed: kept, renewed, retried (H6)
	flushed   phase = "flushed"   // taken down under a handoff, which releases it
	letGo     phase = "let go"    // taken down; the release is not confirmed yet
)

// steps has the phases that may follow each phase.
//
//	acquiring → held → leaving ──→ letGo → absent
//	    │              ↑ │ │         ↑ ↑      ↑
//	    └──────────────┘ │ └→ undead ┘ │      │
//	                     └→ flushed ───┴──────┘
var steps = map[phase][]phase{
	absent:    {acquiring},
	acquiring: {held, leaving},
	held:      {leaving},
	leaving:   {undead, flushed, letGo},
	undead:    {letGo},
	flushed:   {letGo, absent}, // absent by the handoff's own release
	letGo:     {absent},
}

// holding is one seat this node has the lease of. Guarded by holdings.mu.
type holding struct {
	tenure commands.Tenure
	phase  phase // changed by enter alone
	// established is closed once the seat is held and awake.
	established chan struct{}
	nap         *nap // nil for a seat that is awake
	// good was read before the newest write that proved the tenure was sent:
	// exclusivity is bought from there to good + TTL (A1, A3).
	good      clock.Instant
	over      bool // the tenure has ended, or its bought time has: fence closed for good
	refused   bool // the log has ended the tenure: not renewed
	stopped   bool // a person stopped its turns (F4)
	moving    bool // an operator, a drain or a sweep is moving it away
	stale     bool // admission was refused since; the edge is logged once
	unrenewed bool // the last renewal got no answer (A2)
	untold    bool // the log does not know yet that the seat is established
	up        int  // how many parts are up

	mode     component.Mode // of the teardown under way
	reason   events.Reason
	failed   error         // the seat could not be brought up
	unfit    bool          // because of this node
	unproven clock.Instant // since when a teardown has been failing
	attempts int           // teardowns that failed
	why      error         // of the last of them
	beats    int           // heartbeats since the last alarm
}

// runs reports whether the seat is established, and neither lost nor being released.
func (s *holding) runs() bool { return s.phase == held && !s.over }

// enter changes the seat's phase. It panics if steps does not allow that.
//
// The caller holds the seat's lock, except from held to leaving, for which holdings.mu is enough. So
// while a caller holds the lock, no phase but held changes under it.
func (s *holding) enter(next phase) {
	if !slices.Contains(steps[s.phase], next) {
		panic(fmt.Sprintf("seat %s at epoch %d cannot go from phase %q to %q", s.tenure.Lease.ID, s.tenure.Epoch, s.phase, next))
	}
	s.phase = next
	switch {
	case next == held && s.nap == nil:
		close(s.established)
	case next == leaving:
		s.nap.stopWaking()
	}
}

// leave begins to take the seat down. If the tenure is over, mode and reason are set already.
func (s *holding) leave(mode component.Mode, reason events.Reason) {
	if s.phase != leaving {
		s.enter(leaving)
	}
	if !s.over {
		s.mode, s.reason = mode, reason
	}
}
