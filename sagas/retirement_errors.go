package sagas

import (
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// InGrace refuses to retire a mailbox whose grace is not over (R1).
func (s Retirement) InGrace() error {
	return errcode.New(errcode.InGrace, "seat %s was seen missing for %v of %v: its mailbox is not retired yet", s.Handle, s.Absent.Duration(), s.Grace.Duration())
}

// notAbsent refuses to retire the mailbox of a seat that no sweep saw missing.
func (s Retirement) notAbsent() error {
	if s.Step == events.RetireCompleted {
		return errcode.New(errcode.NotAbsent, "the mailbox of %s is retired already", s.Handle)
	}
	return errcode.New(errcode.NotAbsent, "seat %s was not seen missing from the company", s.Handle)
}

// Underway refuses to retire a mailbox that another is retiring.
func (s Retirement) Underway() error {
	return errcode.New(errcode.Retiring, "the mailbox of %s is being retired by %s, at step %s; wait for it to finish", s.Handle, s.Owner, s.Step)
}

// notMarked refuses to go on with a retirement that has not begun to delete.
func (s Retirement) notMarked() error {
	return errcode.New(errcode.NotRetiring, "no retirement of the mailbox of %s has begun to delete: its step is %q", s.Handle, s.Step)
}

// NotMineError refuses a step of a retirement that goes on, or ended, another
// way: it was taken over, resumed or called off.
type NotMineError struct {
	Handle string
	Step   events.RetirementStep
	By     events.Incarnation
}

func (e *NotMineError) Error() string {
	return fmt.Sprintf("the retirement of the mailbox of %s is %s by %s now: it is not this one's to go on with", e.Handle, e.Step, e.By)
}

// Refusal is its code.
func (*NotMineError) Refusal() errcode.Code { return errcode.Retiring }
