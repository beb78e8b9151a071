package intake

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// forbiddenError is ErrForbidden with a reason.
type forbiddenError string

func (e forbiddenError) Error() string { return string(e) }

func (forbiddenError) Unwrap() error { return ErrForbidden }

func forbidden(format string, args ...any) error { return forbiddenError(fmt.Sprintf(format, args...)) }

func errOtherSeat(who identity.Principal) error {
	return forbidden("%s is limited to the seats %s", who.ID, strings.Join(who.Seats.List(), ", "))
}

// Own returns the mail as it is stored: a send token's id, conversation and sender lie in its namespace. Mail without a
// sender gets none, or all users of one token would share a memory. Without a conversation too, it shares none. Applying Own twice changes
// nothing. Call it before the id is used for anything else, such as attachments.
func Own(who identity.Principal, m events.Mail) events.Mail {
	m.ID, m.Conversation, m.Sender = who.Qualify(m.ID), who.Qualify(m.Conversation), who.Qualify(m.Sender)
	if who.Role == identity.Send && m.Sender+m.Conversation == "" {
		m.Baggage.Scope = events.MailScope(m.ID)
	}

	return m
}

// permit returns ErrForbidden unless who may send the mail.
func permit(who identity.Principal, m events.Mail) error {
	id := who.Qualify(m.ID)
	switch {
	case !who.Seats.Has(m.Handle):
		return errOtherSeat(who)
	case !who.MaySend(m.Handle, id), id != m.ID && len(m.Attachments) > 0: // its files would lie under another's id
		return ErrForbidden
	case who.Role == identity.Send && m.Type != events.TaskAssigned && m.Type != events.ExternalNotification:
		return forbidden("a send token sends only mail of the types %s and %s", events.TaskAssigned, events.ExternalNotification)
	}
	return nil
}

// CheckReplyTo checks a reply address that a caller has chosen in the named field. A narrow principal may choose only
// the callback of its own name: the others belong to other applications.
func (in *Intake) CheckReplyTo(who identity.Principal, field, address string) error {
	c, _ := in.Company.Company()
	err := c.CheckReplyTo(address)
	switch own := events.CallbackPrefix + who.ID; {
	case who.Narrow() && address != own:
		return forbidden("%s: %s may name only the callback of its own name, %s", field, who.ID, own)
	case err == nil:
		return nil
	case who.Narrow():
		return invalid(field, "the company has no callback %q", who.ID)
	}
	return invalid(field, "%v", err)
}

// Readable returns ref with the id under which its mail is stored, or ErrForbidden.
func Readable(who identity.Principal, ref Ref) (Ref, error) {
	switch ref.ID = who.Qualify(ref.ID); {
	case !who.Seats.Has(ref.Handle):
		return ref, errOtherSeat(who)
	case !who.MayRead(ref.Handle, ref.ID):
		return ref, ErrForbidden
	}
	return ref, nil
}

// shownTo returns c as who may see it. A send token gets neither a question that the agent asked another seat, nor
// the cause of a failure, which can quote a program's stderr.
func shownTo(who identity.Principal, c projections.Completion) projections.Completion {
	if who.Role != identity.Send {
		return c
	}
	if c.Why != "" {
		c.Why = "the work did not succeed; an operator can see why"
	}
	if c.Next != "" && outcome.JobResumedBy(c.Next) == "" && !job.IsReplyID(c.Next) {
		c.Reply = []byte(`{"asked":{}}`)
		c.ReplyBytes = len(c.Reply)
	}
	return c
}

// Seats returns the seats to which who may send mail.
func (in *Intake) Seats(who identity.Principal) []company.Role {
	c, _ := in.Company.Company()
	var seats []company.Role
	for _, r := range c.AgentSeats() {
		if who.Has(identity.Send) && who.Seats.Has(r.Handle) {
			seats = append(seats, r)
		}
	}
	return seats
}
