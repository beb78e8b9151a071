package tool

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// NameAsk names the tool that asks another seat. A call that succeeds ends the turn.
const NameAsk = "ask"

// NameEscalate names the tool that hands a conversation to a person.
const NameEscalate = "escalate"

// maxAsked is how many questions may lead to one another: two agents that always have one more question
// would never end.
const maxAsked = 50

// A Question is the arguments of the tool ask.
type Question struct {
	To       string `json:"to" jsonschema:"handle of the seat or the person"`
	Question string `json:"question" jsonschema:"with all that the other agent must know to answer it"`
}

// check returns the refusal of a call of the named tool that has the question, or nil.
func (q Question) check(name string, run Run) error {
	if err := events.ValidHandle(q.To); err != nil {
		return Refuse(name, "to: %w", err)
	}

	switch {
	case q.To == run.Seat:
		return Refuse(name, "to: %s is your own seat", q.To)
	case q.Question == "":
		return Refuse(name, "question: write what you want to know")
	case run.Questions.Asked >= maxAsked:
		return Refuse(name, "%d questions have led to this one, which is the limit: finish with what you know", maxAsked)
	}

	return nil
}

// Ask returns the tool that asks a seat a question: {to, question} → {id, next}. The answer comes as mail
// of the same conversation. Its sender is that of Send, and so are the ids: a re-run that asks the same
// asks under the same id.
func Ask(sender func(context.Context, events.Mail) error) Tool {
	t := New(NameAsk, "Asks another seat or a person of the company, and ends this turn. The answer comes as mail, in a turn of its own that begins with what you know now.", true,
		func(ctx context.Context, c Call, args Question) (any, error) {
			if err := args.check(NameAsk, c.Run); err != nil {
				return nil, err
			}
			data, _ := json.Marshal(map[string]string{"question": args.Question}) // strings always encode
			m := events.Mail{
				Handle: args.To, Mailbox: events.Inbox, ID: events.DigestAll("ask", c.Scope(), c.Key), Type: events.A2ARequest, Time: time.Now().UTC(),
				Conversation: c.Conversation, Source: c.Seat, Data: data, Baggage: c.Baggage.Forward(),
				Questions: events.Questions{Asked: c.Questions.Asked + 1, Owed: c.Questions.Owed, Audience: c.Baggage.Audience()},
			}
			if m.Conversation == "" {
				m.Conversation = m.ID
			}
			if err := sender(ctx, m); err != nil {
				return nil, unheard(fmt.Errorf("question to %s: %w", args.To, err))
			}
			return map[string]string{"id": m.ID, "next": "Stop now: this turn is over. The answer comes in a new one."}, nil
		})
	t.Once = true
	return t
}
