package broker

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	wmnats "github.com/ThreeDotsLabs/watermill-nats/v2/pkg/nats"
	"github.com/ThreeDotsLabs/watermill/message"
)

// BusCarrier carries the messages of a bus. A ConnectConfig does so over a new connection, a *Memory
// within this process.
type BusCarrier interface {
	dialBus(ctx context.Context) (busConn, error)
}

// busConn is one bus's connection.
type busConn interface {
	// ends returns a publisher and a subscriber.
	ends(codec *busCodec, logger watermill.LoggerAdapter) (message.Publisher, message.Subscriber, error)
	// known returns once others can reach the subscriptions.
	known(ctx context.Context)
	// bound ends one request's context at the limit, or when the connection breaks.
	bound(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc)
	// gone returns a channel that is closed when the connection is closed for good.
	gone() <-chan struct{}
	// drain stops receiving, sends what is left, and closes the connection. It may be called
	// again.
	drain()
}

func (cfg ConnectConfig) dialBus(ctx context.Context) (busConn, error) { return Connect(ctx, cfg) }

func (c *Conn) ends(codec *busCodec, logger watermill.LoggerAdapter) (message.Publisher, message.Subscriber, error) {
	plain := wmnats.JetStreamConfig{Disabled: true}
	out, errOut := wmnats.NewPublisherWithNatsConn(c.nc, wmnats.PublisherPublishConfig{
		Marshaler: codec, SubjectCalculator: wmnats.DefaultSubjectCalculator, JetStream: plain,
	}, logger)
	in, errIn := wmnats.NewSubscriberWithNatsConn(c.nc, wmnats.SubscriberSubscriptionConfig{
		Unmarshaler: codec, SubjectCalculator: codec.subjects.queue, JetStream: plain,
	}, logger)
	return out, in, errors.Join(errOut, errIn)
}

// queue makes processes with the same node id share its commands. Answers have no queue group: the
// broker reports a missing listener only for plain subscriptions.
func (s busSubjects) queue(_, topic string) *wmnats.SubjectDetail {
	d := &wmnats.SubjectDetail{Primary: topic}
	if !strings.HasPrefix(topic, s.inbox) {
		d.QueueGroup = "ops"
	}
	return d
}

// known waits until the broker knows of the subscriptions. If the connection
// breaks meanwhile, the client tells the next broker before anything else.
func (c *Conn) known(ctx context.Context) {
	ctx, cancel := c.bound(ctx, DefaultTimeout)
	defer cancel()
	_ = c.nc.FlushWithContext(ctx)
}

func (c *Conn) gone() <-chan struct{} { return c.closed }

func (c *Conn) drain() {
	if err := c.nc.Drain(); err == nil {
		limit := time.NewTimer(busDrain)
		defer limit.Stop()
		select {
		case <-c.closed:
		case <-limit.C:
		}
	}
	c.Close()
}
