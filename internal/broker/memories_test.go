package broker_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// TestMemoryLaggingReplica proves that no row is older than the tenure, whichever portion a
// replica answers that is behind, and that none is missing which a replica does not have yet.
func TestMemoryLaggingReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemembering(t, memoryFleet(t))
		faults := r.stores[0].(*broker.Memory).Faults
		first := r.open(0)
		r.put("1", texts(2000)...)
		old := first + 2000
		r.put("2", texts(2000)...)
		opened := r.open(first)
		r.put("late", "a late fact")
		for name, behind := range map[string][]uint64{
			"the first portion":              {old},
			"the second, again and again":    {opened + 1, old, old, opened - 1, 0},
			"both, one has not the late row": {opened, opened},
		} {
			faults.Replicas(behind...)
			r.read(name, opened)
		}

		// A warm copy may be behind, and says how far.
		faults.Replicas(opened, old)
		rows, upTo, err := r.Warm(t.Context(), "ada")
		if err != nil || upTo != old || len(rows) != 2000 {
			t.Fatalf("warm: %d rows up to %d, %v", len(rows), upTo, err)
		}
	})
}

// TestMemoryForeignTenureOnLaggingReplica proves that a replica that lags is not believed because the newest
// message that it has of the tenure is foreign.
func TestMemoryForeignTenureOnLaggingReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemembering(t, memoryFleet(t))
		r.open(0)
		r.put("1", "a fact")
		over := mustAppend(t, r.stream(events.StreamMemories), foreign(r.subjects.MemoryTenure("ada")))
		r.put("2", "a fact")
		opened := r.open(over)
		r.stores[0].(*broker.Memory).Faults.Replicas(over)
		r.read("a replica that has the foreign message, but not the tenure", opened)
	})
}

// TestMemoryReplicaStaysBehind proves that waiting for a replica, or for a leader, has an end.
func TestMemoryReplicaStaysBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemembering(t, memoryFleet(t))
		opened := r.open(0)
		for name, read := range map[string]func(ctx context.Context) error{
			"replica": func(ctx context.Context) error {
				r.stores[0].(*broker.Memory).Faults.Replicas(make([]uint64, 1000)...)
				_, err := r.Read(ctx, "ada", opened)
				return err
			},
			"list": func(ctx context.Context) error {
				_, err := r.Read(ctx, "ada", opened+1)
				return err
			},
			"position": func(ctx context.Context) error {
				_, err := r.At(ctx, opened+1)
				return err
			},
			"difference": func(ctx context.Context) error {
				_, err := r.After(ctx, "ada", opened, opened+1)
				return err
			},
		} {
			began := time.Now()
			wantErr(t, name, read(t.Context()), events.ErrUnavailable)
			if took := time.Since(began); took < time.Second || took > 15*time.Second {
				t.Errorf("%s: gave up after %v", name, took)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			wantErr(t, name+" with a deadline", read(ctx), events.ErrUnavailable)
			cancel()
		}
	})
}

// TestChangesNeedTheTakeover: without it, nothing says that the consumer has delivered all.
func TestChangesNeedTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRemembering(t, memoryFleet(t))
		r.put("1", texts(300)...)
		other := mustAppend(t, r.stream(events.StreamMemories), write(r.subjects.MemoryTenure("adam"), "", nil))
		for _, name := range []string{"the stream ends", "it goes on"} {
			if got, err := r.Changes(t.Context(), "ada", 0, other); !errors.Is(err, broker.ErrTooMuch) {
				t.Errorf("%s: got %d changes, %v", name, len(got), err)
			}
			r.put("2", "later")
		}
	})
}
