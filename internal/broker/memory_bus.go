package broker

import (
	"context"
	"slices"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/nats-io/nats.go"
)

// memoryBus carries one bus over a connection to the broker in memory, with the faults of
// that connection.
type memoryBus struct {
	conn  *Memory
	codec BusCodec
}

// memoryListener is one subscription of a bus.
type memoryListener struct {
	bus    *memoryBus
	filter string
	queue  chan *message.Message
}

// DialBus implements BusCarrier.
func (m *Memory) DialBus(context.Context) (BusConn, error) { return &memoryBus{conn: m}, nil }

func (b *memoryBus) Ends(codec BusCodec, _ watermill.LoggerAdapter) (message.Publisher, message.Subscriber, error) {
	b.codec = codec
	return b, b, nil
}

func (b *memoryBus) Known(context.Context) {}

func (b *memoryBus) Bound(ctx context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	return b.conn.Faults.bound(ctx, limit)
}

func (b *memoryBus) Gone() <-chan struct{} { return nil } // it reconnects for ever

func (b *memoryBus) Drain() {
	b.conn.hub.deafen(func(l *memoryListener) bool { return l.bus == b })
}

// Close implements message.Publisher and message.Subscriber.
func (b *memoryBus) Close() error { return nil }

// Publish implements message.Publisher.
func (b *memoryBus) Publish(topic string, msgs ...*message.Message) error {
	for _, msg := range msgs {
		m, err := b.codec.Marshal(topic, msg)
		if err != nil {
			return err
		}
		if b.conn.Faults.isCut() {
			return nats.ErrReconnectBufExceeded // as the real client says it
		}
		b.conn.Faults.send(msg.Context(), func() { b.conn.hub.carry(m) })
	}
	return nil
}

// Subscribe implements message.Subscriber.
func (b *memoryBus) Subscribe(ctx context.Context, topic string) (<-chan *message.Message, error) {
	l := &memoryListener{bus: b, filter: topic, queue: make(chan *message.Message, memoryQueue)}
	b.conn.hub.mu.Lock()
	defer b.conn.hub.mu.Unlock()
	b.conn.hub.listeners = append(b.conn.hub.listeners, l)
	context.AfterFunc(ctx, func() {
		b.conn.hub.deafen(func(other *memoryListener) bool { return other == l })
		close(l.queue) // nothing is sent to it any more
	})
	return l.queue, nil
}

func (h *memoryHub) deafen(which func(*memoryListener) bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.listeners = slices.DeleteFunc(h.listeners, which)
}

// carry hands a message to one of those who listen for it, each in turn, or tells its sender
// that nobody does.
func (h *memoryHub) carry(m *nats.Msg) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.handOver(m) && m.Reply != "" {
		nobody := nats.NewMsg(m.Reply)
		nobody.Header.Set("Status", "503")
		h.handOver(nobody)
	}
}

func (h *memoryHub) handOver(m *nats.Msg) bool {
	for i, l := range h.listeners {
		if covered(l.filter, m.Subject) && !l.bus.conn.Faults.isCut() && l.take(*m) {
			h.listeners = append(slices.Delete(h.listeners, i, i+1), l)
			return true
		}
	}
	return false
}

// take is false for a bus that stops, or has no room.
func (l *memoryListener) take(m nats.Msg) bool {
	msg, err := l.bus.codec.Unmarshal(&m)
	if err != nil {
		return false
	}
	select {
	case l.queue <- msg:
		return true
	default:
		l.bus.codec.Dropped()
		return false
	}
}
