package job

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// This file decides what remains of a taking when one of its customers is erased. The erasure removes the whole job, so whatever
// belongs to the other customers moves to a new job first.

// WhyMayBeDone is why an erasure has cancelled work that may have made calls.
const WhyMayBeDone = WhyShared + "; some of it may have been done, so check before you send the message again"

// SuccessorKey returns the key of the Successor of the taking with that key.
func SuccessorKey(key string) string { return events.RowKey("after/" + key) }

// Successor returns a taking that goes on where j is, for another of its customers. Of the messages of j, it has only the spared.
func Successor(j Record, c Customer, spared ...events.JobMessage) Record {
	next := NewTaking(j.Handle, SuccessorKey(j.Key), j.Conversation, c, j.To, j.To, j.Created.Add(time.Nanosecond))
	next.By, next.Since = j.By, j.Since
	next.Taking = &events.JobTaking{Escalated: j.Taking.Escalated && Taken(j), Answer: j.Taking.Answer, Resent: j.Taking.Resent}
	for _, m := range spared {
		_ = add(next.Taking, m) // they have fitted j
	}

	if !Taken(j) {
		return End(next, events.JobCompleted, "", j.Since)
	}

	return next
}

// OwesAnswer reports whether j is an escalation for which its customer, or a seat that asked, still waits.
func OwesAnswer(j Record) bool {
	return j.Taking != nil && j.Taking.Escalated && (Open(j) || j.Post != "" || !j.Closed)
}

// WithWork returns a successor of the escalation j that also has its suspended work and its undelivered post. The post keeps its
// id, so that it is sent once.
func WithWork(j Record, spared ...events.JobMessage) Record {
	bare := Successor(j, Customer{}, spared...)
	next := j
	next.Key = bare.Key
	next.Created = bare.Created
	next.Taking = bare.Taking
	next.Taking.Escalated = true
	next.Claim = 0

	next.Mail = slices.Clone(j.Mail)
	for i := range next.Mail {
		next.Mail[i].Completed = true // j completes it
		next.Mail[i].Digests = nil
	}

	return next
}

// HasWork reports whether the taking j has a turn's suspended work.
func HasWork(j Record) bool { return len(j.Mail) > 0 }

// Moved records that the taking next has some messages of j, and perhaps its work. j then owes nothing for them.
func Moved(j, next Record) Record {
	for _, m := range Messages(j) {
		if slices.ContainsFunc(Messages(next), func(moved events.JobMessage) bool { return moved.ID == m.ID }) {
			var own *events.JobMessage
			j, own = editMessage(j, m.N)
			own.Done = true
			own.Posted = m.IsReply()
			own.Answers = false // or it would pass for delivered
		}
	}

	if HasWork(next) && !j.Closed {
		j = Succeed(j, next.ID(), j.Since)
		j.Next = next.ID() // also if j had ended, because the erasure takes its reply
	}

	return j
}
