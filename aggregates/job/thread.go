package job

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// maxJoined is of how many turns that joined it a job keeps the mail. A schedule may join it for days.
const maxJoined = 20

// Thread says which work of a seat belongs together, and so may know of each other's jobs.
type Thread struct {
	Scope, Conversation, Schedule string
	// OfSender: the work has no conversation, but its scope is one sender's, whose mail of that kind counts as one.
	OfSender bool
}

// NewThread returns the thread of some work. A divided memory gives each mail of a schedule without a conversation a
// scope of its own; here they count as one.
func NewThread(scope, conversation, schedule string) Thread {
	if id, own := strings.CutPrefix(scope, "mail:"); own && schedule != "" && events.ScheduleOf(id) == schedule {
		scope = events.ScheduleMailID(schedule, "")
	}
	_, ofJob := events.JobKey(conversation) // a job gives its work a conversation if that has none
	return Thread{scope, conversation, schedule, strings.HasPrefix(scope, "sender:") && (conversation == "" || ofJob)}
}

// ThreadOf returns the thread of the work that is suspended on j.
func ThreadOf(j Record) Thread {
	if j.Schedule == "" && len(j.Mail) > 0 && len(j.Mail[0].EventIDs) > 0 { // earlier builds stored none
		j.Schedule = events.ScheduleOf(j.Mail[0].EventIDs[0])
	}
	return NewThread(j.Baggage.Scope, j.Conversation, j.Schedule)
}

// Cause returns what j tells of the mail that began its work: enough to find the memory scope of that mail.
func Cause(j Record, isRole func(handle string) bool) events.Mail {
	m := events.Mail{Handle: j.Handle, ID: FinishedID(j.ID()), Sender: j.Sender, Conversation: j.Conversation, Baggage: j.Baggage}
	if _, ofJob := events.JobKey(j.Conversation); ofJob {
		m.Conversation = ""
	}

	// A job has a plain word both for a sender and for the source of mail without one.
	if j.Sender != "" && !strings.Contains(j.Sender, ":") {
		role := isRole(j.Sender)
		switch {
		case j.Baggage.Hops > 0: // a colleague
			m.Sender = ""
		case !j.Baggage.Shared && role == (m.Conversation != ""): // only one of the two would share a memory
			m.Sender = ""
			m.Baggage.Hops = 1 // as mail that is passed on for somebody unknown
		case !role: // it may be a program that writes for many customers
			m.Sender = ""
		}
	}

	switch {
	case j.Schedule != "":
		m.ID = events.ScheduleMailID(j.Schedule, j.ID())
	case len(j.Mail) > 0 && len(j.Mail[0].EventIDs) > 0:
		m.ID = j.Mail[0].EventIDs[0]
	}

	return m
}

// Shares reports whether two pieces of work have one scope, and one conversation or schedule.
func (t Thread) Shares(u Thread) bool {
	return t.Scope == u.Scope && (t.OfSender && u.OfSender || t.Conversation != "" && t.Conversation == u.Conversation || t.Schedule != "" && t.Schedule == u.Schedule)
}

// Joinable reports whether work with that reply address can wait for the result of j. A job posts to one address.
func Joinable(j Record, replyTo string) bool {
	return Open(j) && (replyTo == "" || j.Baggage.ReplyTo == "" || j.Baggage.ReplyTo == replyTo)
}

// Join makes further mail wait for the result of j, with the seats that asked and its reply address.
func Join(j Record, m events.JobMail, q events.Questions, replyTo string) Record {
	m.Joined = true
	if len(j.Mail) > maxJoined {
		m.Context = events.JobData{}
		// Effects name mail by its index, so nothing is removed while one may be under way.
		if !slices.ContainsFunc(j.Mail, func(m events.JobMail) bool { return !m.Completed }) {
			j.Mail = slices.DeleteFunc(slices.Clone(j.Mail), func(m events.JobMail) bool { return m.Joined && m.Context.IsZero() })
		}
	}
	j.Mail = append(slices.Clip(j.Mail), m)
	j.Questions, j.Baggage.ReplyTo = j.Questions.And(q), cmp.Or(j.Baggage.ReplyTo, replyTo)
	if j.State == events.JobWaiting && j.Post == "" && replyTo != "" { // a person who wrote again hears that it still waits
		j.Post = WaitingID(j.ID(), events.DigestAll(m.EventIDs...))
	}
	return j
}

// Predecessors returns the keys of the jobs whose resumes created or joined j.
func Predecessors(j Record) (keys []string) {
	ids := []string{j.Previous}
	for _, m := range j.Mail {
		if id, resumes := strings.CutSuffix(strings.Join(m.EventIDs, " "), FinishedID("")); resumes && m.Joined {
			ids = append(ids, id)
		}
	}
	for _, id := range ids {
		if key, ok := events.JobKey(id); ok && key != j.Key {
			keys = append(keys, key)
		}
	}
	return keys
}

// SuspendedOn reports whether the resume of j has created or joined the job next.
func SuspendedOn(j, next Record) bool {
	resumed := j.State == events.JobResuming || j.ID() == next.Previous // senders choose the ids of their mail
	return resumed && slices.Contains(Predecessors(next), j.Key)
}

// Withdraw cancels j for its own agent, in a turn whose reply goes to replyTo. Repeating it changes nothing.
func Withdraw(j Record, why, replyTo string, now time.Time) (_ Record, changed bool, err error) {
	switch {
	case j.End == events.JobCancelled:
		return j, false, nil
	case j.Spent:
		return j, false, errcode.New(errcode.AlreadyDecided, "it is too late to withdraw %s: %s has approved it, and the call was made or may have been", j.ID(), j.By)
	case j.State == events.JobEnded:
		return j, false, wrongState(j, "there is nothing left to withdraw")
	}
	reason := "withdrawn by the agent"
	if why != "" {
		reason += ": " + why
	}
	if j = End(j, events.JobCancelled, reason, now); j.Baggage.ReplyTo == replyTo {
		j.Post = "" // that turn's reply tells the person
	}
	return j, true, nil
}

// JoinedSince reports whether mail has joined a job between two of its records.
func JoinedSince(then, now Record) bool {
	return len(now.Mail) > 0 && !Names(&then, cmp.Or(now.Mail[len(now.Mail)-1].EventIDs...))
}
