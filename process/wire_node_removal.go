package process

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/projections"
)

// wireNodeRemoval stops the node, as a signal would, once an operator has removed it. A removal that races with the start
// is caught too: one that refuseIfRemoved has missed is still ahead of the view.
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
		err := removed.Await(ctx, n.Store, n.Config.Node.ID, heard)
		if err != nil {
			n.Log.Warn("node_removed", "node", n.Config.Node.ID, "err", err, "do", "nothing: the node hands over its seats and ends")
		}

		return finalIfRemoved(err)
	}}
}

// refuseIfRemoved returns nil if the event log's leader knows of no removal of this node.
func (n *Node) refuseIfRemoved(ctx context.Context) error {
	return finalIfRemoved(removed.Check(ctx, n.Store, n.Config.Node.ID))
}

// finalIfRemoved gives a removal the exit code after which a service manager does not restart the node.
func finalIfRemoved(err error) error {
	if errors.Is(err, removed.ErrRemoved) {
		return &exit.Error{Code: exit.BadConfig, Err: err}
	}

	return err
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
