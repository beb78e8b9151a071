package commands

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// Ends returns the position of the node-ended event of a process, or 0 if none is known.
type Ends func(events.Incarnation) uint64

// EndNode records that a process has ended. The caller has found the secret's digest in that process's presence.
// It writes nothing if the end is on record, or if the process has released its presence. After an error it may be repeated.
func (s *Shell) EndNode(ctx context.Context, owner events.Incarnation, secret string) error {
	lease := events.NodeLease(owner.NodeID())
	now, err := s.Lease(ctx, lease)
	if err != nil || (now.Status == aggregates.LeaseFree && now.Former == owner) {
		return err
	}

	w, err := s.write(s.meta(), events.NodeEnded{Node: lease.ID, Owner: owner, Secret: secret}, nil)
	if err != nil {
		return err
	}
	w.Check = &events.Check{Subject: w.Subject}
	if _, err = s.log.Append(ctx, events.StreamFleet, w); !errors.Is(err, events.ErrConflict) {
		return err
	}

	// A conflict may only mean that a peer's write is in flight, and that one may still fail.
	_, err = s.log.Last(ctx, events.StreamFleet, w.Subject)

	return err
}
