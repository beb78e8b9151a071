package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/projections"
)

// wireNodeRemoval stops the node, as a signal would, once an operator has removed it. A removal that races with the start
// is caught too: one that join has missed is still ahead of the view.
func (n *Node) wireNodeRemoval() module {
	heard := make(chan events.NodeRemoved, 1)
	observe := func(e events.Event) {
		if e, ok := e.(events.NodeRemoved); ok && e.Node == n.Config.Node.ID {
			select {
			case heard <- e:
			default: // it came again
			}
		}
	}

	return module{observe: observe, awaitStop: func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return nil
		case e := <-heard:
			n.Log.Warn("node_removed", "node", e.Node, "by", e.By, "do", "nothing: the node hands over its seats and ends")
			return removed.Refusal(e)
		}
	}}
}

// wasRemoved reports whether the view shows a node as removed. Without a view, whatever waits for the node waits on.
func (n *Node) wasRemoved(id string) bool {
	var node projections.Node
	err := n.view(func(r projections.Reader) (err error) {
		node, _, err = r.Node(id)
		return err
	})

	return err == nil && node.Removed != nil
}
