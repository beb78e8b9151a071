package admin

import (
	"context"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/projections"
)

// would describes what an operation does when it is not refused.
func (o *Operator) would(ctx context.Context, op operation.Operation) (string, error) {
	switch op := op.(type) {
	case operation.DrainNode:
		return o.wouldNode(op.Node, "cordon %s and give up %s")
	case operation.RemoveNode:
		return o.wouldNode(op.Node, "refuse node %s for good; it has %s")
	case operation.RemoveLogServer:
		return "remove server " + op.ID + " from the cluster, and move its replicas to another", nil
	case operation.ResizeLog:
		cluster, err := o.LogServers.cluster()
		return cluster.Outcome(), err
	case operation.LeadLogServer:
		return "make server " + op.ID + " the leader of the event log", nil
	case operation.UpgradeFleet:
		return o.wouldUpgrade(), nil
	case operation.CordonNode:
		if op.On {
			return o.wouldNode(op.Node, "make %s claim nothing more, and keep the seats it has: %s")
		}
		return o.wouldNode(op.Node, "let %s claim seats again; it has %s")
	case operation.MoveSeat:
		now, err := o.Shell.Lease(ctx, events.SeatLease(op.Handle))
		return fmt.Sprintf("%s: hand it over from %s to %s", op.Handle, now.Owner.NodeID(), op.To), err
	case operation.ReleaseSeat:
		now, err := o.Shell.Lease(ctx, events.SeatLease(op.Handle))
		return fmt.Sprintf("%s: release it from %s (epoch %d)", op.Handle, now.Owner.NodeID(), now.Epoch), err
	case operation.FenceSeat:
		now, err := o.Shell.Lease(ctx, events.SeatLease(op.Handle))
		return fmt.Sprintf("%s: fence %s (epoch %d); no node runs it until that node has given it back, or its lease is over",
			op.Handle, now.Owner.NodeID(), now.Epoch), err
	case operation.PauseSeat:
		ends := ""
		if op.StopTurn {
			ends = "end its turn in flight, if there is one, and "
		}
		return o.wouldPause(op.Handle, ends+"hold its mail until it is resumed", ends+"pause it anew; it is paused already")
	case operation.StopConversation:
		return o.wouldStop(op), nil
	case operation.ResumeSeat:
		return o.wouldPause(op.Handle, "change nothing: it is not paused", "run the mail that is held")
	case operation.RetireMailbox:
		kept, err := o.Mail.Kept(ctx, []string{op.Handle})
		return fmt.Sprintf("delete the mailbox of %s with %s", op.Handle, display.Count(kept[op.Handle].Mails, "mail")), err
	case operation.ForgetMemory:
		return fmt.Sprintf("%s: forget %s for good", op.Handle, op.Row), nil
	case operation.PinSkill:
		if op.Pinned {
			return fmt.Sprintf("%s: keep the skill %q from being archived", op.Handle, op.Name), nil
		}
		return fmt.Sprintf("%s: let the skill %q be archived while it is not used", op.Handle, op.Name), nil
	case operation.RestoreSkill:
		return fmt.Sprintf("%s: offer the skill %q again", op.Handle, op.Name), nil
	case operation.TeachSkill:
		return fmt.Sprintf("%s: offer the skill %q with this text, in place of what it has under that name", op.Handle, op.Name), nil
	case operation.ReplayParked:
		positions, err := o.replayable(ctx, op)
		return op.Handle + ": send again " + listed(positions), err
	case operation.DropWaiting:
		return op.Handle + ": drop the waiting mail " + listed(op.Positions), nil
	case operation.DropParked:
		return op.Handle + ": give up " + listed(op.Positions), nil
	default:
		panic(fmt.Sprintf("operators cannot ask for %T", op))
	}
}

func (o *Operator) wouldStop(op operation.StopConversation) string {
	if o.Shell.Level() >= level.Seven {
		return fmt.Sprintf("%s: cancel the open work of conversation %q on all seats, and pause nothing", op.Handle, op.Conversation)
	}

	return fmt.Sprintf("%s: end the turn that runs in conversation %q, if there is one, and pause nothing", op.Handle, op.Conversation)
}

func (o *Operator) wouldNode(id, format string) (would string, err error) {
	err = o.Views.View(func(r projections.View) error {
		known, _, err := r.Node(id)
		would = fmt.Sprintf(format, id, display.Count(known.SeatsHeld, "seat"))
		return err
	})
	return would, err
}

func (o *Operator) wouldPause(handle, running, paused string) (would string, err error) {
	err = o.Views.View(func(r projections.View) error {
		s, _, err := r.Seat(handle)
		if would = running; s.Paused != nil {
			would = paused
		}
		return err
	})
	return handle + ": " + would, err
}

func listed(positions []uint64) string {
	text := make([]string, len(positions))
	for i, p := range positions {
		text[i] = fmt.Sprint(p)
	}
	return strings.Join(text, ",")
}
