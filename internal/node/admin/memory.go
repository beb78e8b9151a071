package admin

import (
	"context"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/memory"
)

// Commands that a seat's memory carries out, on the node that holds the seat.

func actOn(by operation.Act, a busArgs) memory.Wish {
	return memory.Wish{Handle: a.Handle, Epoch: a.Epoch, By: by.Actor, Why: by.Reason}
}

// stillKept adds to the refusal of a seat that the company lacks what to do if it was removed.
func stillKept(err error) error {
	if errcode.Is(err, errcode.UnknownSeat) {
		return errcode.New(errcode.UnknownSeat, "%v %s", err, graph.RemovedSeatsMemory)
	}
	return err
}

// forgetMemory asks the holder first, since it may be a newer build that can read the row. If no
// node serves the seat, an unreadable row is dropped from here: it may be what keeps the seat from
// starting, or a removed one from being retired.
func (o *Operator) forgetMemory(ctx context.Context, by operation.Act, op operation.ForgetMemory) (graph.Done, error) {
	args := busArgs{Handle: op.Handle, Row: op.Row}
	done, refused := o.onHolder(ctx, op.Handle, cmdForget, by, args)
	if !errcode.Is(refused, errcode.NotHeld, errcode.HolderUnavailable, errcode.UnknownSeat) {
		return done, refused
	}
	return o.here(ctx, cmdForget, func(ctx context.Context, _ operation.Act, a busArgs) (graph.Done, error) {
		position, err := o.Memories.DropUnreadable(ctx, a.Handle, a.Row)
		if position == 0 && err == nil {
			err = stillKept(refused)
		}
		return graph.Done{Position: position}, err
	}, by, args)
}

func (o *Operator) forget(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
	position, copies, err := o.Memories.Forget(ctx, actOn(by, a), a.Row)
	if err == nil {
		copies = append(copies, backup.Copies(ctx, o.Store)...)
	}
	return graph.Done{Position: position, Copies: copies}, err
}

func (o *Operator) pin(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
	position, err := o.Memories.PinSkill(ctx, actOn(by, a), a.Skill, a.Pinned)
	return graph.Done{Position: position}, err
}

func (o *Operator) restore(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
	position, err := o.Memories.RestoreSkill(ctx, actOn(by, a), a.Skill)
	return graph.Done{Position: position}, err
}

func (o *Operator) teach(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
	position, err := o.Memories.TeachSkill(ctx, actOn(by, a), a.Skill, a.Summary, a.Body)
	return graph.Done{Position: position}, err
}
