// Package removed refuses a node whose id an operator has removed from the fleet.
package removed

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// ErrRemoved is wrapped by the error with which a removed node ends.
var ErrRemoved = errors.New("removed from the fleet")

// Check asks the event log's leader whether a node was removed, and if so returns its Refusal.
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

	return Refusal(e)
}

// Refusal returns the error with which a removed node ends. Its exit code keeps a service manager from restarting the node.
func Refusal(e events.NodeRemoved) error {
	const text = "node %s was %w by %s (%q); to use this machine again, give it another node.id and an empty data_dir"
	return &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf(text, e.Node, ErrRemoved, e.By, e.Reason)}
}
