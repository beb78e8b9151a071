package admin

import (
	"context"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/turn"
)

// canceller cancels the open work of a conversation; *cancellation.Canceller does.
type canceller interface {
	StopConversation(ctx context.Context, by operation.Act, seat string, epoch uint64, conversation string) (_ turn.PauseFound, cancelled bool, _ error)
}

// stopConversation ends the work of a conversation on a seat that runs here. Below feature level 7 it can end only a running turn.
func (o *Operator) stopConversation(ctx context.Context, by operation.Act, a busArgs) (done graph.Done, err error) {
	ctx, cancel := context.WithTimeout(ctx, endsFor)
	defer cancel()

	var found turn.PauseFound
	var cancelled bool
	if o.Shell.Level() >= level.Seven {
		found, cancelled, err = o.Canceller.StopConversation(ctx, by, a.Handle, a.Epoch, a.Conversation)
	} else {
		found, err = o.Pauses.Inboxes.StopConversation(ctx, a.Handle, a.Epoch, a.Conversation)
	}
	if err != nil {
		return graph.Done{}, err
	}

	done = graph.Done{Position: o.Copy(events.StreamFleet).Position, Turn: pausedTurn(found)}
	if cancelled && done.Turn.Detail == nil {
		done.Turn.Detail = new("the conversation's open work is cancelled on all seats")
	}

	return done, nil
}
