package broker_test

import (
	"context"
	"errors"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// The takeover of a mailbox is patient work. If one of its reads fails, the seat is given up again.
func TestAPatientReadOutlastsAChangeOfLeader(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	b.AwaitReplicas(t)
	stream := store.Stream(events.StreamCursor)

	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	for name, read := range map[string]func(context.Context) error{
		"a message": func(ctx context.Context) error { _, err := stream.Get(ctx, 1); return err },
		"the state": func(ctx context.Context) error { _, err := stream.Info(ctx); return err },
	} {
		readers.Go(func() {
			for ctx.Err() == nil {
				err := read(retry.Patient(ctx))
				if err != nil && !errors.Is(err, events.ErrNotFound) && ctx.Err() == nil {
					t.Errorf("reading %s: %v", name, err)

					return
				}
			}
		})
	}

	changes := 0
	for round := range 12 {
		// The leader refuses to step down for itself.
		if store.StepDown(ctx, store.Subjects().StreamName(events.StreamCursor), b.Server(round%b.Len()).Name()) == nil {
			changes++
		}
		if _, err := stream.Get(retry.Patient(ctx), 1); !errors.Is(err, events.ErrNotFound) {
			t.Fatalf("after %d changes: %v", changes, err)
		}
	}

	if changes == 0 {
		t.Error("no leader stepped down")
	}
}
