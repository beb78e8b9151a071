// Package removed refuses a node whose id an operator has removed from the fleet.
package removed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
)

// ErrRemoved is wrapped by the error with which a removed node ends.
var ErrRemoved = errors.New("removed from the fleet")

// Check asks the event log's leader whether a node was removed, and if so returns an error that wraps ErrRemoved.
// It returns nil only if the node was not removed. After any other error that is unknown.
func Check(ctx context.Context, store broker.Store, node string) error {
	m, err := broker.FactsOf(store, events.StreamFleet).Last(ctx, store.Subjects().Removal(node))
	if errors.Is(err, events.ErrNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("find out whether node %s was removed: %w", node, err)
	}

	r, err := events.Decode(store.Subjects(), m)
	if err != nil {
		return err
	}

	e, ok := r.Event.(events.NodeRemoved)
	if !ok {
		return fmt.Errorf("%s has an event that is no removal", m.Subject)
	}

	return refuse(e)
}

// Await returns an error that wraps ErrRemoved once the node is removed, or nil when ctx ends. heard passes on the
// removal that the node's view has read. Since a view can stall, Await also asks the leader once in each lease TTL.
func Await(ctx context.Context, store broker.Store, node string, heard <-chan events.NodeRemoved) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case e := <-heard:
			return refuse(e)
		case <-time.After(store.LeaseTTL()):
			if err := Check(ctx, store, node); errors.Is(err, ErrRemoved) { // heartbeats report a log that does not answer
				return err
			}
		}
	}
}

func refuse(e events.NodeRemoved) error {
	return fmt.Errorf("node %s was %w by %s (%q); to use this machine again, give it another node.id and an empty data_dir",
		e.Node, ErrRemoved, e.By, e.Reason)
}
