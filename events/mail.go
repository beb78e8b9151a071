package events

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// Mail is one message to a seat. Unlike the fleet's own events, it can have any type, and its
// data is whatever JSON the sender chose.
type Mail struct {
	Handle       string
	Mailbox      Mailbox
	ID           string // the event id: idempotency and the completion ledger key on it (K2)
	Type         string
	Time         time.Time
	Conversation string
	Source       string // the seat or process that sent it
	// Sender is the person who wrote the mail: a handle of the company, or platform:id of somebody
	// else. "" if the source itself wrote it.
	Sender     string
	SenderName string
	Actor      string // name of the API token that sent it, if one did
	Subject    string // the CloudEvents attribute
	Questions  Questions
	Data       json.RawMessage
	Baggage    Baggage
	// Attachments lists the files that came with the mail, also those that were left out.
	Attachments []Attachment
	// Restored says that a fleet which was lost may have handled the mail. It is parked for a person to decide.
	Restored bool
}

// From returns who wrote the mail: the sender, else the seat that sent it, "" if that is not
// known.
func (m Mail) From() string {
	if m.Sender == "" && validToken(m.Source) {
		return m.Source
	}
	return m.Sender
}

// Types of mail that run a turn and are recorded in the completion ledger. The
// set is closed (K4): mail of any other type is logged, settled, never recorded.
const (
	TaskAssigned         = "task_assigned"
	ExternalNotification = "external_notification"
	A2ARequest           = "a2a_request"
	A2AMessage           = "a2a_message"
)

// ReflectionDue is the type of the engine's own mail to a seat's reflect mailbox: the seat has learned
// something that its holder is to look back at (M9). It is in no ledger.
const ReflectionDue = "reflection_due"

// Ledgered says whether mail of that type runs a turn and is recorded (K4).
func Ledgered(mailType string) bool {
	switch mailType {
	case TaskAssigned, ExternalNotification, A2ARequest, A2AMessage:
		return true
	}
	return false
}

// Headers of mail beside the envelope's own.
const (
	HeaderConversation = "conversation"
	HeaderSender       = "sender"
	HeaderSenderName   = "sender-name"
	HeaderQuestions    = "questions"
	// HeaderReplayOf is the position in DEAD that replayed mail comes from.
	HeaderReplayOf = "replay-of"
	// HeaderRestored is "true" if Mail.Restored is set.
	HeaderRestored = "restored"
	// HeaderMsgID is the broker's dedupe id; on mail only (docs/design/event-log.md).
	HeaderMsgID = "Nats-Msg-Id"
)

// Limits of one message, in bytes. They hold for every sender: if a client puts a larger
// message into the stream, it is set aside when it is read.
const (
	// MaxMailData is the largest Data of a mail. With its envelope it must fit into one line for a
	// program, and into a record in DEAD, where it is a third longer.
	MaxMailData = 640 << 10
	// MaxMailID bounds an event id that a sender chose.
	MaxMailID = 256
	// MaxMailText bounds a type and a conversation.
	MaxMailText = 256
)

// bounded says which part of m is over its limit, or cannot be passed on as it is. Events keep the texts as JSON, which
// would change what is not UTF-8, and its record would not be found under the id that it has then.
func (m Mail) bounded() error {
	var errs []error
	for _, text := range [][2]string{
		{"id", m.ID}, {"type", m.Type}, {"source", m.Source}, {"conversation", m.Conversation}, {"sender", m.Sender}, {"sender name", m.SenderName},
	} {
		if !utf8.ValidString(text[1]) {
			errs = append(errs, fmt.Errorf("%s: %q is not UTF-8", text[0], text[1]))
		}
	}
	for _, part := range []struct {
		name       string
		have, most int
	}{
		{"id", len(m.ID), MaxMailID}, {"type", len(m.Type), MaxMailText},
		{"conversation", len(m.Conversation), MaxMailText}, {"sender", len(m.Sender), MaxMailText},
		{"sender name", len(m.SenderName), MaxMailText}, {"data", len(m.Data), MaxMailData},
		{"questions that wait for an answer", len(m.Questions.header()), maxQuestions},
	} {
		if part.have > part.most {
			errs = append(errs, fmt.Errorf("%s: %d bytes, and %d are the most", part.name, part.have, part.most))
		}
	}
	if len(errs) > 0 {
		return errors.Join(errs...)
	}
	if err := ValidData(m.Data); err != nil {
		return fmt.Errorf("the payload is %w", err)
	}
	return m.Baggage.validate()
}

