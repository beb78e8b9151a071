package broker_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// TestOnlyNodesTellOfAnEnd: a witness learns whether a node has its secret, and a sender of mail reaches no node.
func TestOnlyNodesTellOfAnEnd(t *testing.T) {
	t.Parallel()
	brokers := natstest.R1(t)
	store := brokers.Store(0)
	tell := func(ctx context.Context, url, secret string) error {
		return broker.TellEnd(ctx, broker.ConnectConfig{URLs: []string{url}, Prefix: natstest.Prefix}, secret)
	}
	node := brokers.Server(0).NodeURL()
	if tell(t.Context(), node, "unheard") == nil {
		t.Error("a secret counts as delivered, although no node listens")
	}

	heard := make(chan string, 8)
	var hearing sync.WaitGroup
	t.Cleanup(hearing.Wait)
	hearing.Go(func() {
		if err := store.HearEnds(t.Context(), func(secret string) { heard <- secret }); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	poll.UntilNil(t, time.Minute, 10*time.Millisecond, "the node listens", func() error { return tell(t.Context(), node, "true") })

	briefly, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond) // a refused request gets no answer
	defer cancel()
	if tell(briefly, brokers.Server(0).ClientURL(), "of a sender") == nil {
		t.Error("a node has answered a sender")
	}
	if err := tell(t.Context(), node, "last"); err != nil {
		t.Fatal(err)
	}
	for secret := <-heard; secret != "last"; secret = <-heard {
		if secret != "true" {
			t.Errorf("the node has heard %q", secret)
		}
	}
}
