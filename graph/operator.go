package graph

import (
	"context"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/graph/model"
)

// Operator carries out what operators ask for, on this node or another.
type Operator interface {
	// Operate returns once the operation is done or, where it takes long, has
	// begun. A refusal says that nothing has changed, and why.
	// events.ErrUnavailable: nothing was done, now; events.ErrUnknown: it may have
	// been done, or be done later. All operations may be asked for again, but a second
	// StopConversation ends the turn that runs by then.
	Operate(ctx context.Context, by operation.Act, op operation.Operation) (Done, error)
	// Apply makes the document the newest revision, or with dry says what that
	// would do. What is wrong with the document is part of the answer. Errors:
	// *aggregates.StaleRevisionError, and the log's.
	Apply(ctx context.Context, by operation.Act, document string, expected *uint64, dry bool) (Applied, error)
	// Paused says what the pause of the seat at that position of FLEET found there.
	Paused(ctx context.Context, handle string, position uint64) *model.PausedTurn
}

// Done says where the result of an operation can be found.
type Done struct {
	Position uint64 // in FLEET, or after it
	Saga     string // "" where none was needed
	Would    string // what a dry run found
	// Copies says, for people, where copies of what was forgotten may still be.
	Copies []string
	Turn   *model.PausedTurn // that StopConversation found
	// UnderWay is what the agent had begun in a conversation that Intervene has taken.
	UnderWay []*model.UnderWay
	Resize   *model.ResizeStep // that ResizeLog took

	Cancelled *model.CancelledWork // of CancelWork
}
