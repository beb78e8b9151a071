package seat

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/sagas"
)

// OpenHandoffs reads from the log which handoffs are open when the node starts. It gives the host the
// newest event of each, and then of its seat's lease.
func (h *Host) OpenHandoffs(ctx context.Context, store broker.Store) error {
	fleet, subjects := broker.FactsOf(store, events.StreamFleet), store.Subjects()
	newest, err := fleet.LastPerSubject(ctx, subjects.Handoff("*"))
	if err != nil {
		return err
	}
	for _, msg := range newest {
		saga, err := events.Decode(subjects, msg)
		if err != nil {
			return err
		}
		if !sagas.EvolveHandoff(sagas.Handoff{}, saga.Seq, saga.Event).Open() {
			continue
		}
		h.Edge(saga)
		_, body := saga.Event.(events.HandoffEvent).Handoff()
		msg, err := fleet.Last(ctx, subjects.Family(events.SeatLease(body.Handle)))
		if err != nil {
			return err
		}
		lease, err := events.Decode(subjects, msg)
		if err != nil {
			return err
		}
		h.Edge(lease)
	}
	return nil
}
