package rehearsal

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/turn"
)

// A Customer is who writes in a conversation that never took place. She writes in the seat's web chat, or through the API if
// the seat has none.
type Customer struct {
	User string // her id, if the site has signed her in
	Name string
}

// A Message is one turn of such a conversation.
type Message struct {
	Text      string
	At        time.Time          // zero: now
	Results   Results            // nil: no call has one
	Documents turn.DocumentsFunc // nil: none of the seat's documents matches
}

// A Conversation plays one message after the other. Each finds the history, the memory, the totals and the open jobs that the
// earlier ones left. It is for one goroutine.
type Conversation struct {
	seat    Seat
	from    events.Mail // what all its mail has
	user    string
	memory  *memory.Scratch
	history map[string]events.ExchangeKept
	jobs    []*job.Record
	turns   int
}

// EscapedUser returns the user's id in the form whose length the web chat limits.
func (c Customer) EscapedUser() string { return webchat.EscapeUser(c.User) }

// Converse begins a conversation with a seat that remembers nothing.
func (s Seat) Converse(who Customer) *Conversation {
	visitor := webchat.Visitor{Seat: s.Role.Handle, ID: who.EscapedUser(), User: who.User != ""}
	if !visitor.User {
		visitor.ID = rand.Text()
	}
	key := visitor.String()
	requester := events.Requester{Sender: key, Channel: webchat.Scheme}
	if visitor.User {
		requester.User, requester.Issuer = who.User, events.WebIssuer(s.Role.Handle)
	}
	c := &Conversation{seat: s, user: who.User, memory: memory.NewScratch(s.Role, s.Place), history: map[string]events.ExchangeKept{}}
	c.from = events.Mail{
		Handle: s.Role.Handle, Type: events.ExternalNotification, Conversation: key, Sender: key, SenderName: who.Name,
		Baggage: events.Baggage{ReplyTo: key, Requester: requester},
	}
	c.from.Baggage.Scope = c.memory.ScopeOf(c.from)
	return c
}

// Say has the seat answer a message.
func (c *Conversation) Say(ctx context.Context, m Message) Report {
	return c.play(ctx, m, turnOn(c.mailOf(m), m), &jobhost.Rehearsal{Jobs: c.jobs}, nil)
}

// Said adds a message that the seat has answered already, without asking the model.
func (c *Conversation) Said(ctx context.Context, m Message, reply string) Report {
	return c.play(ctx, m, turnOn(c.mailOf(m), m), &jobhost.Rehearsal{Jobs: c.jobs}, []events.TurnStep{{Kind: events.StepAnswer, Text: reply}})
}

// Waiting returns the kind of the newest job that waits for a person: an approval or a question. It is "" if none does.
func (c *Conversation) Waiting() events.JobKind {
	if len(c.jobs) == 0 {
		return ""
	}
	return c.jobs[len(c.jobs)-1].Kind
}

// Decide has the job of Waiting approved, denied or answered by its person, and plays the turn that goes on from there. d
// needs only its Verb, and its Reason or Text. Of m, Text is not used. The error is the refusal of a decision that does not fit.
func (c *Conversation) Decide(ctx context.Context, d job.Decision, m Message) (Report, error) {
	if c.Waiting() == "" {
		return Report{}, errors.New("no job waits for a person")
	}
	last := len(c.jobs) - 1
	d.By, d.Admin = cmp.Or(c.jobs[last].To, "operator"), true
	j, _, err := job.Decide(*c.jobs[last], d, false, m.at().UTC())
	if err != nil {
		return Report{}, err
	}
	jobs := &jobhost.Rehearsal{Jobs: c.jobs[:last], Resumes: &j, Decided: true}
	return c.play(ctx, m, turnOn(jobhost.ResultMail(j), m), jobs, nil), nil
}

func (c *Conversation) play(ctx context.Context, m Message, t *turn.Turn, jobs *jobhost.Rehearsal, given []events.TurnStep) Report {
	documents := m.Documents
	if documents == nil && c.seat.Role.Documents != nil {
		documents = func(context.Context, string, []json.RawMessage) (json.RawMessage, error) {
			return json.RawMessage(`[]`), nil
		}
	}
	p := c.seat.play(ctx, scene{turn: t, memory: c.memory, history: c.history, jobs: jobs, results: m.Results, documents: documents, given: given})
	done := events.TurnCompleted{Outcome: events.OutcomeDone, Reply: p.Reply.JSON, EventIDs: []string{t.Events[0].ID}}
	if p.State != Done {
		done.Outcome = events.OutcomeFailed
	}
	_ = c.memory.Record(ctx, commands.Tenure{}, *t, done) // a scratch memory takes every turn
	if x := p.Exchange; x != nil {
		x.WorkKey, x.EventIDs, x.Began, x.Knew = t.WorkKey, done.EventIDs, t.Began, t.Knew
		c.history[t.WorkKey] = *x
	}
	c.jobs = jobs.Left(p.Reply)
	return p.Report
}

func (m Message) at() time.Time {
	if m.At.IsZero() {
		return time.Now()
	}
	return m.At
}

// mailOf returns the customer's next mail.
func (c *Conversation) mailOf(m Message) events.Mail {
	c.turns++
	mail := c.from
	mail.ID, mail.Time = fmt.Sprintf("%s/%d", mail.Sender, c.turns), m.at().UTC()
	mail.Data, _ = plainjson.Marshal(struct { // strings always encode
		Text string `json:"text"`
		User string `json:"user,omitempty"`
	}{m.Text, c.user})
	return mail
}

func turnOn(mail events.Mail, m Message) *turn.Turn {
	t := &turn.Turn{Run: rand.Text(), Began: m.at()}
	t.Epoch, t.WorkKey, t.Baggage = 1, turn.WorkKey([]string{mail.ID}), mail.Baggage
	t.Events = []runner.TriggerEvent{{
		ID: mail.ID, Type: mail.Type, Time: mail.Time, Data: mail.Data, Conversation: mail.Conversation,
		Sender: mail.Sender, SenderName: mail.SenderName, Baggage: mail.Baggage,
	}}
	return t
}
