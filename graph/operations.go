package graph

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
)

// Operator carries out what operators ask for, on this node or another.
type Operator interface {
	// Operate returns once the operation is done or, where it takes long, has
	// begun. A refusal says that nothing has changed, and why.
	// events.ErrUnavailable: nothing was done, now; events.ErrUnknown: it may have
	// been done, or be done later. All operations may be asked for again, but a second
	// StopConversation ends the turn that runs by then.
	Operate(ctx context.Context, by Act, op Operation) (Done, error)
	// Apply makes the document the newest revision, or with dry says what that
	// would do. What is wrong with the document is part of the answer. Errors:
	// *aggregates.StaleRevisionError, and the log's.
	Apply(ctx context.Context, by Act, document string, expected *uint64, dry bool) (Applied, error)
	// Paused says what the pause of the seat at that position of FLEET found there.
	Paused(ctx context.Context, handle string, position uint64) *model.PausedTurn
}

// Act says who asked for an operation, and why. The log keeps both.
type Act struct {
	Actor  string
	Reason string
	DryRun bool // judge it and say what it would do, and change nothing
}

// Operation is what an operator asks for. The set is closed.
type Operation interface{ operation() }

// Operations on nodes.
type (
	// DrainNode cordons the node and empties it, for that long at most.
	DrainNode struct {
		Node     string
		Deadline time.Duration
	}
	// CordonNode makes the node claim nothing, or lets it again.
	CordonNode struct {
		Node string
		On   bool
	}
	// RemoveNode refuses the node's id from now on.
	RemoveNode struct{ Node string }
)

// Operations on seats.
type (
	// MoveSeat hands the seat over to that node.
	MoveSeat struct{ Handle, To string }
	// ReleaseSeat makes the holder give the seat back.
	ReleaseSeat struct{ Handle string }
	// FenceSeat ends the holder's renewals from outside.
	FenceSeat struct{ Handle string }
	// PauseSeat holds the seat's mail.
	PauseSeat struct {
		Handle   string
		StopTurn bool
	}
	// StopConversation ends the turn that runs in one conversation of the seat.
	StopConversation struct{ Handle, Conversation string }
	// ResumeSeat ends a pause.
	ResumeSeat struct{ Handle string }
)

// RetireMailbox retires the mailbox of a removed seat; Now waives what is left of
// its grace.
type RetireMailbox struct {
	Handle string
	Now    bool
}

// Operations on mail. Positions of parked mail are those in DEAD.
type (
	// ReplayParked sends it to its seat again. Without positions it sends the
	// oldest that is still undecided.
	ReplayParked struct {
		Handle    string
		Positions []uint64
	}
	// DropParked gives it up.
	DropParked struct {
		Handle    string
		Positions []uint64
	}
	// DropWaiting drops waiting mail, by its positions in MAIL.
	DropWaiting struct {
		Handle    string
		Positions []uint64
	}
)

// Operations on what a seat remembers.
type (
	// ForgetMemory forgets a row for good.
	ForgetMemory struct {
		Handle string
		Row    events.RowID
	}
	// PinSkill keeps a skill from being archived, or no longer does.
	PinSkill struct {
		Handle, Name string
		Pinned       bool
	}
	// RestoreSkill has an archived skill offered again.
	RestoreSkill struct{ Handle, Name string }
	// TeachSkill gives a seat a skill, or replaces its text. Summary may be "".
	TeachSkill struct{ Handle, Name, Summary, Body string }
)

func (DrainNode) operation()     {}
func (CordonNode) operation()    {}
func (RemoveNode) operation()    {}
func (MoveSeat) operation()      {}
func (ReleaseSeat) operation()   {}
func (FenceSeat) operation()     {}
func (PauseSeat) operation()     {}
func (ResumeSeat) operation()    {}
func (RetireMailbox) operation() {}
func (ReplayParked) operation()  {}
func (DropParked) operation()    {}
func (DropWaiting) operation()   {}
func (ForgetMemory) operation()  {}
func (PinSkill) operation()      {}
func (RestoreSkill) operation()  {}
func (TeachSkill) operation()    {}

func (StopConversation) operation() {}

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
}
