package graph

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// DrainNode begins to empty a node.
func (m mutationResolver) DrainNode(ctx context.Context, id string, deadline *time.Duration, dryRun *bool, reason string) (model.OperationResult, error) {
	limit := usualDrain
	if deadline != nil {
		limit = *deadline
	}
	if limit < time.Millisecond || limit > maxDrain { // less is no time at all to the node, which then ends a drain
		return nil, model.Badf("deadline", "%s is not between %s and %s", limit, time.Millisecond, maxDrain)
	}
	return m.onNode(ctx, id, asked(reason, dryRun), operation.DrainNode{Node: id, Deadline: limit})
}

// CordonNode makes a node claim nothing.
func (m mutationResolver) CordonNode(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onNode(ctx, id, asked(reason, dryRun), operation.CordonNode{Node: id, On: true})
}

// UncordonNode lets a node claim again.
func (m mutationResolver) UncordonNode(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onNode(ctx, id, asked(reason, dryRun), operation.CordonNode{Node: id, On: false})
}

// RemoveNode refuses a node's id from now on.
func (m mutationResolver) RemoveNode(ctx context.Context, id string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onNode(ctx, id, asked(reason, dryRun), operation.RemoveNode{Node: id})
}

// MoveSeat hands a seat over to a node.
func (m mutationResolver) MoveSeat(ctx context.Context, handle, to string, dryRun *bool, reason string) (model.OperationResult, error) {
	if err := token("to", to); err != nil {
		return nil, err
	}
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.MoveSeat{Handle: handle, To: to})
}

// ReleaseSeat makes the holder give a seat back.
func (m mutationResolver) ReleaseSeat(ctx context.Context, handle string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.ReleaseSeat{Handle: handle})
}

// FenceSeat ends the holder's renewals.
func (m mutationResolver) FenceSeat(ctx context.Context, handle string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.FenceSeat{Handle: handle})
}

// PauseSeat holds a seat's mail.
func (m mutationResolver) PauseSeat(ctx context.Context, handle string, stopTurn *bool, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.PauseSeat{Handle: handle, StopTurn: is(stopTurn)})
}

// StopConversation ends the work of one conversation of a seat.
func (m mutationResolver) StopConversation(ctx context.Context, handle, conversation string, dryRun *bool, reason string) (model.OperationResult, error) {
	if err := line("conversation", conversation, maxConversation); err != nil {
		return nil, err
	}
	result, err := m.onSeat(ctx, handle, asked(reason, dryRun), operation.StopConversation{Handle: handle, Conversation: conversation})
	if e, is := errors.AsType[*model.Error](err); is && e.More["outcome"] == "unknown" {
		e.Message = "the turn may have been ended; check before you ask again, which would end the conversation's next turn"
	}
	return result, err
}

// PausedTurn asks the seat's holder.
func (q queryResolver) PausedTurn(ctx context.Context, handle string, position model.Position) (*model.PausedTurn, error) {
	if err := token("handle", handle); err != nil {
		return nil, err
	}
	return q.deps.Operator.Paused(ctx, handle, uint64(position)), nil
}

// RetireMailbox retires the mailbox of a removed seat.
func (m mutationResolver) RetireMailbox(ctx context.Context, handle string, now *bool, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.RetireMailbox{Handle: handle, Now: is(now)})
}

// ResumeSeat ends a pause.
func (m mutationResolver) ResumeSeat(ctx context.Context, handle string, dryRun *bool, reason string) (model.OperationResult, error) {
	return m.onSeat(ctx, handle, asked(reason, dryRun), operation.ResumeSeat{Handle: handle})
}

func (m mutationResolver) onNode(ctx context.Context, id string, by operation.Act, op operation.Operation) (model.OperationResult, error) {
	if err := token("id", id); err != nil {
		return nil, err
	}
	return m.operate(ctx, by, op)
}

func (m mutationResolver) onSeat(ctx context.Context, handle string, by operation.Act, op operation.Operation) (model.OperationResult, error) {
	if err := token("handle", handle); err != nil {
		return nil, err
	}
	return m.operate(ctx, by, op)
}

// begin gives an operator's command a place and a time limit, unless the operator has left:
// after a failure they may have done something else.
func (m mutationResolver) begin(ctx context.Context) (_ context.Context, end func(), _ error) {
	if callerLeft(ctx) {
		return nil, nil, context.Canceled
	}
	leave, err := m.operators.enter(ctx)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, operateTimeout)
	return ctx, func() { cancel(); leave() }, nil
}

// operate judges the reason, which travels in a header, and has the operation
// carried out. Only a refusal is a result: an error says that the outcome is not known,
// or that it was never tried.
func (m mutationResolver) operate(ctx context.Context, by operation.Act, op operation.Operation) (model.OperationResult, error) {
	if err := line("reason", by.Reason, maxReason); err != nil {
		return nil, err
	}
	return m.perform(ctx, by, op)
}

// perform is operate for an operation that needs no reason.
func (m mutationResolver) perform(ctx context.Context, by operation.Act, op operation.Operation) (model.OperationResult, error) {
	return m.carryOut(ctx, by, func(ctx context.Context, by operation.Act) (Done, error) { return m.deps.Operator.Operate(ctx, by, op) })
}

// carryOut runs do within the limits of an operation, and turns its outcome into a result.
func (m mutationResolver) carryOut(ctx context.Context, by operation.Act, do func(context.Context, operation.Act) (Done, error)) (model.OperationResult, error) {
	ctx, end, err := m.begin(ctx)
	if err != nil {
		return nil, err
	}
	defer end()
	by.Actor = actorOf(ctx)
	done, err := do(ctx, by)
	nothingDone := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrBusy)
	unknown := errors.Is(err, events.ErrUnknown) // also beside a refusal: part of it was done
	switch told := errcode.Of(err); {
	case told != nil && !unknown:
		return model.Refusal{Code: string(told.Code), Message: told.Message}, nil
	case unknown, err != nil && ctx.Err() != nil && !nothingDone:
		return nil, &model.Error{
			Code:    model.Unavailable,
			Message: "the command may have been carried out; check, and ask again if it was not: doing it twice does no harm",
			More:    map[string]any{"outcome": "unknown"},
		}
	case nothingDone:
		return nil, model.Unavailablef("nothing was done: %v", err)
	case err != nil:
		return nil, err
	}
	out := model.Accepted{Position: model.Position(done.Position)}
	if done.Saga != "" {
		out.SagaID = &done.Saga
	}
	out.Copies, out.Turn, out.UnderWay = done.Copies, done.Turn, done.UnderWay
	out.Resize = done.Resize
	out.Cancelled = done.Cancelled
	if by.DryRun {
		err = m.deps.withReading(ctx, func(_ context.Context, r *reading) { out.DryRun = &model.DryRun{Would: done.Would, AsOf: r.asOf} })
	}
	return out, err
}

// asked is an act whose actor is still to be told.
func asked(reason string, dryRun *bool) operation.Act {
	return operation.Act{Reason: reason, DryRun: is(dryRun)}
}

// is reads a flag, which may be left out.
func is(flag *bool) bool { return flag != nil && *flag }
