package events

import (
	"errors"
	"fmt"
	"strconv"
	"time"
)

const atReply = "work.{Handle}.reply.{digest}.{Key}"

// ReplySteps covers the records of the post that b is a step of.
func (s Subjects) ReplySteps(b ReplyBody) string { return s.at(atReply, b.Handle, b.digest(), "*") }

// SkipAnsweredInThread says that a later turn saw the chat message in its thread, and answered it (K2).
const SkipAnsweredInThread SkipReason = "answered_in_thread"

// ReplyBody is one step of posting a message to a chat. Steps are numbered and write-once, so each has one writer.
type ReplyBody struct {
	Handle  string `json:"-"`
	Key     string `json:"-"`              // the step's number, from 1
	EventID string `json:"event_id"`       // of the mail that woke the turn, or of the notice
	Kind    string `json:"kind,omitempty"` // "" for an agent's reply, else "apology" or "notice"
	To      string `json:"to"`             // the reply address
	Kept
}

// ReplyAttempted is written before each request to post. Without one, nothing was posted.
type ReplyAttempted struct {
	ReplyBody
	Since time.Time `json:"since"` // when posting began
}

// ReplyPosted ends a post: the chat has the message, or it was given up.
type ReplyPosted struct {
	ReplyBody
	Message string `json:"message,omitempty"` // the chat's id of the message
	Why     string `json:"why,omitempty"`     // it was given up

	// From feature level 5, one of these is set.
	More bool `json:"more,omitempty"` // another part of the same text follows
	Last bool `json:"last,omitempty"` // none does
}

// Step returns the step's number; 0 for the zero value.
func (b ReplyBody) Step() int {
	n, _ := strconv.Atoi(b.Key)
	return n
}

func (b ReplyBody) digest() string { return DigestAll(b.Kind, b.EventID) }

func (b ReplyBody) validate() error {
	if b.Step() < 1 {
		return fmt.Errorf("%q is not the number of a step", b.Key)
	}
	return errors.Join(present("event_id", b.EventID), present("to", b.To))
}
