package bus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill/components/cqrs"
	"github.com/ThreeDotsLabs/watermill/components/requestreply"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// busLine is a running bus: watermill's router and command bus.
// It is requestreply's backend too: theirs subscribes for every command, and
// leaks a goroutine when a second answer comes.
type busLine struct {
	bus    *Bus
	conn   broker.BusConn
	router *message.Router
	out    message.Publisher
	send   *cqrs.CommandBus
	gate   *gate

	slots     chan struct{} // one for each command under way
	questions chan struct{} // one for each question that is being answered
	estate    chan struct{} // the same for EstateQuestion
	stopping  atomic.Bool

	mu      sync.Mutex
	waiting map[string]chan requestreply.Reply[busAnswer] // by operation id
}

var _ requestreply.Backend[busAnswer] = (*busLine)(nil)

// newRouter returns a router that stops when its context ends, and waits for
// its handlers however long they take: by default it leaves them running.
func newRouter(logger watermill.LoggerAdapter) (*message.Router, error) {
	return message.NewRouter(message.RouterConfig{CloseTimeout: math.MaxInt64}, logger)
}

// newLine sets up a line whose handlers' contexts end with ctx.
func (b *Bus) newLine(ctx context.Context, conn broker.BusConn) (*busLine, error) {
	l := &busLine{
		bus: b, conn: conn, gate: &gate{}, slots: make(chan struct{}, busInFlight), questions: make(chan struct{}, questionsInFlight),
		estate: make(chan struct{}, estateInFlight), waiting: map[string]chan requestreply.Reply[busAnswer]{},
	}
	logger := watermillLog{log: b.log}
	var in message.Subscriber
	var errEnds, errSend, errRoute error
	l.out, in, errEnds = conn.Ends(&busCodec{b.subjects, l.gate}, logger)
	l.send, errSend = cqrs.NewCommandBusWithConfig(l.out, cqrs.CommandBusConfig{
		GeneratePublishTopic: func(p cqrs.CommandBusGeneratePublishTopicParams) (string, error) {
			cmd := p.Command.(*busCommand)
			if cmd.question && cmd.Name == EstateQuestion {
				return b.subjects.estate(cmd.node), nil
			}
			if cmd.question {
				return b.subjects.question(cmd.node), nil
			}
			return b.subjects.node(cmd.node), nil
		},
		Marshaler: commandMarshaler{}, Logger: logger,
	})
	l.router, errRoute = newRouter(logger)
	if err := errors.Join(errEnds, errSend, errRoute); err != nil {
		return nil, fmt.Errorf("the bus between nodes: %w", err)
	}
	return l, l.route(ctx, in, logger)
}

func (l *busLine) route(ctx context.Context, in message.Subscriber, logger watermill.LoggerAdapter) error {
	l.router.AddMiddleware(l.receive)
	commands, err := cqrs.NewCommandProcessorWithConfig(l.router, cqrs.CommandProcessorConfig{
		GenerateSubscribeTopic: func(cqrs.CommandProcessorGenerateSubscribeTopicParams) (string, error) {
			return l.bus.subjects.node(l.bus.cfg.Self.NodeID()), nil
		},
		SubscriberConstructor: func(cqrs.CommandProcessorSubscriberConstructorParams) (message.Subscriber, error) { return in, nil },
		Marshaler:             commandMarshaler{}, Logger: logger,
	})
	if err != nil {
		return fmt.Errorf("the bus between nodes: %w", err)
	}
	handler, err := commands.AddHandler(requestreply.NewCommandHandlerWithResult(commandMessage, l,
		func(_ context.Context, cmd *busCommand) (busAnswer, error) { return l.serve(ctx, cmd), nil }))
	if err != nil {
		return fmt.Errorf("the bus between nodes: %w", err)
	}
	handler.AddMiddleware(l.admit(l.slots))
	questions := l.router.AddConsumerHandler("questions", l.bus.subjects.question(l.bus.cfg.Self.NodeID()), in,
		func(msg *message.Message) error { return l.question(ctx, msg) })
	questions.AddMiddleware(l.admit(l.questions))
	l.router.AddConsumerHandler("estate", l.bus.subjects.estate(l.bus.cfg.Self.NodeID()), in,
		func(msg *message.Message) error { return l.question(ctx, msg) }).AddMiddleware(l.admit(l.estate))
	l.router.AddConsumerHandler("answers", l.bus.subjects.answer("*"), in, l.deliver)
	return nil
}

// receive lets a message out of the gate: the router has it.
func (l *busLine) receive(next message.HandlerFunc) message.HandlerFunc {
	return func(msg *message.Message) ([]*message.Message, error) {
		l.gate.leave()
		return next(msg)
	}
}

// admit bounds how many commands are under way, from the first look at one
// until its answer is sent. What is not admitted is answered too, and so is
// what cannot be read: the router would drop it in silence.
//
// The ack frees the client's callback for the next command, and ends the
// message's context; it comes when stop waits for a slot, or the answer is sent,
// so that a drained connection has no answer to come.
func (l *busLine) admit(slots chan struct{}) message.HandlerMiddleware {
	return func(next message.HandlerFunc) message.HandlerFunc {
		return func(msg *message.Message) (out []*message.Message, err error) {
			if l.stopping.Load() {
				l.answer(msg, busAnswer{Outcome: busUnavailable, Message: "the node stops"})
				return nil, nil
			}
			select {
			case slots <- struct{}{}:
				defer func() { <-slots }()
			default:
				l.answer(msg, busAnswer{Outcome: busBusy, Message: fmt.Sprintf("the node is busy with %d others already", cap(slots))})
				return nil, nil
			}
			msg.Ack()
			if _, err := next(msg); err != nil {
				l.answer(msg, busAnswer{Outcome: busRefused, Code: errcode.Unreadable, Message: clip(err.Error())})
			}
			return nil, nil
		}
	}
}

