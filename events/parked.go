package events

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// MailParked is mail that was set aside with its reason and stays readable.
type MailParked struct {
	Handle   string         `json:"-"`
	Mailbox  Mailbox        `json:"mailbox"`
	EventID  string         `json:"event_id"` // "" when the mail could not be read
	MailSeq  uint64         `json:"mail_seq"`
	Mail     StreamIdentity `json:"mail"`
	Epoch    uint64         `json:"epoch"`
	Owner    Incarnation    `json:"owner"`
	Attempts int            `json:"attempts"`
	Reason   string         `json:"reason"`
	Header   Header         `json:"header,omitempty"`
	Data     []byte         `json:"data,omitempty"`
	History  []Tried        `json:"history,omitempty"` // of its attempts, the oldest first
	// Clipped: a part of the mail was left out, because it did not fit beside the reason, or may be an erased customer's. Such
	// mail cannot be replayed. Bytes is how long its data was.
	Clipped bool `json:"clipped,omitempty"`
	Bytes   int  `json:"bytes,omitempty"`
	// ByMail: the key of the record is of this one message. Old records have
	// their event id as key, so a second message with the same id, such as a
	// replayed one, finds the place taken.
	ByMail bool `json:"by_mail,omitempty"`
	// Behind is set for mail that was never in MAIL. It is the position of the last mail that its mailbox had got before.
	Behind uint64 `json:"behind,omitempty"`
	Kept
}

// Key names the parked message: one stored message, not one event id, since the
// same event may be parked, replayed and parked again. It is the same however
// often and by whomever the message is parked.
func (e MailParked) Key() string {
	return Digest(strings.Join([]string{e.Mail.CreatedAt, strconv.FormatUint(e.MailSeq, 10), e.EventID}, "\n"))
}

// digest is the last token of the record's subject.
func (e MailParked) digest() string {
	switch {
	case e.ByMail:
		return e.Key()
	case e.EventID != "":
		return Digest(e.Mail.String() + "\n" + e.EventID)
	default:
		return Digest(e.Mail.String() + "\n" + fmt.Sprintf("mail %d", e.MailSeq))
	}
}

// ParkedEvent is what the events about one parked mail have in common. At most
// one of MailReplayed and MailDropped is ever written for it.
type ParkedEvent interface {
	Event
	Parked() ParkedBody
}

// ParkedBody says which mail an operator decided about, and who the operator was.
type ParkedBody struct {
	Handle  string `json:"-"`
	Key     string `json:"-"` // MailParked.Key
	DeadSeq uint64 `json:"dead_seq"`
	EventID string `json:"event_id,omitempty"` // "" when the mail could not be read
	By      string `json:"by"`
	Reason  string `json:"reason"`
	Kept
}

// MailReplayed: the mail will be sent to its seat again.
type MailReplayed struct{ ParkedBody }

// MailReturned: it is in MAIL again, at MailSeq; from here on nothing sends it.
type MailReturned struct {
	ParkedBody
	MailSeq uint64 `json:"mail_seq"`
}

// MailDropped: it will not be sent again. The record of it stays readable.
type MailDropped struct{ ParkedBody }

// Parked says which mail it is about.
func (b ParkedBody) Parked() ParkedBody { return b }

func (b ParkedBody) whole() error {
	return errors.Join(present("by", b.By), present("reason", b.Reason), positive("dead_seq", b.DeadSeq), present("key", b.Key))
}

func (e MailParked) validate() error {
	return errors.Join(tenure(e.Epoch, e.Owner), present("reason", e.Reason), positive("mail_seq", e.MailSeq))
}

func (e MailReplayed) validate() error { return e.whole() }
func (e MailReturned) validate() error {
	return errors.Join(e.whole(), positive("mail_seq", e.MailSeq))
}
func (e MailDropped) validate() error { return e.whole() }
