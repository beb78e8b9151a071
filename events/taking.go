package events

import "time"

// PersonReplied is the type of what a person writes to a customer in a seat's place. It has the form of mail in the job
// that keeps it and in the record of turns, but it is never sent to a mailbox.
const PersonReplied = "person_replied"

// JobTaking is the part of a job that gives a conversation to a person, from feature level 4. The conversation is hers
// while the job is JobWaiting.
type JobTaking struct {
	Escalated bool `json:"escalated,omitempty"` // the agent or the customer asked for a person
	Count     int  `json:"count,omitempty"`     // of all messages so far, also those that the list has dropped
	// Messages are in the order in which the job got them.
	Messages []JobMessage `json:"messages,omitempty"`
	// Answer is the newest delivered reply that stands in for the agent's. It is zero before the first.
	Answer JobAnswer `json:"answer,omitzero"`
	// Resent is a position in MAIL behind all mail that the job has sent to the inbox again.
	Resent uint64 `json:"resent,omitempty"`
}

// JobAnswer says which mail a person's reply has answered: all of its conversation that was stored before it.
type JobAnswer struct {
	ID      string    `json:"id"` // of the reply
	By      string    `json:"by"`
	At      time.Time `json:"at"`
	MailEnd uint64    `json:"mail_end"` // MAIL's position then
}

// JobMessage is mail that is kept for a person, or her reply.
type JobMessage struct {
	N      int       `json:"n"` // from 1
	ID     string    `json:"id"`
	At     time.Time `json:"at"`
	Sender string    `json:"sender,omitempty"`
	Chain  string    `json:"chain,omitempty"`
	Body   JobData   `json:"body"` // the whole mail, with its headers
	// Addressed says that it has a reply address. A reply goes to that of the newest such message, or else to the job's.
	Addressed bool `json:"addressed,omitempty"`
	// By is the person who wrote the reply, or who has answered the mail.
	By string `json:"by,omitempty"`
	// Done says that it needs nothing more: it is in the seat's history, or in its inbox again.
	Done bool `json:"done,omitempty"`

	// Mail.
	Seq        uint64 `json:"seq,omitempty"`   // the position in MAIL that it had
	Place      uint64 `json:"place,omitempty"` // the position that it had first, if it is a copy from an earlier taking
	Size       int    `json:"size,omitempty"`
	Acted      bool   `json:"acted,omitempty"`       // its stopped turn may have acted without a call, so it never runs again
	AnsweredBy string `json:"answered_by,omitempty"` // the id of the reply
	Behind     uint64 `json:"behind,omitempty"`      // JobTaking.Resent before it was sent to the inbox again

	// A reply.
	Token  string `json:"token,omitempty"`  // a digest of the id by which its writer may repeat it
	Posted bool   `json:"posted,omitempty"` // the outbox has delivered it, or given up

	// A reply, from feature level 5. Below that, it has answered its mail as soon as it is stored.
	Answers bool   `json:"answers,omitempty"`  // it becomes the taking's Answer when it is delivered
	MailEnd uint64 `json:"mail_end,omitempty"` // of that answer
	To      string `json:"to,omitempty"`       // a digest of whom it reaches
	Failed  bool   `json:"failed,omitempty"`   // the outbox has given it up
}

// IsReply reports whether a person wrote m.
func (m JobMessage) IsReply() bool { return m.Seq == 0 }
