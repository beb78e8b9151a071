package node

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/borrow"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
)

// borrow calls work on the borrowed lease of a seat that no node runs, with the shell that owns the lease. It fails with
// errOlderNode while a node of an older protocol is alive.
func (n *Node) borrow(ctx context.Context, handle string, why events.Reason, work func(context.Context, *commands.Shell, borrow.Lease) error) error {
	self, err := n.Mint()
	if err != nil {
		return err
	}
	shell := commands.New(n.gate.Log(n.Store), n.Store.Subjects(), self)
	var notReleased error
	err = borrow.Seat(ctx, handle, borrow.Terms{
		Leases: shell, Unseen: n.logClock.UnseenFor, Now: n.Now, TTL: n.Store.LeaseTTL(), Protocol: seat.Protocol, Reason: why,
		Gate: n.noOlder, NotReleased: func(_ commands.Tenure, err error) { notReleased = err },
	}, func(ctx context.Context, lease borrow.Lease) error { return work(ctx, shell, lease) })
	return errors.Join(err, notReleased)
}

var errOlderNode = errors.New("a node of an older protocol is alive")

func (n *Node) noOlder(ctx context.Context, upTo uint64) error {
	older, err := n.older(ctx, upTo)
	if older != "" {
		return errOlderNode
	}
	return err
}
