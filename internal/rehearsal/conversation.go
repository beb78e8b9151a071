package rehearsal

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/support/plainjson"
	"github.com/seat-tenure/tenure/memory"
	"github.com/seat-tenure/tenure/turn"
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

// Converse begins a conversation with a seat that remembers nothing.
func (s Seat) Converse(who Customer) *Conversation {
	visitor := webchat.Visitor{Seat: s.Role.Handle, ID: who.User, User: who.User != ""}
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
func (c *Conversation) Say(ctx context.Context, m Message) Report { return c.play(ctx, m, nil) }

// Said adds a message that the seat has answered already, without asking the model.
func (c *Conversation) Said(ctx context.Context, m Message, reply string) Report {
	return c.play(ctx, m, []events.TurnStep{{Kind: events.StepAnswer, Text: reply}})
}

func (c *Conversation) play(ctx context.Context, m Message, given []events.TurnStep) Report {
	t, jobs := c.next(m), &jobhost.Rehearsal{Jobs: c.jobs}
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
	c.jobs = jobs.Left()
	return p.Report
}

// next returns the turn on a message.
func (c *Conversation) next(m Message) *turn.Turn {
	if m.At.IsZero() {
		m.At = time.Now()
	}
	c.turns++
	data, _ := plainjson.Marshal(struct { // strings always encode
		Text string `json:"text"`
		User string `json:"user,omitempty"`
	}{m.Text, c.user})
	id := fmt.Sprintf("%s/%d", c.from.Sender, c.turns)
	t := &turn.Turn{Run: rand.Text(), Began: m.At}
	t.Epoch, t.WorkKey, t.Baggage = 1, turn.WorkKey([]string{id}), c.from.Baggage
	t.Events = []turn.TriggerEvent{{
		ID: id, Type: c.from.Type, Time: m.At.UTC(), Data: data, Conversation: c.from.Conversation,
		Sender: c.from.Sender, SenderName: c.from.SenderName, Baggage: c.from.Baggage,
	}}
	return t
}
