package admin

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// stopOnHolder has the holder end a conversation's turn. That is a command and not a question: one that came late, or
// twice, would end a later turn.
func (o *Operator) stopOnHolder(ctx context.Context, by graph.Act, op graph.StopConversation) (graph.Done, error) {
	done, err := o.onHolder(ctx, op.Handle, cmdStop, by, busArgs{Handle: op.Handle, Conversation: op.Conversation})
	if errcode.Is(err, errcode.UnknownCommand) {
		err = errcode.New(errcode.UnknownCommand,
			"an older build holds seat %q, and cannot stop one conversation; it runs one turn at a time, which `tenure seat stop %[1]s` ends", op.Handle)
	}
	return done, err
}

// stopConversation ends a turn of a seat that runs here.
func (o *Operator) stopConversation(ctx context.Context, _ graph.Act, a busArgs) (graph.Done, error) {
	ctx, cancel := context.WithTimeout(ctx, endsFor)
	defer cancel()
	found, err := o.Pauses.Inboxes.StopConversation(ctx, a.Handle, a.Epoch, a.Conversation)
	if err != nil {
		return graph.Done{}, err
	}
	return graph.Done{Position: o.Copy(events.StreamFleet).Position, Turn: pausedTurn(found)}, nil
}
