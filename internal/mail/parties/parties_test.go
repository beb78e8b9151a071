package parties_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/mail/parties"
)

func newStore(t *testing.T) *broker.Memory {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute, Replicas: 1})
	if err == nil {
		t.Cleanup(func() { _ = store.Close() })
		err = broker.CreateStreams(t.Context(), store, level.Three)
	}
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// newFleet returns the running registries of that many nodes.
func newFleet(t *testing.T, nodes int) (all []*parties.Registry) {
	store := newStore(t)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for range nodes {
		r := parties.New(store, nil, slog.New(slog.DiscardHandler))
		running.Go(func() { _ = r.Run(t.Context()) })
		all = append(all, r)
	}
	return all
}

func TestEachFleetHasOneKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := append(newFleet(t, 8), newFleet(t, 1)...)
		named := make([]allowance.Party, len(nodes))
		var all sync.WaitGroup
		for i, r := range nodes {
			all.Go(func() {
				var err error
				if named[i], err = r.Of(t.Context(), allowance.Address, "desk", "192.0.2.1"); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		if named[7] == named[8] || len(slices.Compact(named)) != 2 {
			t.Errorf("eight nodes of one fleet and one of another name an address %v", named)
		}
	})
}

func TestNoPartyIsNamedWithoutTheFleetsKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newStore(t)
		// A node's writes end with failed, unless that is nil.
		node := func(failed error) *parties.Registry {
			return parties.New(store, func(_ context.Context, write func() error) error {
				if failed != nil {
					return failed
				}
				return write()
			}, slog.New(slog.DiscardHandler))
		}
		expect := func(when string, r *parties.Registry, want error) {
			t.Helper()
			if party, err := r.Of(t.Context(), allowance.Address, "desk", "192.0.2.1"); !errors.Is(err, want) {
				t.Errorf("%s: got %v, %v; want the error %v", when, party, err, want)
			}
		}
		full, first := errors.New("the disk is full"), node(nil)
		expect("another node's key is in flight", node(events.ErrConflict), events.ErrBusy)
		expect("no key can be stored", node(full), full)
		expect("the first key", first, nil)
		expect("the key is stored already", node(full), nil)
		store.Faults.CutOff(true)
		expect("the key is known", first, nil)
	})
}

func TestAFloodOfRefusalsIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		r := parties.New(newStore(t), nil, slog.New(slog.NewTextHandler(&log, nil)))
		for range 100 {
			r.Report(&allowance.Refusal{Seat: "desk", Kind: allowance.Sender, Resource: allowance.Jobs})
		}
		if n := strings.Count(log.String(), "allowance_reached"); n != 1 {
			t.Errorf("it is logged %d times", n)
		}
	})
}

func TestAReportOutlastsAFailedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newStore(t)
		r := parties.New(store, nil, slog.New(slog.DiscardHandler))
		go r.Run(t.Context())
		store.Faults.Refuse(events.StreamBlobs, ">", 1, events.ErrConflict)
		r.Report(&allowance.Refusal{Seat: "desk", Kind: allowance.Sender, Resource: allowance.Jobs})
		<-time.After(time.Minute) // in virtual time
		if got, err := r.Recent(t.Context()); err != nil || len(got) != 1 {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

func TestAWriteIsRetriedOnlyUntilItSucceedsOrTheNodeStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var writes atomic.Int64
		store := newStore(t)
		r := parties.New(store, func(_ context.Context, write func() error) error {
			writes.Add(1)
			return write()
		}, slog.New(slog.DiscardHandler))
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- r.Run(ctx) }()
		refusal := &allowance.Refusal{Seat: "desk", Kind: allowance.Sender, Resource: allowance.Jobs}
		r.Report(refusal)
		<-time.After(2 * time.Hour) // in virtual time
		if n := writes.Load(); n != 1 {
			t.Errorf("one report takes %d writes", n)
		}
		store.Faults.CutOff(true)
		r.Report(refusal)
		<-time.After(time.Minute)
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

func TestTheRecordOfRefusalsIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := newFleet(t, 2)
		for i := range 600 {
			nodes[i%2].Report(&allowance.Refusal{Seat: fmt.Sprint("desk", i), Kind: allowance.Sender, Resource: allowance.Jobs})
		}
		<-time.After(time.Minute) // in virtual time
		if got, err := nodes[0].Recent(t.Context()); err != nil || len(got) != 400 {
			t.Errorf("it lists %d, with the error %v", len(got), err)
		}
	})
}

func TestReportsReachEveryNodeForAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		nodes := newFleet(t, 3)
		expectAfter := func(d time.Duration, want ...string) {
			t.Helper()
			<-time.After(d) // in virtual time
			if got, err := nodes[2].Recent(t.Context()); err != nil || !slices.Equal(got, want) {
				t.Errorf("got %q, %v; want %q", got, err, want)
			}
		}
		jobs := &allowance.Refusal{Seat: "desk", Kind: allowance.Sender, Resource: allowance.Jobs}
		nodes[0].Report(jobs)
		nodes[1].Report(&allowance.Refusal{Seat: "desk", Kind: allowance.Address, Resource: allowance.Files, Pooled: true})
		expectAfter(50*time.Minute, "files of all outside parties at desk", "jobs of one sender at desk")
		nodes[0].Report(jobs)
		expectAfter(50*time.Minute, "jobs of one sender at desk")
		expectAfter(11 * time.Minute)
	})
}
