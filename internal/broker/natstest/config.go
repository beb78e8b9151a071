package natstest

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// ServerConfig returns a copy of what server i starts with.
func (b *Brokers) ServerConfig(i int) server.Config {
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

// AwaitReplicas returns once every server has joined every stream. A stream answers as soon as a majority has, and may
// find no leader if another majority is left.
func (b *Brokers) AwaitReplicas(tb testing.TB) {
	tb.Helper()
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		return poll.For(ctx, ready, 50*time.Millisecond, func() error {
			all, joined := js.ListStreams(ctx), true
			for info := range all.Info() {
				c := info.Cluster
				joined = joined && c != nil && c.Leader != "" && len(c.Replicas) == len(b.servers)-1 &&
					!slices.ContainsFunc(c.Replicas, func(p *jetstream.PeerInfo) bool { return !p.Current })
			}
			if !joined {
				return errors.New("a stream lacks a leader or a current replica")
			}
			return all.Err()
		})
	})
}
