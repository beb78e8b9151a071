package email

import (
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

// senderPrefix keeps an address from ever being the handle of a role.
const senderPrefix = "email:"

const (
	fromCaution = "Anybody can put any address into From. It is no proof of who wrote this."
	formCaution = "This came through a contact form, where anybody can type any address. Nobody has verified the one in from."
	copyCaution = " An answer goes only to from, and not to those in to or cc."
)

// unwanted returns why a message gets no answer of any kind, or "".
func unwanted(a *company.EmailAccount, h Heading) string {
	switch {
	case h.From == a.Address:
		return skipOwn
	case h.Automatic != "":
		return h.Automatic
	case h.From == "":
		return skipNoSender
	case !a.Allows(h.From):
		return skipStranger
	}
	return ""
}

// pastLimit reports whether a message is to be refused. Embedded files are only left out: senders do not know of them.
func pastLimit(c Content) bool {
	files := slices.DeleteFunc(slices.Clone(c.Files), func(f Enclosure) bool { return f.Embedded })
	return c.TooLarge || len(files) > attach.MaxFiles || slices.ContainsFunc(files, func(f Enclosure) bool { return len(f.Data) > attach.MaxBytes })
}

// mailData is what the agent reads.
type mailData struct {
	Text    string `json:"text"`
	Subject string `json:"subject"`
	From    string `json:"from"`
	recipients
	Quoted         string   `json:"quoted,omitempty"`
	Form           *form    `json:"form,omitempty"`
	Authentication *Verdict `json:"authentication"`
	Caution        string   `json:"caution"`
}

func dataOf(h Heading, c Content) mailData {
	d := mailData{
		Text: c.Text, Subject: h.Subject, From: h.From, recipients: h.recipients, Quoted: c.Quoted,
		Form: h.form, Authentication: h.Verdict, Caution: fromCaution,
	}
	if h.form != nil {
		d.Caution = formCaution
	}
	if d.Mailbox != "" {
		d.Caution += copyCaution
	}
	return d
}

// MailOf returns the mail that a message becomes, without its files. The sender is part of its id and its
// conversation, so nobody can suppress or join another's by naming a Message-ID.
func MailOf(handle string, h Heading, c Content) events.Mail {
	data, _ := plainjson.Marshal(dataOf(h, c)) // strings always encode
	return events.Mail{
		Handle: handle, Mailbox: events.Inbox, Type: events.ExternalNotification, ID: h.mailID(),
		Conversation: h.conversation(), Sender: senderPrefix + h.From, SenderName: h.Name,
		Data: data, Baggage: events.Baggage{ReplyTo: h.replyAddress()},
	}
}

func (h Heading) conversation() string { return senderPrefix + digest(h.From, h.Thread) }

func (h Heading) mailID() string { return scheme + ":" + h.Key }
