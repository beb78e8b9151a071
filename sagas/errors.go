package sagas

import (
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// OpenError refuses a request: the seat is being handed off already.
type OpenError struct {
	Saga string
	Step events.HandoffStep
	To   events.Incarnation
}

func (e *OpenError) Error() string {
	return fmt.Sprintf("handoff %s to %s is open (%s): wait for its end, or abandon it", e.Saga, e.To, e.Step)
}

// Refusal is its code.
func (*OpenError) Refusal() errcode.Code { return errcode.Moving }

// notHolder refuses a request: the source does not hold the seat.
func notHolder(cmd RequestHandoff) error {
	now := "no node holds it"
	if cmd.Lease.Status != aggregates.LeaseFree {
		now = fmt.Sprintf("%s has epoch %d", cmd.Lease.Owner, cmd.Lease.Epoch)
	}
	return errcode.New(errcode.NotHeld, "%s cannot hand seat %q over: %s", cmd.From, cmd.Handle, now)
}

// notOpen refuses a step of a handoff that is over, or was never.
func (s Handoff) notOpen(saga string) error {
	newest := ""
	if s.Number > 0 {
		newest = s.ID()
	}
	if newest != saga {
		return errcode.New(errcode.NotOpen, "handoff %s is not open: the seat's newest is %q", saga, newest)
	}
	return errcode.New(errcode.NotOpen, "handoff %s is over: it was %s", saga, s.own)
}

// notYours refuses a step to a process that it is not for.
func notYours(saga string, by, whose events.Incarnation) error {
	return errcode.New(errcode.NotYours, "this step of handoff %s is for %s, not for %s", saga, whose, by)
}

// outOfStep refuses a step before its turn.
func (s Handoff) outOfStep(needed events.HandoffStep) error {
	return errcode.New(errcode.OutOfStep, "handoff %s is only %s, the next step needs it to be %s", s.ID(), s.own, needed)
}
