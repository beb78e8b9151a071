package handoff

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/sagas"
)

// How the Runner reads the log: a fold of these events is all that it knows of a seat's handoff.

// fold is one seat's handoff. Guarded by Runner.mu.
type fold struct {
	state   sagas.Handoff
	seen    uint64 // position of the newest event applied
	running bool
	again   bool // something happened since the run began
	timer   *time.Timer
	cool    context.CancelFunc // ends what warm prepared; nil: nothing
	unready bool               // seat_target_not_ready was logged for this handoff
}

func (f *fold) end() {
	if f.cool != nil {
		f.cool()
		f.cool = nil
	}
}

// Edge takes in one event of FLEET, in order. It does not block. Handoffs are folded from their
// first event on; a start that begins later in the log first gives the newest event of each
// handoff and of its seat's lease. Once live, the Runner ignores events that come again: a read
// model that is rebuilt reads the whole log, with the steps of handoffs that are long over.
func (r *Runner) Edge(rec events.Recorded) {
	if !r.reads(rec.Seq) {
		return
	}
	switch e := rec.Event.(type) {
	case events.HandoffDeclined:
		r.declined(e)
	case events.HandoffAbandoned:
		r.notTaken(e)
	case events.SeatEstablished:
		r.took(e.Owner)
	case events.LeaseClaimed:
		if e.Lease.Kind == events.KindNode {
			if e.Over != nil {
				r.nodeEnded(e.Over.Owner)
			}
			r.nodeBegan(e.Owner)
		}
	case events.LeaseReleased:
		if e.Lease.Kind == events.KindNode {
			r.nodeEnded(e.Owner)
		}
	case events.NodeEnded:
		r.nodeEnded(e.Owner)
	}
	if handle, handoff := seatIn(rec.Event); handle != "" {
		r.fold(rec, handle, handoff)
	}
}

// seatIn returns the seat whose handoff the event may advance, "" for none. handoff says that it
// is an event of the handoff itself, with which a fold can begin.
func seatIn(e events.Event) (handle string, handoff bool) {
	switch e := e.(type) {
	case events.HandoffEvent:
		_, body := e.Handoff()
		return body.Handle, true
	case events.LeaseClaimed:
		return seatOf(e.Lease), false
	case events.LeaseReleased:
		return seatOf(e.Lease), false
	case events.LeaseFenced:
		return seatOf(e.Lease), false
	case events.LeaseDeclined:
		return seatOf(e.Lease), false
	case events.SeatEstablished:
		return e.Handle, false
	default:
		return "", false
	}
}

// fold applies the event to the seat's handoff and lets it be looked at.
func (r *Runner) fold(rec events.Recorded, handle string, handoff bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.folded = max(r.folded, rec.Seq)
	switch rec.Event.(type) {
	case events.LeaseReleased, events.LeaseDeclined:
		r.free[handle] = aggregates.EvolveLease(aggregates.Lease{}, rec.Seq, rec.Event)
	case events.LeaseClaimed:
		delete(r.free, handle)
	}
	f := r.folds[handle]
	if f == nil {
		if !handoff {
			return
		}
		f = &fold{}
		r.folds[handle] = f
	}
	if rec.Seq <= f.seen {
		return // a repeat
	}
	if handoff && rec.Seq <= f.state.Last { // seed was quicker
		if rec.Seq == f.state.Last {
			r.kick(handle, f) // only now is it known whether the target had ended before
		}
		return
	}
	f.seen = rec.Seq
	open := f.state.Open()
	f.state = sagas.EvolveHandoff(f.state, rec.Seq, rec.Event)
	if open && !f.state.Open() {
		r.Host.Over() // perhaps declined: a drain then needs another target
		r.lit(handle)
		f.end()
		f.unready = false
	}
	r.kick(handle, f)
}

// reads notes that the log was read up to seq, and says whether to fold that event.
func (r *Runner) reads(seq uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.live && seq <= r.read {
		return false
	}
	r.read = max(r.read, seq)
	return true
}

// nodeEnded notes that an incarnation's presence is over, and runs the handoffs that wait for it.
func (r *Runner) nodeEnded(owner events.Incarnation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended[owner.NodeID()] = owner
	for handle, f := range r.folds {
		if f.state.To == owner && f.state.Open() {
			r.kick(handle, f)
		}
	}
}

// nodeBegan notes that an incarnation has its presence. A node that lost its presence, or could
// not prove it, claims it again under the same incarnation.
func (r *Runner) nodeBegan(owner events.Incarnation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended[owner.NodeID()] == owner {
		delete(r.ended, owner.NodeID())
	}
}

// seed begins the fold of a handoff that this node has just requested, so that the seat does not
// look idle until the log returns the event. If the log has returned it already, seed changes
// nothing: the handoff may be over, and a fold that begins now would stay open for ever.
func (r *Runner) seed(s sagas.Handoff) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.Last <= r.folded {
		return
	}
	if f := r.folds[s.Handle]; f == nil || f.state.Last < s.Last {
		if f == nil {
			f = &fold{}
			r.folds[s.Handle] = f
		}
		f.state = s
		r.kick(s.Handle, f)
	}
}

// Live says that Edge has the log up to the head that the start saw. The first call runs the open
// handoffs; later ones change nothing.
func (r *Runner) Live() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.live {
		return
	}
	r.live = true
	for handle, f := range r.folds {
		r.kick(handle, f)
	}
}

func seatOf(l events.Lease) string {
	if l.Kind != events.KindSeat {
		return ""
	}
	return l.ID
}

// Free returns the seat's lease if the log last showed it as free, else nil. It is a hint for a
// claim, which checks it when it is written.
func (r *Runner) Free(handle string) *aggregates.Lease {
	r.mu.Lock()
	defer r.mu.Unlock()
	if l, known := r.free[handle]; known {
		return &l
	}
	return nil
}
