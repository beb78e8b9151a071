package server_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// withRemovedServer returns a cluster whose NATS has forgotten that n4 was removed, and n4, which has come back with its old
// files and votes. Only n1 knows of the removal.
func withRemovedServer(t *testing.T) (*natstest.Brokers, server.Config, *server.Server) {
	t.Helper()
	b, store := markedFleet(t)
	succeed(t, store.Close())
	cfg := newcomer(t, b, "n4")
	fourth := startNewcomer(t, cfg)
	awaitVoters(t, b.Server(0), 4, 4)
	fourth.Shutdown()

	succeed(t, b.Server(0).RemoveMember(t.Context(), server.Member{ID: broker.ServerID("n4")}))
	for i := range b.Len() {
		awaitVoters(t, b.Server(i), 3, 3)
	}

	// A server that reads the removal from its log again remembers it for five minutes. A restart usually compacts that log.
	for range 3 {
		for i := range b.Len() {
			b.Stop(i)
		}
		for i := range b.Len() {
			b.Start(i)
		}
		awaitCurrent(t, b)

		fourth = startNewcomer(t, cfg)
		if poll.For(t.Context(), enough/4, 50*time.Millisecond, func() error { return hasVoters(b.Server(0), 4, 4) }) == nil {
			return b, cfg, fourth
		}
		fourth.Shutdown()
	}
	t.Fatal("NATS does not forget the removal")

	return nil, cfg, nil
}

func TestRemovedServerLeavesAgain(t *testing.T) {
	t.Parallel()
	b, cfg, fourth := withRemovedServer(t)
	watch(t, b.Server(0))

	stop := watch(t, fourth)
	ctx, cancel := context.WithTimeout(t.Context(), enough)
	defer cancel()
	if err := fourth.AwaitRemoval(ctx); !errors.Is(err, server.ErrRemoved) {
		t.Fatalf("the removed server goes on: %v", err)
	}
	awaitVoters(t, b.Server(0), 3, 3)
	stop()
	fourth.Shutdown()

	if _, err := server.Start(t.Context(), cfg); !errors.Is(err, server.ErrRemoved) {
		t.Fatalf("its next start: %v", err)
	}

	succeed(t, os.RemoveAll(cfg.StoreDir))
	watch(t, startNewcomer(t, cfg))
	poll.Until(t, enough, 100*time.Millisecond, "with an empty directory, it is a new server", func() bool {
		return !b.Server(0).WasRemoved(broker.ServerID("n4"))
	})
}

// It stops before it has heard of its removal.
func TestRemovedServerIsDismissed(t *testing.T) {
	t.Parallel()
	b, _, fourth := withRemovedServer(t)
	fourth.Shutdown()

	watch(t, b.Server(0))
	watch(t, b.Server(1))
	store := b.Store(1)
	var dismissing sync.WaitGroup
	t.Cleanup(dismissing.Wait)
	dismissing.Go(func() { _ = removed.DismissVoters(t.Context(), b.Server(1), store, slog.New(slog.DiscardHandler)) })
	awaitVoters(t, b.Server(0), 3, 3)
}