// serve answers one command, from memory if it was answered before.
func (l *busLine) serve(ctx context.Context, cmd *busCommand) busAnswer {
	fn := l.bus.handler(l.bus.handlers, cmd.Name)
	switch self := l.bus.cfg.Self; {
	case fn == nil:
		return refused(errcode.UnknownCommand, "there is no command %q here; the node runs another version", cmd.Name)
	case cmd.For != "" && cmd.For != self:
		return refused(errcode.OtherIncarnation, "the command is for %s, this is %s; look again and ask anew", cmd.For, self)
	}
	expiry, err := l.expiry(cmd)
	if err != nil {
		// The arguments may have a customer's name or words, and the node log outlives an erasure.
		l.bus.log.Info("operator_command", "command", cmd.Name, "actor", cmd.Actor, "reason", cmd.Reason, "args", events.RowKey(string(cmd.Args)), "err", err)
		return answerOf(nil, err, 0) // and forgotten: a repeat may be in time
	}
	ctx, cancel := context.WithTimeout(ctx, expiry.left)
	defer cancel()
	e, first, ok := l.bus.answers.begin(cmd)
	switch {
	case !ok:
		return refused(errcode.IDReused, "command id %s was another command's; use a new id", cmd.ID)
	case first:
		l.bus.answers.finish(e, l.call(ctx, fn, cmd, expiry, MaxPayload))
	}
	select {
	case <-e.done:
		return e.answer
	case <-ctx.Done():
		return busAnswer{Outcome: busUnknown, Message: "the same command is still being carried out"}
	}
}

func (l *busLine) call(ctx context.Context, fn Handler, cmd *busCommand, expiry Expiry, most int) (answer busAnswer) {
	defer func() {
		if p := recover(); p != nil {
			l.bus.log.Error("operator_command_panicked", "command", cmd.Name, "id", cmd.ID, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			answer = refused(errcode.Panicked, "the command broke off, perhaps half done: %v; the node's log has the stack", p)
		}
	}()
	reply, err := fn(ctx, Request{ID: cmd.ID, For: cmd.For, From: cmd.From, Actor: cmd.Actor, Reason: cmd.Reason, Args: cmd.Args, Expiry: expiry})
	return answerOf(reply, err, most)
}

// OnCommandProcessed sends the answer back.
func (l *busLine) OnCommandProcessed(_ context.Context, p requestreply.BackendOnCommandProcessedParams[busAnswer]) error {
	l.answer(p.CommandMessage, p.HandlerResult)
	return nil
}

func (l *busLine) answer(to *message.Message, a busAnswer) {
	subject := to.Metadata.Get(busReplyTo)
	if subject == "" {
		return // a stranger, who waits for nothing
	}
	a.By = l.bus.cfg.Self
	body, err := json.Marshal(a)
	if err == nil {
		err = l.out.Publish(subject, message.NewMessage("", body))
	}
	if err != nil {
		l.bus.log.Warn("operator_answer_lost", "outcome", string(a.Outcome), "err", err)
	}
}

// deliver hands an answer to the caller that waits for it.
func (l *busLine) deliver(msg *message.Message) error {
	reply := requestreply.Reply[busAnswer]{}
	if msg.Metadata.Get(busStatus) == "503" {
		reply.Error = nats.ErrNoResponders
	} else if err := json.Unmarshal(msg.Payload, &reply.HandlerResult); err != nil {
		reply.Error = requestreply.ReplyUnmarshalError{Err: err}
	}
	subject := msg.Metadata.Get(busSubject)
	if ch := l.forget(subject[strings.LastIndexByte(subject, '.')+1:]); ch != nil {
		ch <- reply // has room for the one answer that finds it
	}
	return nil
}

// ListenForNotifications implements requestreply's backend for the asker.
func (l *busLine) ListenForNotifications(ctx context.Context, p requestreply.BackendListenForNotificationsParams) (<-chan requestreply.Reply[busAnswer], error) {
	operation := string(p.OperationID)
	ch := make(chan requestreply.Reply[busAnswer], 1)
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) >= busWaiting+2*questionsWaiting {
		return nil, fmt.Errorf("%w: %d commands are waiting for an answer", events.ErrBusy, len(l.waiting))
	}
	l.waiting[operation] = ch
	context.AfterFunc(ctx, func() { l.forget(operation) })
	return ch, nil
}

func (l *busLine) forget(operation string) chan requestreply.Reply[busAnswer] {
	l.mu.Lock()
	defer l.mu.Unlock()
	ch := l.waiting[operation]
	delete(l.waiting, operation)
	return ch
}

// stop ends the line in the one order that loses nothing and leaves nothing:
// no new commands, those under way answered, the connection drained and closed,
// and then, by the caller, the router's subscriptions. cut ends the handlers'
// contexts.
func (l *busLine) stop(cut func()) {
	l.stopping.Store(true)
	grace := time.AfterFunc(busStopGrace, cut)
	for _, slots := range []chan struct{}{l.slots, l.questions, l.estate} {
		for range cap(slots) {
			slots <- struct{}{}
		}
	}
	grace.Stop()
	l.conn.Drain()
	l.gate.shut()
}
