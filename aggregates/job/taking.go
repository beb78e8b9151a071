package job

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Limits of a taking. They keep its record within one message of the broker.
const (
	MaxKept      = 100     // messages that are not dealt with yet
	MaxKeptBytes = 1 << 20 // of those; one mail always fits
	maxListed    = 150     // messages in all; the oldest finished ones leave the record
)

// ErrFull means that a taking has no room for another message.
var ErrFull = errors.New("too many messages of this conversation wait for a person")

// WhyTaken is the text of ErrTaken. Posts that were given up have it in the event log, so its words must stay.
const WhyTaken = "a person has taken the conversation"

// ErrTaken means that the agent may begin nothing in a conversation.
var ErrTaken = errors.New(WhyTaken)

// An Arrival is inbox mail that a taking may keep.
type Arrival struct {
	Mail    events.Mail
	Seq     uint64 // in MAIL
	At      time.Time
	Stopped bool // a taking has stopped its turn
	Acted   bool // that turn may have acted without a call
}

// Taken reports whether j has given its conversation to a person, and she still has it.
func Taken(j Record) bool { return j.Kind == events.JobConversation && j.State == events.JobWaiting }

// NewTaking returns a job that gives a conversation to the person to. by is who gives it, or "" for an escalation.
func NewTaking(handle, key, conversation string, c Customer, to, by string, now time.Time) Record {
	j := Record{
		Handle: handle, Key: key, Kind: events.JobConversation, Created: now, Conversation: conversation,
		Sender: c.Sender, SenderName: c.Name, Baggage: c.Baggage, To: to,
	}
	if by == "" {
		return Escalate(j, now)
	}
	j.State, j.Since, j.By, j.Taking = events.JobWaiting, now, by, &events.JobTaking{}
	return j
}

// Escalate makes j wait for its person, and owes the customer a notice of that.
func Escalate(j Record, now time.Time) Record {
	j.Taking = &events.JobTaking{Escalated: true}
	return Wait(j, now)
}

// edit returns j with a taking that it shares with no other record.
func edit(j Record) (Record, *events.JobTaking) {
	t := *j.Taking
	t.Messages = slices.Clone(t.Messages)
	j.Taking = &t
	return j, &t
}

// editMessage is edit for the nth message.
func editMessage(j Record, n int) (Record, *events.JobMessage) {
	j, t := edit(j)
	return j, &t.Messages[slices.IndexFunc(t.Messages, func(m events.JobMessage) bool { return m.N == n })]
}

// Messages returns the mail and the replies that j keeps. The caller must not change them.
func Messages(j Record) []events.JobMessage {
	if j.Taking == nil {
		return nil
	}
	return j.Taking.Messages
}

// Message returns the nth message of j, or the zero value.
func Message(j Record, n int) events.JobMessage {
	if i := slices.IndexFunc(Messages(j), func(m events.JobMessage) bool { return m.N == n }); i >= 0 {
		return j.Taking.Messages[i]
	}
	return events.JobMessage{}
}

// Unanswered reports whether m is mail that neither a person nor the inbox has got yet.
func Unanswered(m events.JobMessage) bool { return !m.IsReply() && m.AnsweredBy == "" && !m.Done }

func finished(m events.JobMessage) bool { return m.Done && (m.Posted || !m.IsReply()) }

// add appends m, and drops a finished message if the list is full.
func add(t *events.JobTaking, m events.JobMessage) error {
	if len(t.Messages) >= maxListed {
		i := slices.IndexFunc(t.Messages, finished)
		if i < 0 {
			return ErrFull
		}
		t.Messages = slices.Delete(t.Messages, i, i+1)
	}
	t.Count++
	m.N = t.Count
	t.Messages = append(t.Messages, m)
	return nil
}

// Untranscribed reports whether the seat's history still lacks a message of j.
func Untranscribed(j Record) bool {
	return slices.ContainsFunc(owedMessages(j), func(e Effect) bool { return e.Kind != Resend })
}

// HasReply reports whether one of the takings has the reply with that token.
func HasReply(takings []*Record, token string) bool {
	return slices.ContainsFunc(takings, func(j *Record) bool {
		return slices.ContainsFunc(j.Taking.Messages, func(m events.JobMessage) bool { return m.Token == token })
	})
}

// runsAgain reports whether m goes to the inbox once the agent has the conversation again.
func runsAgain(j Record, m events.JobMessage) bool {
	return !m.IsReply() && m.AnsweredBy == "" && !m.Acted && j.End != events.JobSeatRemoved
}

// Keep adds mail to the taking j, unless j has it already. The job's own sender and baggage stay, because its agent may
// resume with them.
func Keep(j Record, m events.JobMessage) (_ Record, changed bool, err error) {
	if has(j, m) {
		return j, false, nil
	}
	open, size := 0, m.Size
	for _, kept := range j.Taking.Messages {
		if !kept.Done {
			open, size = open+1, size+kept.Size
		}
	}
	if open >= MaxKept || open > 0 && size > MaxKeptBytes {
		return j, false, ErrFull
	}
	j, t := edit(j)
	if answers(t.Answer, m) {
		m.AnsweredBy, m.By = t.Answer.ID, t.Answer.By
	}
	return j, true, add(t, m)
}

// NextReplyID returns the id that the next reply in j is to have.
func NextReplyID(j Record) string {
	return fmt.Sprintf("%s.%d%s", j.ID(), j.Taking.Count+1, replySuffix)
}

const replySuffix = ".reply"

