package job

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// This file decides what a person's reply answers. Mail counts as answered only once the reply is delivered
// (docs/design/channels.md).

// AddReply adds a person's reply. In a conversation that she has, its delivery answers the mail up to the position mailEnd.
func AddReply(j Record, reply events.JobMessage, mailEnd uint64) (Record, error) {
	for _, m := range j.Taking.Messages {
		reply.At = timing.Later(reply.At, m.At.Add(time.Millisecond)) // the history is ordered by time, and mail has the broker's
	}
	if Taken(j) {
		reply.Answers = true
		reply.MailEnd = mailEnd
	}

	j, t := edit(j)
	return j, add(t, reply)
}

// AnswerOf returns what a reply with Answers set does once it is delivered.
func AnswerOf(reply events.JobMessage) events.JobAnswer {
	return events.JobAnswer{ID: reply.ID, By: reply.By, At: reply.At, MailEnd: reply.MailEnd}
}

// Unposted reports whether m is a reply that is neither delivered nor given up.
func Unposted(m events.JobMessage) bool { return m.IsReply() && !m.Posted }

func pendingAnswer(m events.JobMessage) bool { return m.Answers && !m.Posted }

// Answering reports whether j has a reply on its way that is to answer mail. Until that has ended, nobody knows what is left
// for the agent.
func Answering(j Record) bool { return slices.ContainsFunc(Messages(j), pendingAnswer) }

// IfDelivered returns j as if the replies on their way had answered their mail already. So it shows what a person still owes.
// Releases before 0.5.0 stored a record in this form.
func IfDelivered(j Record) Record {
	for i, m := range Messages(j) {
		if pendingAnswer(m) {
			j = answered(j, AnswerOf(m))
			j.Taking.Messages[i].Answers = false
			j.Taking.Messages[i].MailEnd = 0
		}
	}
	return j
}

// answers also covers a copy that an earlier taking has sent to the inbox while the reply was on its way.
func answers(a events.JobAnswer, m events.JobMessage) bool { return min(m.Seq, place(m)) <= a.MailEnd }

func answered(j Record, a events.JobAnswer) Record {
	j, t := edit(j)
	t.Answer = a
	for i, m := range t.Messages {
		if Unanswered(m) && answers(a, m) {
			t.Messages[i].AnsweredBy = a.ID
			t.Messages[i].By = a.By
		}
	}
	return j
}

// heard applies a delivered reply. An escalation that has returned then needs neither its agent's turn nor an apology.
func heard(j Record, a events.JobAnswer, now time.Time) Record {
	j = answered(j, a)
	if j.State == events.JobReady || j.State == events.JobStuck {
		j.Outcome = ""
		j.Why = ""
		return End(j, events.JobCompleted, "", now)
	}
	if j.State == events.JobEnded && j.Reply.IsZero() {
		j.Post = ""
	}
	return j
}

// AnswerEarlier applies a delivered reply to an earlier taking of its conversation. That may be an escalation that has lapsed,
// and whose agent has not had its turn yet.
func AnswerEarlier(j Record, a events.JobAnswer, now time.Time) (_ Record, changed bool) {
	if j.Taking == nil || j.Taking.Answer.ID == a.ID || j.Created.After(a.At) {
		return j, false
	}
	if !Open(j) && !slices.ContainsFunc(j.Taking.Messages, Unanswered) {
		return j, false
	}
	return heard(j, a, now), true
}

// GivenUp records that the reply of e has not reached the customer. It answers nothing.
func GivenUp(j Record, e Effect) (_ Record, changed bool) {
	if !slices.Contains(Owed(j), e) {
		return j, false
	}

	j, m := editMessage(j, e.N)
	m.Posted = true
	m.Failed = true

	return j, true
}
