// Package dialogue says what was said in one conversation, and what of it reached the customer. A message may be in a
// mailbox, in a job and in a turn at once, or in none but the last, so each is taken from the best record that is left.
//
// It reads nothing. Compose lists the messages, the caller reads the outbox's steps of those that go out, and Settle
// judges them.
package dialogue

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// Author is a value of the API's MessageAuthor.
type Author string

// The authors, which schema.graphql describes.
const (
	Customer  Author = "CUSTOMER"
	Operator  Author = "OPERATOR"
	Colleague Author = "COLLEAGUE"
	Agent     Author = "AGENT"
	Person    Author = "PERSON"
	Notice    Author = "NOTICE"
)

// Facts are the records of one conversation, each list oldest first. Read Open, then Jobs, then Turns: mail moves that way.
type Facts struct {
	Role    company.Role // of the seat
	Channel string
	Open    []OpenMail
	Partial bool // not all open mail was read, so a turn may owe a post unseen
	Jobs    []Job
	Turns   []Turn
	// Before is the position of a completion that was stored before Open was read. Later ones may owe a post unseen.
	Before uint64
}

// OpenMail is in the inbox, or parked. Mail stays in the inbox until the post of its reply has ended.
type OpenMail struct {
	events.Mail
	At     time.Time
	Why    string // its last attempt failed
	Parked bool
}

// Job is a job of the conversation, which may have ended.
type Job struct {
	job.Record
	Said map[int]events.Mail // the messages of a taking that were read, by their number
}

// Turn is a completed turn. Its Position is 0 if only its record is left.
type Turn struct {
	projections.Completion
	Suspended  bool          // it was, although Next is not known
	Mail       []events.Mail // as its record has it
	Remembered string        // its mail as an episode has it, a line for each key; for a turn without a record
}

func (t Turn) began() time.Time { return cmp.Or(cmp.Or(t.Detail, &events.TurnDetail{}).Began, t.At) }

// Message is one message of a conversation.
type Message struct {
	ID             string
	EventID        string
	Author         Author
	From           string
	At             time.Time
	Text           string
	Why            string
	WaitsForPerson bool
	Mail           events.Mail // that it is; zero unless the seat got it
	Post           *Post       // nil if the seat got it
	Delivery       Delivery    // set by Settle
}

const textGone = "its text is not kept"

// Compose returns the last messages, oldest first. Among them are the notices that the customer may have got.
func Compose(f Facts, last int) []Message {
	c := &composer{Facts: f, index: map[string]int{}}
	for _, t := range f.Turns {
		c.turn(t)
	}
	for _, j := range f.Jobs {
		c.job(j)
	}
	for _, m := range f.Open {
		c.open(m)
	}
	c.nameOperators()
	slices.SortStableFunc(c.all, func(a, b Message) int { return a.At.Compare(b.At) })
	for i, m := range slices.Backward(c.all) {
		if m.Author != Notice {
			last--
			if last == 0 {
				return c.all[i:]
			}
		}
	}
	return c.all
}

type composer struct {
	Facts
	all   []Message
	index map[string]int // in all, by id
}

// add returns the message with the id of m. One that is there stays, unless it lacks its text.
func (c *composer) add(m Message) *Message {
	i, known := c.index[m.ID]
	if !known {
		i, c.all = len(c.all), append(c.all, m)
		c.index[m.ID] = i
	} else if there := &c.all[i]; there.Post == nil && there.Mail.Data == nil && m.Mail.Data != nil {
		there.Mail, there.Text, there.From = m.Mail, m.Text, m.From
		if there.Why == textGone {
			there.Why = ""
		}
	}
	return &c.all[i]
}

// mail adds what the seat got. The result of a job and the like are no messages.
func (c *composer) mail(m events.Mail, at time.Time, why string) *Message {
	out := Message{ID: "mail:" + m.ID, EventID: m.ID, Author: Customer, From: m.Author(), At: at, Why: why, Mail: m}
	out.Text = outcome.Words(m.Data, "question", "subject")
	switch m.Type {
	case events.A2ARequest, events.A2AMessage:
		out.Author = Colleague
	case events.TaskAssigned, events.ExternalNotification:
	default:
		return &Message{}
	}
	return c.add(out)
}

// nameOperators finds the mail that came into a customer's conversation by another way than hers.
func (c *composer) nameOperators() {
	scheme := c.Channel + ":"
	named := slices.ContainsFunc(c.all, func(m Message) bool { return m.Author == Customer && m.Mail.Sender != "" })
	for i, m := range c.all {
		other := named && m.Mail.Sender == "" && m.Mail.Actor != ""
		if outcome.WithStranger(c.Channel) {
			other = !strings.HasPrefix(m.From, scheme) && !strings.HasPrefix(m.EventID, scheme)
		}
		if m.Author == Customer && other {
			c.all[i].Author = Operator
		}
	}
}

