package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// If MAIL is not the stream that a seat has read, new mail would be accepted and never run. So a node with seats stops. A
// node without them goes on, so that an operator can retire the mailboxes through it.

// replicasSwappedFor outlasts a leader that was cut off, and the scrub that takes a damaged one out. Otherwise one sick
// server would stop every node.
const replicasSwappedFor = 2 * time.Minute

func (n *Node) runsSeats() bool { return slices.Contains(n.Config.Node.Roles, events.RoleSeats) }

// refuseLostMail checks a log with one copy before the node serves. After a kill, its seats would tell only a lease TTL later.
func (n *Node) refuseLostMail(ctx context.Context) error {
	if !n.runsSeats() || n.Config.Stream.Replicas > 1 {
		return nil
	}

	return lostMail(n.cursors.Swapped(ctx))
}

// wireLostMail stops the node once a seat tells of it.
func (n *Node) wireLostMail() module {
	if !n.runsSeats() {
		return module{}
	}

	var patience time.Duration
	if n.Config.Stream.Replicas > 1 {
		patience = replicasSwappedFor
	}

	return module{awaitStop: func(ctx context.Context) error { return lostMail(n.mail.AwaitSwap(ctx, patience)) }}
}

// borrowedCursors is for work on seats that may have left the company. What those have lost keeps no other seat from running,
// so wireLostMail does not hear of it.
func (n *Node) borrowedCursors(shell *commands.Shell) *commands.Cursors {
	return n.cursorsOf(shell, broker.NewMailboxes(n.Store))
}

// lostMail returns nil for nil.
func lostMail(swapped error) error {
	if swapped == nil {
		return nil
	}

	const text = "%w. Mail was lost, and new mail would not run. Restore a backup with `tenure backup restore`; " +
		"without one, see \"Mail was lost\" in the manual's page on sick servers"

	return &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf(text, swapped)}
}
