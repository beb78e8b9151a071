package natstest

import (
	"context"
	"testing"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/broker"
)

// ServerConfig returns a copy of what server i starts with.
func (b *Brokers) ServerConfig(i int) broker.ServerConfig {
	cfg := b.configs[i]
	if cfg.Cluster != nil {
		cfg.Cluster = new(*cfg.Cluster)
	}
	return cfg
}

// HasStream reports whether the stream with that name exists and answers.
func (b *Brokers) HasStream(tb testing.TB, name string) (has bool) {
	tb.Helper()
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		_, err := js.Stream(ctx, name)
		has = err == nil
		return nil
	})
	return has
}
