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

type askArgs struct {
	To       string `json:"to" jsonschema:"handle of the seat or the person"`
	Question string `json:"question" jsonschema:"with all that the other agent must know to answer it"`
}

// Ask returns the tool that asks a seat a question: {to, question} → {id, next}. The answer comes as mail
// of the same conversation. Its sender is that of Send, and so are the ids: a re-run that asks the same
// asks under the same id.
func Ask(sender func(context.Context, events.Mail) error) Tool {
	t := New(NameAsk, "Asks another seat or a person of the company, and ends this turn. The answer comes as mail, in a turn of its own that begins with what you know now.", true,
		func(ctx context.Context, c Call, args askArgs) (any, error) {
			if err := events.ValidHandle(args.To); err != nil {
				return nil, Refuse(NameAsk, "to: %w", err)
			}
			switch {
			case args.To == c.Seat:
				return nil, Refuse(NameAsk, "to: %s is your own seat", args.To)
			case args.Question == "":
				return nil, Refuse(NameAsk, "question: write what you want to know")
			case c.Questions.Asked >= maxAsked:
				return nil, Refuse(NameAsk, "%d questions have led to this one, which is the limit: finish with what you know", maxAsked)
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