// EncodeMail renders m for its subject. sendAttempt makes the broker collapse
// repeats of one attempt to send, and nothing else.
func EncodeMail(s Subjects, m Mail, sendAttempt string) (Write, error) {
	err := errors.Join(ValidHandle(m.Handle), present("id", m.ID), present("type", m.Type),
		line("id", m.ID), line("type", m.Type), line("source", m.Source), line("actor", m.Actor), line("subject", m.Subject),
		line("conversation", m.Conversation), line("sender", m.Sender), line("sender name", m.SenderName), line("send attempt", sendAttempt))
	if err == nil && !slices.Contains(Mailboxes[:], m.Mailbox) {
		err = fmt.Errorf("%q is not a mailbox of a seat", m.Mailbox)
	}
	if err == nil {
		err = m.bounded()
	}
	h := Header{}
	if err == nil {
		err = encodeAttachments(h, m.Attachments)
	}
	if err != nil {
		return Write{}, fmt.Errorf("mail to %s: %w", m.Handle, err)
	}
	h.Set(HeaderSpec, "1.0")
	h.Set(HeaderID, m.ID)
	h.Set(HeaderType, m.Type)
	h.Set(HeaderTime, m.Time.UTC().Format(time.RFC3339Nano))
	h.Set(HeaderMsgID, MailMsgID(m.Handle, m.Mailbox, m.ID, sendAttempt))
	for key, value := range map[string]string{
		HeaderSource: m.Source, HeaderConversation: m.Conversation, HeaderSender: m.Sender, HeaderSenderName: m.SenderName,
		HeaderQuestions: m.Questions.header(), HeaderActor: m.Actor, headerSubject: m.Subject,
	} {
		if value != "" {
			h.Set(key, value)
		}
	}
	if m.Restored {
		h.Set(HeaderRestored, "true")
	}
	m.Baggage.encode(h)
	return Write{Subject: s.Mail(m.Handle, m.Mailbox), Header: h, Data: m.Data}, nil
}

// MailMsgID is the broker's dedupe id of one attempt to send mail. The seat is part
// of it, since the broker looks at the whole stream (Schedule7).
func MailMsgID(handle string, box Mailbox, id, sendAttempt string) string {
	return strings.Join([]string{handle, string(box), id, sendAttempt}, ".")
}

// line says what a broker's header would change in s, or nil: it trims spaces
// at the ends and has no line breaks. A changed id would be another event's.
func line(field, s string) error {
	if strings.ContainsAny(s, "\r\n") || strings.TrimSpace(s) != s {
		return fmt.Errorf("%s: no line breaks, and no spaces at its ends", field)
	}
	return nil
}

// DecodeMail reads mail as a seat got it. An error means that no turn can ever
// be run on it: it is to be parked, not tried again. The mail then has only its id, if that is
// readable.
func DecodeMail(s Subjects, msg Message) (Mail, error) {
	rest, ok := strings.CutPrefix(msg.Subject, s.prefix+".agent.")
	handle, box, ok2 := strings.Cut(rest, ".")
	if !ok || !ok2 {
		return Mail{}, fmt.Errorf("subject %q is not a mailbox", msg.Subject)
	}
	msg = NormalizeMail(msg)
	m := Mail{
		Actor: optionalText(msg.Header, HeaderActor), Subject: optionalText(msg.Header, headerSubject),
		Handle: handle, Mailbox: Mailbox(box), ID: msg.Header.Get(HeaderID), Type: msg.Header.Get(HeaderType),
		Conversation: msg.Header.Get(HeaderConversation), Source: msg.Header.Get(HeaderSource), Data: msg.Data,
		Sender: msg.Header.Get(HeaderSender), SenderName: msg.Header.Get(HeaderSenderName), Baggage: decodeBaggage(msg.Header),
		Attachments: decodeAttachments(msg.Header), Restored: msg.Header.Get(HeaderRestored) == "true",
	}
	// Episodes keep these for long, and a header's value pins the text of all headers.
	m.ID, m.Conversation, m.Sender = strings.Clone(m.ID), strings.Clone(m.Conversation), strings.Clone(m.Sender)
	if m.Baggage.ReplyFor == "" && strings.HasPrefix(m.Baggage.ReplyTo, CallbackPrefix) {
		m.Baggage.ReplyFor = m.ID
	}
	if m.Baggage.Scope == "" && m.Sender+m.Conversation == "" && namesCustomer(msg.Header) {
		m.Baggage.Scope = MailScope(m.ID)
	}

	err := errors.Join(present("header "+HeaderID, m.ID), present("header "+HeaderType, m.Type))
	if questions := msg.Header.Get(HeaderQuestions); err == nil && questions != "" {
		err = json.Unmarshal([]byte(questions), &m.Questions)
	}
	if err == nil {
		err = m.bounded()
	}
	if err != nil {
		if len(m.ID) > MaxMailID || !utf8.ValidString(m.ID) {
			m.ID = ""
		}
		return Mail{ID: m.ID}, err
	}
	if t, err := time.Parse(time.RFC3339Nano, msg.Header.Get(HeaderTime)); err == nil {
		m.Time = t
	} else {
		m.Time = msg.At // senders on plain NATS may leave it out
	}
	return m, nil
}

// namesCustomer reports whether mail has a header for its sender or its conversation, even an empty one.
func namesCustomer(h Header) bool {
	_, sender := h[HeaderSender]
	_, conversation := h[HeaderConversation]
	return sender || conversation
}
