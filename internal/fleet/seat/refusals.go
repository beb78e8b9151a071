package seat

import (
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

// A node that cannot run a seat releases it, and the release records the refusal. All nodes read it and
// leave that node out when they place the seat. Otherwise a node that has its share of seats would never
// take the one that only it can run, and the others would claim and release it for ever. After a pause the
// node may try again. The pause doubles with each refusal in a row.

const (
	// firstRefusal is how many sweep intervals the first pause lasts: in one of them every other
	// node has a pass, and may take the seat.
	firstRefusal = 2
	// maxRefusalDoublings bounds the doubling: with a sweep every 5 s the longest pause is 160 s.
	maxRefusalDoublings = 4
	// maxRefusals bounds how many refusals are known. With more, all are forgotten and learned anew.
	maxRefusals = 100_000
)

// refusals are the seats that nodes could not run, as the log tells. Its zero value, with a first pause,
// knows of none.
type refusals struct {
	first time.Duration

	mu    sync.Mutex                    // guards what follows
	of    map[string]map[string]refused // by seat and node id
	count int
}

type refused struct {
	by    events.Incarnation
	epoch uint64 // of the tenure that was released, 0 for none
	times int    // in a row
	pause time.Duration
	until time.Time // the end of the pause
}

// edge takes in one event of FLEET, in order.
func (x *refusals) edge(e events.Event) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch e := e.(type) {
	case events.LeaseReleased:
		if e.Unfit && e.Lease.Kind == events.KindSeat {
			x.add(e.Lease.ID, e.Owner, e.Epoch)
		}
	case events.HandoffAbandoned: // the target could not prepare the seat in time
		if e.Step == events.StepRequested && e.Cause == events.AbandonDeadline {
			x.add(e.Handle, e.To, 0)
		}
	case events.SeatEstablished:
		x.forget(e.Handle, e.Owner.NodeID())
	case events.CompanyApplied:
		x.of, x.count = nil, 0
	case events.LeaseClaimed:
		if e.Lease.Kind != events.KindNode {
			return
		}
		for handle, by := range x.of { // the node was started anew
			if r, has := by[e.Lease.ID]; has && r.by != e.Owner {
				x.forget(handle, e.Lease.ID)
			}
		}
	}
}

// own notes a refusal of this node before the log tells of it. Otherwise the pass that the release
// sets off would claim the seat again.
func (x *refusals) own(t commands.Tenure) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.add(t.Lease.ID, t.Owner, t.Epoch)
}

// add notes a refusal once. The caller holds x.mu.
func (x *refusals) add(handle string, by events.Incarnation, epoch uint64) {
	if x.of == nil || x.count >= maxRefusals {
		x.of, x.count = map[string]map[string]refused{}, 0
	}
	if x.of[handle] == nil {
		x.of[handle] = map[string]refused{}
	}
	before, again := x.of[handle][by.NodeID()]
	if again && epoch != 0 && before.by == by && before.epoch == epoch {
		return
	}
	now, r := time.Now(), refused{by: by, epoch: epoch, pause: x.first}
	if !again {
		x.count++
	} else if now.Before(before.until.Add(before.pause)) {
		r.times = min(before.times+1, maxRefusalDoublings)
	}
	r.pause <<= r.times
	r.until = now.Add(r.pause)
	x.of[handle][by.NodeID()] = r
}

// forget is called with x.mu held.
func (x *refusals) forget(handle, node string) {
	if _, has := x.of[handle][node]; has {
		delete(x.of[handle], node)
		x.count--
	}
	if len(x.of[handle]) == 0 {
		delete(x.of, handle)
	}
}

// Refusals returns the nodes that could not run a seat, by handle, since they started and since the newest
// revision of the company.
func (h *Host) Refusals() map[string][]placement.Refuser {
	x := &h.refusals
	x.mu.Lock()
	defer x.mu.Unlock()
	now, all := time.Now(), make(map[string][]placement.Refuser, len(x.of))
	for handle, by := range x.of {
		for node, r := range by {
			all[handle] = append(all[handle], placement.Refuser{Node: node, Again: !now.Before(r.until)})
		}
	}
	return all
}
