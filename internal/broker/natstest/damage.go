package natstest

import (
	"context"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
)

// DeleteStream deletes a stream, by the broker's name for it.
func (b *Brokers) DeleteStream(tb testing.TB, name string) {
	tb.Helper()
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error { return js.DeleteStream(ctx, name) })
}

// DeleteMessage deletes one message of a stream.
func (b *Brokers) DeleteMessage(tb testing.TB, name string, seq uint64) {
	tb.Helper()
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		stream, err := js.Stream(ctx, name)
		if err != nil {
			return err
		}
		return stream.DeleteMsg(ctx, seq)
	})
}

// Publish stores a message without headers.
func (b *Brokers) Publish(tb testing.TB, subject string, data []byte) {
	tb.Helper()
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.Publish(ctx, subject, data)
		return err
	})
}
