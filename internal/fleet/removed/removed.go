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

// Check asks the event log's leader whether a node was removed, and returns Refusal if so. It returns nil only if the
// node was not removed. After any other error that is unknown.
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

	return Refusal(r, node)
}

// Refusal returns an error that wraps ErrRemoved if r removes that node, and otherwise nil.
func Refusal(r events.Recorded, node string) error {
	e, ok := r.Event.(events.NodeRemoved)
	if !ok || e.Node != node {
		return nil
	}

	return fmt.Errorf("node %s was %w by %s at %s (%q); to use this machine again, give it another node.id and an empty data_dir",
		node, ErrRemoved, e.By, r.At.UTC().Format(time.RFC3339), e.Reason)
}
