package broker

import (
	"context"
	"errors"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	wmnats "github.com/ThreeDotsLabs/watermill-nats/v2/pkg/nats"
	"github.com/ThreeDotsLabs/watermill/message"
)

// drainFor bounds the wait for what a bus has received and sent when it stops.
const drainFor = 5 * time.Second

// BusCarrier carries the messages of package bus. A ConnectConfig does so over a new connection, a *Memory
// within this process.
type BusCarrier interface {
	DialBus(ctx context.Context) (BusConn, error)
}

// BusConn is one bus's connection.
type BusConn interface {
	// Ends returns a publisher and a subscriber.
	Ends(codec BusCodec, logger watermill.LoggerAdapter) (message.Publisher, message.Subscriber, error)
	// Known returns once others can reach the subscriptions.
	Known(ctx context.Context)
	// Bound ends one request's context at the limit, or when the connection breaks.
	Bound(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc)
	// Gone returns a channel that is closed when the connection is closed for good.
	Gone() <-chan struct{}
	// Drain stops receiving, sends what is left, and closes the connection. It may be called
	// again.
	Drain()
}

// BusCodec is how a bus puts its messages on the wire.
type BusCodec interface {
	wmnats.MarshalerUnmarshaler
	// Subscription returns the subject and the queue group with which to listen for a topic.
	Subscription(queueGroupPrefix, topic string) *wmnats.SubjectDetail
	// Dropped says that a message which Unmarshal has returned will not reach the subscriber.
	Dropped()
}

// natsBus carries one bus over a connection of its own.
type natsBus struct{ conn *Conn }

// DialBus implements BusCarrier.
func (cfg ConnectConfig) DialBus(ctx context.Context) (BusConn, error) {
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return nil, err
	}

	return natsBus{conn}, nil
}

func (b natsBus) Ends(codec BusCodec, logger watermill.LoggerAdapter) (message.Publisher, message.Subscriber, error) {
	plain := wmnats.JetStreamConfig{Disabled: true}
	out, errOut := wmnats.NewPublisherWithNatsConn(b.conn.nc, wmnats.PublisherPublishConfig{
		Marshaler: codec, SubjectCalculator: wmnats.DefaultSubjectCalculator, JetStream: plain,
	}, logger)
	in, errIn := wmnats.NewSubscriberWithNatsConn(b.conn.nc, wmnats.SubscriberSubscriptionConfig{
		Unmarshaler: codec, SubjectCalculator: codec.Subscription, JetStream: plain,
	}, logger)

	return out, in, errors.Join(errOut, errIn)
}

// Known waits until the broker knows of the subscriptions. If the connection
// breaks meanwhile, the client tells the next broker before anything else.
func (b natsBus) Known(ctx context.Context) {
	ctx, cancel := b.conn.bound(ctx, DefaultTimeout)
	defer cancel()
	_ = b.conn.nc.FlushWithContext(ctx)
}

func (b natsBus) Bound(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return b.conn.bound(ctx, limit)
}

func (b natsBus) Gone() <-chan struct{} { return b.conn.closed }

func (b natsBus) Drain() {
	if err := b.conn.nc.Drain(); err == nil {
		limit := time.NewTimer(drainFor)
		defer limit.Stop()
		select {
		case <-b.conn.closed:
		case <-limit.C:
		}
	}
	b.conn.Close()
}