func (c *composer) turn(t Turn) {
	d := cmp.Or(t.Detail, &events.TurnDetail{})
	began := t.began()
	if d.Type == events.PersonReplied {
		c.reply(t.EventID, t.Reply, began).Post.Lost = true
		return
	}
	c.mailOf(t, *d, began)
	at := timing.Later(t.At, began) // the one is by the broker's clock, and the other by a node's
	post := Post{IDs: t.EventIDs, Owed: c.owes(t), Lost: t.Position == 0 || c.Partial}
	switch state := outcome.Of(t.Completion); {
	case d.Person != "" || t.Suspended:
	case state == outcome.Suspended:
		if id := outcome.JobResumedBy(t.Next); id != "" {
			c.notice(channel.KindNotice, at, "", job.WaitingID(id, "0"))
			c.notice(channel.KindEscalated, at, "", job.WaitingID(id, "0"))
			c.notice(channel.KindNotice, at, "", job.WaitingID(id, events.DigestAll(t.EventIDs...))) // its mail joined a job that waits
		}
	case state != outcome.Done:
		c.notice(channel.KindApology, at, t.Why, t.EventIDs...)
	case events.IsSilent(t.Reply):
	case outcome.Words(t.Reply) != "":
		c.add(Message{ID: "reply:" + t.EventID, EventID: t.EventID, Author: Agent, From: t.Handle, At: at, Text: outcome.Words(t.Reply), Post: &post})
	case t.ReplyBytes > projections.MaxReply:
		c.add(Message{ID: "reply:" + t.EventID, EventID: t.EventID, Author: Agent, From: t.Handle, At: at, Why: "it is too long to be read here", Post: &post})
	}
}

// mailOf adds the mail of a turn. Without a record, one message stands for all of it.
func (c *composer) mailOf(t Turn, d events.TurnDetail, began time.Time) {
	for _, m := range t.Mail {
		at := began
		if !m.Time.IsZero() && m.Time.Before(began) && d.Person == "" { // a person's turn begins when its mail was stored
			at = m.Time
		}
		if c.mail(m, at, t.Why).ID != "" && t.Position > 0 {
			c.notice(channel.KindDelayed, at, "", m.ID)
		}
	}
	if len(t.Mail) > 0 {
		return
	}
	m := c.mail(events.Mail{ID: t.EventID, Type: d.Type, SenderName: d.Name}, began, t.Why)
	m.From, m.Text = cmp.Or(d.From...), strings.TrimPrefix(t.Remembered, "text: ")
	if m.Text == "" {
		m.Why = cmp.Or(m.Why, textGone)
	}
}

// owes reports whether the post that ends a turn may not have ended.
func (c *composer) owes(t Turn) bool {
	return t.Position > c.Before ||
		slices.ContainsFunc(c.Jobs, func(j Job) bool { return slices.Contains(t.EventIDs, j.Post) }) ||
		slices.ContainsFunc(c.Open, func(m OpenMail) bool {
			return !m.Parked && m.Baggage.ReplyTo != "" && slices.Contains(t.EventIDs, m.ID)
		})
}

func (c *composer) reply(id string, data json.RawMessage, at time.Time) *Message {
	var said struct{ Text, By string }
	_ = json.Unmarshal(data, &said) // a record may have left out a long one
	m := c.add(Message{ID: "reply:" + id, EventID: id, Author: Person, At: at, Post: &Post{Kind: channel.KindPerson, IDs: []string{id}}})
	m.From, m.Text = cmp.Or(m.From, said.By), cmp.Or(m.Text, said.Text)
	return m
}

// notice adds a fixed text that may have been posted under one of the ids. why is that of a failure.
func (c *composer) notice(kind string, at time.Time, why string, ids ...string) {
	text := channel.Post{Kind: kind, Role: c.Role, Completion: events.TurnCompleted{Why: why}}.Wording()
	m := Message{ID: kind + ":" + cmp.Or(ids...), Author: Notice, At: at, Text: text, Post: &Post{Kind: kind, IDs: ids}}
	if kind == channel.KindApology || kind == channel.KindDelayed {
		m.EventID = cmp.Or(ids...)
	}
	c.add(m)
}

func (c *composer) open(m OpenMail) {
	c.mail(m.Mail, m.At, m.Why)
	if m.Baggage.ReplyTo == "" {
		return
	}
	c.notice(channel.KindDelayed, m.At, "", m.ID)
	if m.Parked {
		c.notice(channel.KindApology, m.At, m.Why, m.ID)
		c.notice(channel.KindTooMany, m.At, "", m.ID)
	}
}
