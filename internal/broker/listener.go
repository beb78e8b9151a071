package broker

import (
	"context"

	"github.com/nats-io/nats.go"
)

// unreadAnswers is how many messages wait for one reader, more than any answer has.
const unreadAnswers = 4 * MaxNewest

// listener receives what the broker answers to one question. The client's own NextMsg drops an empty
// message with the header "Status: 503", as if the broker had said that it has no such service. A
// stored message has the headers that its sender chose.
type listener struct {
	messages chan *nats.Msg
	peeked   *nats.Msg       // taken from messages, and not yet returned by next
	stop     func()          // must be called, once
	closed   <-chan struct{} // the connection is
}

func (c *Conn) listen(subject string) (*listener, error) {
	l := &listener{messages: make(chan *nats.Msg, unreadAnswers), closed: c.closed}
	sub, err := c.nc.ChanSubscribe(subject, l.messages)
	if err != nil {
		return nil, askError(err)
	}
	l.stop = func() { _ = sub.Unsubscribe() } // it fails only where the connection is closed, and the subscription with it
	return l, nil
}

// peek returns what next will return, or nil if nothing has arrived.
func (l *listener) peek() *nats.Msg {
	if l.peeked == nil {
		select {
		case l.peeked = <-l.messages:
		default:
		}
	}
	return l.peeked
}

func (l *listener) next(ctx context.Context) (*nats.Msg, error) {
	if m := l.peeked; m != nil {
		l.peeked = nil
		return m, nil
	}
	select {
	case m := <-l.messages:
		return m, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-l.closed:
		return nil, nats.ErrConnectionClosed
	}
}
