package turn

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// A PersonTurn is one message of a conversation that a person had: her reply, or mail that no agent is to answer.
type PersonTurn struct {
	Mail   events.Mail // a reply has the type events.PersonReplied, and what the customer got as its data
	At     time.Time
	Person string
	// AnsweredBy is the id of the reply to the mail. If it is "", the mail is completed as stopped.
	AnsweredBy string
	// Retired says that the seat was removed. Mail without a reply is then completed as failed, like the seat's jobs.
	Retired bool
	// Undelivered says that the reply has not reached the customer.
	Undelivered bool
}

func (p PersonTurn) isReply() bool { return p.Mail.Type == events.PersonReplied }

// Transcribe records p as a turn in which no agent ran. So the seat's history, its memory, the lists of turns, whoever
// waits for the mail and an erasure all find it where they find other turns. It is safe to repeat.
func (w *Worker) Transcribe(ctx context.Context, tenure commands.Tenure, p PersonTurn) error {
	m := p.Mail
	if _, done, err := w.Ledger.Completed(ctx, m.Handle, m.ID); done || err != nil {
		return err
	}
	if w.erased(m.Handle, []string{m.ID}, []string{m.Baggage.Chain}) {
		return Discard(ctx, w.Ledger, tenure, []string{m.ID})
	}
	if w.Scope != nil { // the role may have been given a scope since
		m.Baggage.Scope = w.Scope(m)
	}
	a := &attempt{turn: w.begin(tenure, Agent{}, []trigger{{mail: m}}, 1)}
	t := a.turn
	t.Began = p.At
	w.startRecord(ctx, t, tenure.Owner)
	a.recordInput("")
	c := p.completion(tenure, t)
	c.DigestsByID = w.Hooks.Digests.Of(ctx, m)
	if r := t.recording; r != nil {
		if t.Recollection != nil {
			r.Keep(t.Recollection.Scope(), m.Conversation, events.ExchangeKept{Messages: w.Records.PersonExchange(t.Request, p.Note()), Knew: t.Knew})
		}
		r.End(p.lastStep(c), false)
		r.Sync(ctx)
	}
	told, said := p.remembered(*t, c)
	w.remember(ctx, tenure, &told, said)
	if ctx.Err() != nil { // the next holder remembers it, unless it is completed
		return context.Cause(ctx)
	}
	return w.Ledger.Complete(ctx, tenure, c)
}

func (p PersonTurn) completion(tenure commands.Tenure, t *Turn) events.TurnCompleted {
	m := p.Mail
	c := events.TurnCompleted{
		Handle: m.Handle, EventIDs: t.mail(), WorkKey: t.WorkKey, Epoch: tenure.Epoch, Owner: tenure.Owner,
		Outcome: events.OutcomeDone, Attempts: 1, Next: p.AnsweredBy,
		Detail: &events.TurnDetail{Chains: t.chains(), Conversation: m.Conversation, Type: m.Type, Began: p.At.UTC(), Person: p.Person},
	}
	if p.isReply() {
		c.Reply = m.Data
		return c
	}
	c.Detail.From, c.Detail.Root = appendNew(nil, m.Author()), m.Baggage.Hops == 0
	c.Origins = originsOf([]trigger{{mail: m}})
	if t.recording != nil {
		c.Detail.Name = m.SenderName
	}

	switch {
	case p.AnsweredBy != "":
	case p.Retired:
		c.Outcome = events.OutcomeFailed
		c.Why = events.NoAnswerFrom(m.Handle)
	default:
		c.Outcome = events.OutcomeStopped
		c.Why = runner.ErrStoppedByPerson.Error()
	}

	return c
}

func (p PersonTurn) lastStep(c events.TurnCompleted) events.TurnStep {
	end := events.TurnStep{Outcome: string(EndCompleted), Output: c.Reply, Error: c.Why}
	switch c.Outcome {
	case events.OutcomeStopped:
		end.Outcome = string(EndStopped)
	case events.OutcomeFailed:
		end.Outcome = string(EndBroke)
	default:
	}
	return end
}

// Note is what stands in the history in place of the agent's answer. isPersonsNote in package model goes by its words.
func (p PersonTurn) Note() string {
	if p.Undelivered {
		return fmt.Sprintf("(%s, a person of the company, wrote this in my place, but it was not delivered. The customer has probably not read it.)", p.Person)
	}
	if p.isReply() {
		return fmt.Sprintf("(%s, a person of the company, wrote this to the customer in my place.)", p.Person)
	}
	return fmt.Sprintf("(I did not answer this: %s, a person of the company, had the conversation.)", p.Person)
}

// maxRememberedReply is how much of a person's reply is passed to the memory, in bytes.
const maxRememberedReply = 32 << 10

// remembered returns the turn and its completion as memory is to word them. An episode has only texts, so these say who spoke.
func (p PersonTurn) remembered(t Turn, c events.TurnCompleted) (Turn, events.TurnCompleted) {
	if p.isReply() {
		var said struct{ Text string }
		_ = json.Unmarshal(p.Mail.Data, &said) // a holder has encoded it
		reply := t.Events[0]
		reply.Data, _ = json.Marshal(fmt.Sprintf("%s, a person of the company, wrote to the customer: %s", p.Person, steps.Shorten(said.Text, maxRememberedReply)))
		t.Events = []runner.TriggerEvent{reply}
	}
	c.Reply, _ = json.Marshal(p.Note()) // strings always encode
	return t, c
}
