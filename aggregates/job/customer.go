package job

import (
	"cmp"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A Customer is whom a conversation is with, and how she is reached.
type Customer struct {
	Sender  string         `json:"sender,omitempty"`
	Name    string         `json:"name,omitempty"`
	Baggage events.Baggage `json:"baggage,omitzero"`
	At      time.Time      `json:"at,omitzero"`     // of the mail that these come from
	Waits   bool           `json:"waits,omitempty"` // that mail is in the inbox
}

// CustomerOf returns the customer who wrote m at that time.
func CustomerOf(m events.Mail, at time.Time) Customer {
	return Customer{Sender: m.Sender, Name: m.SenderName, Baggage: m.Baggage, At: at}
}

// Newest returns the newest of several sightings of a conversation's customer that has a reply address, or else the first that
// has a chain, by which an erasure finds her. A person's reply has no sender, so that, its scope and the name come from the others.
func Newest(all []Customer) (c Customer) {
	for _, other := range all {
		hasAddress := c.Baggage.ReplyTo != ""
		if other.Baggage.ReplyTo != "" && (!hasAddress || other.At.After(c.At)) || !hasAddress && c.Baggage.Chain == "" {
			c = other
		}
	}
	for _, other := range all {
		if c.Sender == "" && other.Baggage.Chain == c.Baggage.Chain {
			c.Sender = other.Sender
			c.Baggage.Scope = cmp.Or(c.Baggage.Scope, other.Baggage.Scope)
		}
	}
	for _, other := range all {
		if other.Sender == c.Sender {
			c.Name = cmp.Or(c.Name, other.Name)
		}
	}
	return c
}

// Addressee returns the newest message of j that has a reply address. The mail of a stopped turn may be listed after it.
func Addressee(j Record) (newest events.JobMessage, found bool) {
	for _, m := range Messages(j) {
		if m.Addressed && !m.At.Before(newest.At) {
			newest, found = m, true
		}
	}
	return newest, found
}
