package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// ErrFenced ends a turn because its tenure no longer holds the seat. Calls returns it
// (wrapped or not) to stop a runner, and the runner returns it.
var ErrFenced = errors.New("this node no longer holds the seat, so the turn may do nothing more")

// ErrStoppedByPerson ends a turn that a person stopped: its trigger is recorded
// and settled, and no other turn gets it (F4).
var ErrStoppedByPerson = errors.New("stopped by a person")

// PanicError is a turn that ended in a panic: a defect, which a re-run would meet again (B1). A runner that recovers a
// panic on a goroutine of its own panics with this in Run, so that the first stack is kept.
type PanicError struct {
	Value any
	Stack []byte
}

func (p *PanicError) Error() string { return fmt.Sprintf("the turn panicked: %v", p.Value) }

// ErrAsked ends the run of a turn that has asked another seat, or for a job.
var ErrAsked = errors.New("the turn ended with a question")

// ErrNotStarted is in every error that says that the program never ran.
var ErrNotStarted = errors.New("was not started")

// ErrTooLong is in the error of each run that failed because something was over a limit of size.
var ErrTooLong = errors.New("it wrote a message that is too long to be read")

// ErrTimedOut is matched by the error of a program or service that gave no answer within its timeout.
var ErrTimedOut = errors.New("the agent gave no answer in time")

// WaitError makes a seat start no turn until a time, without spending attempts. turn.Worker.Ready returns it before an
// attempt. If a runner returns it, the attempt is refunded, and the same mail runs again knowing its earlier calls.
type WaitError struct {
	Until time.Time
	Why   string
	// Harmless says that the agent has done nothing, so that even one that acts without calls may run again.
	Harmless bool
	// Limit, if positive, is how often such errors may cut the same mail short. Then it is parked with Reason.
	Limit  int
	Reason string

	Expected time.Time // when the wait is likely to end, if Until is only when to ask again
	Capped   bool      // a budget has no room
	Yields   bool      // when it is over, other conversations go first
	Alone    bool      // only the mail's conversation waits; with a zero Until, for the backoff of its cuts
}

func (e *WaitError) Error() string { return e.Why }

// waitingError is a WaitError that also matches its cause.
type waitingError struct {
	*WaitError
	cause error
}

func (e waitingError) Unwrap() []error { return []error{e.WaitError, e.cause} }

// Because returns an error that matches both e and cause, and has the text of e.
func (e *WaitError) Because(cause error) error { return waitingError{e, cause} }

// RateLimitError says that a provider's rate or usage limit ended a run. That is no fault of the mail, so the seat or
// the mail waits instead of spending an attempt.
type RateLimitError struct {
	Err     error
	Until   time.Time     // when the limit ends; zero if the provider does not say
	Backoff time.Duration // the first pause, in that case
	Idle    bool          // the agent had used no tool

	OfAccount bool // the credit or this node's slots are used up, whatever the size of the request
}

func (e *RateLimitError) Error() string { return e.Err.Error() }

func (e *RateLimitError) Unwrap() error { return e.Err }

// ErrorType classifies an error for a span, which must not hold its text.
func ErrorType(err error) string {
	later, isLater := errors.AsType[*llm.LaterError](err)
	switch {
	case err == nil:
		return ""
	case errors.Is(err, ErrStoppedByPerson):
		return "stopped"
	case errors.Is(err, ErrFenced):
		return "fenced"
	case errors.As(err, new(*WaitError)), isLater && later.Limited:
		return "limited"
	case errors.Is(err, ErrTimedOut), errors.Is(err, context.DeadlineExceeded):
		return "timeout"
	case errors.Is(err, context.Canceled):
		return "canceled"
	case errors.Is(err, llm.ErrContextLength):
		return "context_length"
	case isLater:
		return "unavailable"
	}

	return "failed"
}