// IsReplyID reports whether id is that of a person's reply.
func IsReplyID(id string) bool {
	jobID, _, _ := strings.Cut(id, ".")
	_, isJob := events.JobKey(jobID)
	return isJob && strings.HasSuffix(id, replySuffix)
}

// Counts reports whether j uses room that is for open jobs. A conversation that a person has answered, or has taken herself,
// stays open until she gives it back, and has a limit of its own.
func Counts(j Record) bool { return Open(j) && (j.Taking == nil || unattended(j)) }

// Awaited reports whether j is open and its customers have had no answer. A reply that is on its way may never arrive.
func Awaited(j Record) bool { return Open(j) && (j.Taking == nil || unheard(j)) }

// unheard reports whether the customer of j has asked for a person, and has had no reply.
func unheard(j Record) bool { return j.Taking != nil && j.Taking.Escalated && j.Taking.Answer.ID == "" }

// unattended reports whether j is unheard, and has no reply on its way either.
func unattended(j Record) bool { return unheard(j) && !Answering(j) }

// AskedByButton reports whether j is an unanswered escalation that no turn asked for.
func AskedByButton(j Record) bool { return Open(j) && unattended(j) && len(j.Mail) == 0 }

// Return gives the conversation back to the agent. If an escalation has had no reply, the agent resumes and reads why.
func Return(j Record, why string, now time.Time) Record {
	if !unheard(j) {
		return End(j, events.JobCompleted, "", now)
	}
	if slices.ContainsFunc(Messages(j), events.JobMessage.IsReply) {
		why = "a person has replied, but that has not reached the customer"
	}
	j.Outcome, j.Why, j.Post = events.JobFailed, why, ""
	return Ready(j, now)
}

// endsQuietly reports whether the customer hears nothing of the end of j: a person had the last word.
func endsQuietly(j Record) bool { return j.Taking != nil && !unheard(j) }

// Defer puts off the resume or the launch of j while a person has its conversation. An earlier escalation that she has
// answered ends instead, because its agent would later say that nobody came.
func Defer(j Record, now time.Time) Record {
	if endsQuietly(j) {
		j = End(j, events.JobCancelled, "a person has taken the conversation since", now)
		j.Post = ""
		return j
	}
	j = Ready(j, now)
	j.Deferred = true
	return j
}

// owedMessages lists what the messages of j owe, in order. All that goes into the history comes before the first mail
// goes to the inbox, and that waits for the turn which tells the agent that it has the conversation again.
// Both wait for earlier replies, because the history says whether those have arrived.
func owedMessages(j Record) (owed []Effect) {
	var resend []Effect
	over := j.State == events.JobEnded || j.State == events.JobStuck || j.Deferred
	over = over && !slices.ContainsFunc(Messages(j), Unposted)

	posting := false
	for _, m := range Messages(j) {
		switch {
		case Unposted(m):
			posting = true
			owed = append(owed, Effect{Kind: PostReply, N: m.N})
		case posting, m.Done, Unanswered(m) && !over:
		case runsAgain(j, m):
			resend = append(resend, Effect{Kind: Resend, N: m.N})
		default:
			owed = append(owed, Effect{Kind: Transcribe, N: m.N})
		}
	}

	// The mail of a stopped turn may have been kept after newer mail.
	slices.SortStableFunc(resend, func(a, b Effect) int { return cmp.Compare(place(Message(j, a.N)), place(Message(j, b.N))) })
	return append(owed, resend...)
}

// performedMessage records an effect of owedMessages.
func performedMessage(j Record, e Effect) Record {
	j, m := editMessage(j, e.N)
	if e.Kind != PostReply {
		m.Done = true
		m.Behind = j.Taking.Resent
		return j
	}

	m.Posted = true
	if m.Answers {
		return heard(j, AnswerOf(*m), j.Since)
	}

	return j
}

// A TakingSummary is what lists and notices need of a taking.
type TakingSummary struct {
	By        string // who gave the conversation to its person; "" for an escalation that nobody has taken up
	Escalated bool
	Unheard   bool // it is escalated, and nobody has replied
	// WaitingSince is since when the person owes an answer. It is zero if she owes none.
	WaitingSince time.Time
	Newest       int       // the number of the newest mail that waits for her; 0 for none
	Kept         []string  // the ids of all such mail
	Undelivered  int       // the number of her last reply, if that was given up; else 0
	At           time.Time // of the newest message, or of the taking
}

func summarizeTaking(j Record) *TakingSummary {
	if j.Taking == nil {
		return nil
	}

	j = IfDelivered(j)
	s := &TakingSummary{By: j.By, Escalated: j.Taking.Escalated, Unheard: unheard(j), At: j.Created}
	if Taken(j) && j.Taking.Answer.ID == "" && j.By != j.To { // whoever takes a conversation for herself knows of it
		s.WaitingSince = j.Created
	}
	for _, m := range j.Taking.Messages {
		s.At = timing.Later(s.At, m.At)
		if !Taken(j) || !Unanswered(m) {
			continue
		}
		s.Newest, s.Kept = m.N, append(s.Kept, m.ID)
		if s.WaitingSince.IsZero() {
			s.WaitingSince = m.At
		}
	}

	if reply := lastReply(j); reply.Failed && Taken(j) {
		s.Undelivered = reply.N
		s.WaitingSince = cmp.Or(s.WaitingSince, reply.At)
	}

	return s
}

func lastReply(j Record) events.JobMessage {
	for _, m := range slices.Backward(Messages(j)) {
		if m.IsReply() {
			return m
		}
	}
	return events.JobMessage{}
}

// Taken reports whether the job's conversation is with a person.
func (s *Summary) Taken() bool { return s.Taking != nil && s.State == events.JobWaiting }
