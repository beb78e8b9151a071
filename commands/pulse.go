package commands

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// Revocations returns the position of an event that has revoked the node's pulse of that epoch or a later one, or 0
// if none is known.
type Revocations func(node string, pulse uint64) uint64

// RevokePulse ends a node's pulse if it has lapsed, and returns the lease as it is afterwards. If the pulse is alive or
// has ended already, it writes nothing and returns no error. events.ErrConflict means that the holder or another node wrote first.
func (s *Shell) RevokePulse(ctx context.Context, node string, unseen Unseen) (aggregates.Lease, error) {
	cmd := aggregates.RevokePulse{Lease: events.PulseLease(node)}
	now, err := s.Lease(ctx, cmd.Lease)
	if err != nil {
		return now, err
	}

	cmd.Unseen, cmd.Known = unseen(now.Last)
	decided, err := aggregates.DecideLease(now, cmd)
	if err != nil || len(decided) == 0 {
		return now, err
	}

	seq, err := s.appendLease(ctx, cmd.Lease, s.meta(), decided[0], now.Last)
	if err != nil {
		return now, err
	}

	return aggregates.EvolveLease(now, seq, decided[0]), nil
}
