package admin

import (
	"context"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// stopConversation ends a turn of a seat that runs here.
func (o *Operator) stopConversation(ctx context.Context, _ operation.Act, a busArgs) (graph.Done, error) {
	ctx, cancel := context.WithTimeout(ctx, endsFor)
	defer cancel()
	found, err := o.Pauses.Inboxes.StopConversation(ctx, a.Handle, a.Epoch, a.Conversation)
	if err != nil {
		return graph.Done{}, err
	}
	return graph.Done{Position: o.Copy(events.StreamFleet).Position, Turn: pausedTurn(found)}, nil
}
