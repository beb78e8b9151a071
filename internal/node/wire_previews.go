package node

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/mail/live"
	"github.com/seat-tenure/tenure/projections"
)

// wirePreviews shows the worker's turns to callers who wait for them, on any node.
func (n *Node) wirePreviews() (*live.Hub, module) {
	hub := live.New(live.Config{
		Self: n.self, Bus: n.bus, Holder: n.holderOf, Secrets: n.secretValues,
		Capped: func(handle string) bool { return n.inboxes.Waiting(handle) != nil },
	})
	return hub, module{
		loops: []task{hub.Run}, worker: workerHooks{previews: hub}, peers: []func(){hub.Serve},
		api: func(d *graph.Deps) { d.Previews = hub },
	}
}

// holderOf returns the node that holds a seat as far as the view knows, or "".
func (n *Node) holderOf(handle string) (node string) {
	_ = n.view(func(r projections.Reader) error { // without a view there are no previews
		seat, found, err := r.Seat(handle)
		if found && seat.Holder != nil {
			node = seat.Holder.NodeID()
		}
		return err
	})
	return node
}
