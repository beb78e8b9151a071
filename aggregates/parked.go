package aggregates

import (
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// ParkedMail is the decision about one parked mail; Now is nil until there is one.
type ParkedMail struct {
	Last uint64 // sequence of the newest event about it, 0: there is none
	Now  events.ParkedEvent
}

// EvolveParked applies the event at seq.
func EvolveParked(_ ParkedMail, seq uint64, e events.ParkedEvent) ParkedMail {
	return ParkedMail{Last: seq, Now: e}
}

// ParkedCommand is what can be asked of parked mail.
type ParkedCommand interface{ parkedCommand() }

// ReplayMail sends the mail to its seat again.
type ReplayMail struct {
	Body    events.ParkedBody
	Clipped bool // the record lacks a part of the mail
}

// ReturnMail notes that it was sent.
type ReturnMail struct {
	Body    events.ParkedBody
	MailSeq uint64
}

// DropMail gives it up.
type DropMail struct{ Body events.ParkedBody }

func (ReplayMail) parkedCommand() {}
func (ReturnMail) parkedCommand() {}
func (DropMail) parkedCommand()   {}

// decided refuses to decide about parked mail in another way than before.
func (s ParkedMail) decided(deadSeq uint64) error {
	what := "replayed"
	if _, dropped := s.Now.(events.MailDropped); dropped {
		what = "dropped"
	}
	body := s.Now.Parked()
	return errcode.New(errcode.AlreadyDecided, "the mail parked at %d was %s already by %s (%s)", deadSeq, what, body.By, body.Reason)
}

// DecideParked says what cmd makes happen. No event means that it has happened
// already; a refusal has the code Clipped or AlreadyDecided.
func DecideParked(s ParkedMail, cmd ParkedCommand) ([]events.Event, error) {
	switch cmd := cmd.(type) {
	case ReplayMail:
		switch s.Now.(type) {
		case events.MailReplayed, events.MailReturned:
			return nil, nil
		case events.MailDropped:
			return nil, s.decided(cmd.Body.DeadSeq)
		}
		if cmd.Clipped {
			return nil, errcode.New(errcode.Clipped, "the mail parked at %d was lost, was too large to be kept whole, or has the id of erased mail, so it cannot be sent again; have its sender send it with a new id, and smaller if it was large", cmd.Body.DeadSeq)
		}
		return []events.Event{events.MailReplayed{ParkedBody: cmd.Body}}, nil
	case ReturnMail:
		if _, replayed := s.Now.(events.MailReplayed); !replayed {
			return nil, nil // somebody has noted it
		}
		return []events.Event{events.MailReturned{ParkedBody: cmd.Body, MailSeq: cmd.MailSeq}}, nil
	case DropMail:
		switch s.Now.(type) {
		case events.MailDropped:
			return nil, nil
		case events.MailReplayed, events.MailReturned:
			return nil, s.decided(cmd.Body.DeadSeq)
		}
		return []events.Event{events.MailDropped{ParkedBody: cmd.Body}}, nil
	default:
		panic(fmt.Sprintf("aggregates: no command %T for parked mail", cmd))
	}
}
