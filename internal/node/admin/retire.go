package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// retireMailbox retires the mailbox of a removed seat from this node. The log excludes other
// nodes that try the same.
func (o *Operator) retireMailbox(ctx context.Context, op operation.RetireMailbox, by operation.Act) (graph.Done, error) {
	if err := inTime(ctx); err != nil {
		return graph.Done{}, err
	}
	s, err := o.Retire(commands.Acting(ctx, by.Actor, by.Reason), op.Handle, op.Now)
	if err != nil {
		return graph.Done{}, notRetired(err)
	}
	o.Log.Info("operator_command", "command", "mailbox-retire", "actor", by.Actor, "reason", by.Reason, "seat", op.Handle)
	return graph.Done{Position: s.Last, Saga: s.ID()}, nil
}

// notRetired turns errors of a retirement into refusals, or into "unavailable" or "unknown",
// where they mean that.
func notRetired(err error) error {
	var behind *duty.BehindError
	switch {
	case errors.Is(err, commands.ErrCompanyMoved):
		return errcode.New(errcode.SeatPresent, "%v; look again", err)
	case errors.Is(err, events.ErrSwapped):
		return errcode.New(errcode.MailSwapped, "%v; --now gives up what the lost stream had for the seat", err)
	case errors.Is(err, duty.ErrNoCompany):
		return errcode.New(errcode.UnknownMailbox, "%v", err)
	case errors.As(err, &behind):
		return model.Unavailablef("%v; ask again in a moment", behind)
	case errors.Is(err, duty.ErrSweeping):
		return model.Unavailablef("%v", err)
	case errors.Is(err, duty.ErrTooLong):
		return fmt.Errorf("%w: %w", events.ErrUnknown, err)
	}
	return err
}
