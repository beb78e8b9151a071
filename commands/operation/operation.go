// Package operation lists what operators can ask of a fleet. The API makes these values, and internal/node/admin carries
// them out.
package operation

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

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
	// StopConversation ends the open work of one conversation of the seat.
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

// DecideJob answers, approves, changes, denies, cancels or retries a job.
type DecideJob struct {
	ID     string
	Verb   string
	Text   string // of an answer, or the arguments of a change
	Launch int    // whose question is answered; 0 for the newest
	Admin  bool   // the caller may decide in anybody's place
	Named  bool   // the caller may decide only the jobs that name it

	ByNotice bool // see job.Decision
}

// Intervene gives a conversation to a person, gives it back, or replies in it.
type Intervene struct {
	Handle string
	job.Intervention
}

// UpgradeFleet raises the fleet's feature level to the highest that this node supports.
type UpgradeFleet struct{}

// Operations on the embedded servers of the event log.
type (
	// RemoveLogServer removes a dead server from the embedded cluster.
	RemoveLogServer struct{ ID string }
	// LeadLogServer makes a server the leader of the embedded cluster.
	LeadLogServer struct{ ID string }
	// ResizeLog takes a step towards an embedded cluster of so many servers.
	ResizeLog struct{ Servers int }
)

func (DrainNode) operation()        {}
func (CordonNode) operation()       {}
func (RemoveNode) operation()       {}
func (MoveSeat) operation()         {}
func (ReleaseSeat) operation()      {}
func (FenceSeat) operation()        {}
func (PauseSeat) operation()        {}
func (ResumeSeat) operation()       {}
func (RetireMailbox) operation()    {}
func (ReplayParked) operation()     {}
func (DropParked) operation()       {}
func (DropWaiting) operation()      {}
func (ForgetMemory) operation()     {}
func (PinSkill) operation()         {}
func (RestoreSkill) operation()     {}
func (TeachSkill) operation()       {}
func (StopConversation) operation() {}
func (DecideJob) operation()        {}
func (Intervene) operation()        {}
func (UpgradeFleet) operation()     {}
func (RemoveLogServer) operation()  {}
func (LeadLogServer) operation()    {}
func (ResizeLog) operation()        {}
