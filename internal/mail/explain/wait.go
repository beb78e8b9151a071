package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// InboxMail is unsettled mail, with what the cursor has of it.
type InboxMail struct {
	events.Mail
	Open events.OpenMail // its Seq is set also if the seat has not read the mail
}

// WaitFacts say where a mail without a result is, and what state its seat is in.
type WaitFacts struct {
	Now time.Time
	ID  string // of the mail that begins or continues the work

	Stored bool // the caller has stored the mail, so it exists
	Asked  bool // the seat has asked another seat a question, and ID names the answer, which may not exist yet

	Parked       *projections.Parked
	Kept         bool        // a person has the mail's conversation, and the mail with it
	Job          *job.Record // that the mail resumes
	DecideWithin time.Duration

	Inbox  []InboxMail // oldest first, as far as it was read
	More   bool        // there is mail beyond that
	Cursor events.CursorSnapshot

	Retry    outcome.Cause // the pause after the last failure of Ahead, which may be over
	Unserved bool          // no live node holds the seat
	MovesAt  time.Time     // when the lease of its silent holder ends
	Seat     outcome.Cause // the seat's pause or exhausted budget, as the view has it; zero for neither
	Holder   outcome.Cause // what the holder says of the seat, or of Ahead's conversation
	Unheard  bool          // the holder was asked, and has not answered
}

// Own returns the oldest copy of the mail in the inbox.
func (f WaitFacts) Own() (_ InboxMail, found bool) {
	if i := slices.IndexFunc(f.Inbox, func(m InboxMail) bool { return m.ID == f.ID }); i >= 0 {
		return f.Inbox[i], true
	}
	return InboxMail{}, false
}

// Ahead returns the mail that goes first in the conversation, which may be the mail itself. Mail that has failed lets
// later mail pass.
func (f WaitFacts) Ahead() (_ InboxMail, found bool) {
	own, found := f.Own()
	if !found || own.Conversation == "" || f.runs(own) {
		return own, found
	}

	for _, m := range f.Inbox {
		if m.Conversation == own.Conversation && m.Open.Seq < own.Open.Seq && !lane.Failed(m.Open) {
			return m, true
		}
	}

	return own, true
}

// runs is false for an attempt that an earlier tenure has left unfinished.
func (f WaitFacts) runs(m InboxMail) bool {
	return m.Open.Running && m.Open.RanAt == f.Cursor.Epoch && m.Open.Run == ""
}

// Cause returns what the mail waits for, or the zero Cause if the seat does not have it.
func (f WaitFacts) Cause() outcome.Cause {
	own, found := f.Own()
	ahead, _ := f.Ahead()
	switch {
	case f.Kept:
		return outcome.Cause{For: outcome.ForPerson, Detail: "a person has its conversation"}
	case f.Job != nil:
		return f.jobCause()
	case found && ahead.Open.Seq == own.Open.Seq:
		return f.mailCause(own)
	case found:
		return f.behind(ahead)
	case f.Parked != nil && f.Parked.Decided == nil:
		return outcome.Cause{For: outcome.ForOperator, Detail: "the mail was parked: " + f.Parked.Reason}
	case f.Parked != nil: // it was dropped
		return outcome.Cause{}
	case f.Asked && f.Unserved:
		return f.seatCause()
	case f.Asked:
		return outcome.Cause{For: outcome.ForSeat}
	case f.More && f.Stored:
		return cmp.Or(f.seatCause(), outcome.Cause{For: outcome.ForUnknown})
	case f.More: // it may never have been sent
		return outcome.Cause{For: outcome.ForUnknown}
	}

	return outcome.Cause{}
}

// behind returns what mail waits for that comes after ahead in its conversation.
func (f WaitFacts) behind(ahead InboxMail) outcome.Cause {
	c := f.mailCause(ahead)
	if seat := f.seatCause(); c.For == outcome.ForTurn && seat.For != "" { // that outlasts the running turn
		return seat
	}

	if c.For == outcome.ForTurn || c == f.queue() {
		c.For = outcome.ForConversation
	}
	c.Behind = true

	return c
}

// queue is the cause of mail that nothing is known to keep from its turn. Only the holder could say that nothing does.
func (f WaitFacts) queue() outcome.Cause {
	if f.Unheard {
		return outcome.Cause{For: outcome.ForUnknown}
	}
	return outcome.Cause{For: outcome.ForQueue}
}

// seatCause returns what keeps the seat from beginning the mail's turn.
func (f WaitFacts) seatCause() outcome.Cause {
	if f.Unserved {
		return outcome.Cause{For: outcome.ForNode, Until: f.MovesAt}
	}
	return cmp.Or(f.Seat, f.Holder)
}

func (f WaitFacts) mailCause(m InboxMail) outcome.Cause {
	if f.runs(m) && !f.Unserved { // a pause or a cap lets it go on
		return outcome.Cause{For: outcome.ForTurn}
	}
	if c := f.seatCause(); c.For != "" {
		return c
	}
	if m.Open.Run != "" {
		return outcome.Cause{For: outcome.ForJob, Detail: m.Open.Run}
	}
	if f.Retry.Until.After(f.Now) {
		return f.Retry
	}

	return f.queue()
}

func (f WaitFacts) jobCause() outcome.Cause {
	j := *f.Job
	switch j.State {
	case events.JobWaiting:
		if job.TraitsOf(j.Kind).Unattended {
			return f.unattendedCause(j)
		}
		c := outcome.Cause{For: outcome.ForPerson, Detail: j.ID() + " waits for " + cmp.Or(j.To, "an operator")}
		if ends := job.Deadline(j, f.DecideWithin); j.Taking == nil && job.Overdue(j, f.DecideWithin, ends) {
			c.Until = ends
		}

		return c
	case events.JobStuck:
		return outcome.Cause{For: outcome.ForOperator, Detail: j.ID() + " is stuck: " + j.Failure}
	case events.JobRunning:
		if f.Unserved {
			return f.seatCause()
		}
		if j.Queued {
			return outcome.Cause{For: outcome.ForJob, Detail: j.ID() + " is queued: " + j.Why}
		}
		return outcome.Cause{For: outcome.ForJob, Detail: j.ID()}
	case events.JobReady:
		return cmp.Or(f.seatCause(), f.queue())
	default:
		if f.Unserved || f.Holder.For == outcome.ForCall { // else a resume has begun, and goes on
			return f.seatCause()
		}
		return outcome.Cause{For: outcome.ForTurn}
	}
}

// unattendedCause returns what a timer waits for, or a job that has asked other seats.
func (f WaitFacts) unattendedCause(j job.Record) outcome.Cause {
	switch {
	case f.Unserved:
		return f.seatCause()
	case j.Kind == events.JobTimer:
		return outcome.Cause{For: outcome.ForJob, Until: j.Due, Detail: j.ID() + " is a timer"}
	case j.Overdue: // the mail that ends the wait is in the inbox
		return cmp.Or(f.seatCause(), f.queue())
	}

	var silent []string
	for _, a := range j.Asks {
		if !a.Settled() && !slices.Contains(silent, a.To) {
			silent = append(silent, a.To)
		}
	}

	return outcome.Cause{For: outcome.ForSeat, Until: j.Due, Detail: j.ID() + " waits for " + strings.Join(silent, ", ")}
}
