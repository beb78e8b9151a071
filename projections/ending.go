package projections

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxEnds bounds how many ended processes a node's row has. The leases of a forgotten one lapse as any other.
const maxEnds = 8

// ProcessEnd says where the log has the proof that a process has ended.
type ProcessEnd struct {
	Owner    events.Incarnation `json:"owner"`
	Position uint64             `json:"position"`
	At       time.Time          `json:"at"`
}

// EndOf returns the end of one of the node's processes. Without a proof of it, Position is 0.
func (n Node) EndOf(owner events.Incarnation) ProcessEnd {
	if i := slices.IndexFunc(n.Ends, func(e ProcessEnd) bool { return e.Owner == owner }); i >= 0 {
		return n.Ends[i]
	}
	return ProcessEnd{}
}

// endProcess notes the proof. The process's tenures stay in force until they are claimed, as after a lapse.
func endProcess(rows Rows, r events.Recorded, e events.NodeEnded) error {
	n, _, err := get[Node](rows, keyNodes+e.Node)
	if err != nil {
		return err
	}
	n.ID = e.Node
	kept := n.Ends[max(0, len(n.Ends)+1-maxEnds):]
	n.Ends = append(slices.Clone(kept), ProcessEnd{Owner: e.Owner, Position: r.Seq, At: stamp(r)})

	return put(rows, keyNodes+n.ID, n)
}
