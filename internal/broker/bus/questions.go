package bus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Limits of questions.
const (
	// MaxReply bounds the answer to a question.
	MaxReply = 768 << 10

	questionsInFlight = 32  // that one node answers at once; more are refused as busy
	estateInFlight    = 64  // the same for EstateQuestion
	questionsWaiting  = 256 // whose answers one node waits for; others wait to be asked
)

// EstateQuestion names the calls that are routed to a copy of the estate. Agents make many, so they have their own
// slots on both sides. Unlike other questions they may write, under an operation id of their own.
const EstateQuestion = "estate"

// Answer names the handler of a question, before Run. A question changes nothing, so it needs
// neither an id nor somebody who still waits, and its answer is not remembered. Questions have
// slots of their own: however many come, operators' commands find room.
func (b *Bus) Answer(name string, fn Handler) { b.handle(b.questions, name, fn) }

// Inquire asks a node a question and reads the answer into answer. Both travel as JSON. It waits until
// ctx ends, at most MaxAsk. Errors: refusals, events.ErrBusy, and events.ErrUnavailable when no answer
// came.
func (b *Bus) Inquire(ctx context.Context, node, name string, args, answer any) error {
	raw, err := json.Marshal(args)
	if err == nil {
		raw, err = b.inquire(ctx, node, name, raw)
	}
	if err == nil {
		err = json.Unmarshal(raw, answer)
	}
	return err
}

func (b *Bus) inquire(ctx context.Context, node, name string, args json.RawMessage) (json.RawMessage, error) {
	slots := b.inquiring
	if name == EstateQuestion {
		slots = b.routing
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: this node waits for the answers to %d other questions", events.ErrBusy, questionsWaiting)
	}
	req := Request{ID: uuid.NewString(), Args: args}
	if err := checkRequest(node, name, req); err != nil {
		return nil, err
	}
	reply, err := b.send(ctx, &busCommand{node: node, question: true, Name: name, ID: req.ID, Args: args})
	if errors.Is(err, events.ErrUnknown) {
		err = fmt.Errorf("%w: %w", events.ErrUnavailable, err)
	}
	if err != nil {
		return nil, fmt.Errorf("ask node %s for %s: %w", node, name, err)
	}
	return reply, nil
}

// question answers one question of another node.
func (l *busLine) question(ctx context.Context, msg *message.Message) error {
	var q busCommand
	if err := json.Unmarshal(msg.Payload, &q); err != nil {
		return err
	}
	fn := l.bus.handler(l.bus.questions, q.Name)
	if fn == nil {
		l.answer(msg, refused(errcode.UnknownCommand, "this node has no answers to %q; it runs another version", q.Name))
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, min(time.Duration(q.Budget)*time.Millisecond, MaxAsk))
	defer cancel()
	l.answer(msg, l.call(ctx, fn, &q, Expiry{}, MaxReply))
	return nil
}
