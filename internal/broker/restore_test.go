package broker_test

import (
	"context"
	"errors"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// A restore stops after each stream in turn. No store opens until one commits, and a store from before writes nothing.
func TestInterruptedRestoreNeverOpens(t *testing.T) {
	t.Parallel()
	b, ctx := natstest.R1(t), t.Context()
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	begin := func() (*broker.Restorer, error) {
		r, err := broker.NewRestorer(b.Conn(0), b.Config())
		check(err)
		t.Cleanup(func() { r.Close() })
		return r, r.Begin(ctx)
	}
	stale := b.Store(0)
	if _, err := begin(); !errcode.Is(err, errcode.NotEmpty) {
		t.Fatalf("over a fleet: got %v, want NOT_EMPTY", err)
	}
	b.Delete(t, b.Config())

	then, all := time.Now().Add(-time.Hour).UTC(), streams.At(level.Base)
	from := broker.Restoration{ID: "one", TakenAt: then, EpochFloor: 4711, LostUntil: then.Add(time.Hour)}
	message := func(st events.Stream, seq uint64) events.Message {
		return events.Message{Stream: st, Seq: seq, At: then, Subject: stale.Subjects().Marker(st, "m"), Header: events.Header{"a": {"1", "2"}}, Data: []byte{0}}
	}
	var r *broker.Restorer
	for n := range all {
		var err error
		r, err = begin()
		check(err)
		for _, st := range all[:n+1] {
			check(r.Load(ctx, from, st, then, func(add func(events.Message) error) error {
				return errors.Join(add(message(st, 3)), add(message(st, 200_000)))
			}))
		}
		if _, err := broker.Open(ctx, b.Conn(0), b.Config()); !errors.Is(err, broker.ErrRestoring) {
			t.Fatalf("after %s: got %v, want ErrRestoring", all[n], err)
		}
	}
	check(r.Commit(ctx))
	if _, err := begin(); !errcode.Is(err, errcode.NotEmpty) {
		t.Errorf("over a finished restore: got %v, want NOT_EMPTY", err)
	}

	store := b.Store(0)
	for _, st := range all {
		info, err := store.Stream(st).Info(ctx)
		check(err)
		if got, _ := store.Stream(st).Get(ctx, info.Last); !info.CreatedAt.Equal(then) || !reflect.DeepEqual(got, message(st, 200_000)) {
			t.Errorf("%s was created at %v, and ends with %+v", st, info.CreatedAt, got)
		}
	}
	if got := broker.RestorationOf(store); got != from {
		t.Errorf("got %+v, want %+v", got, from)
	}
	_, read := stale.Stream(events.StreamFleet).Info(ctx)
	_, write := stale.Stream(events.StreamCursor).Append(ctx, events.Write{Subject: stale.Subjects().Cursor("x", events.Inbox)})
	if !errors.Is(read, broker.ErrRestored) || !errors.Is(write, broker.ErrRestored) {
		t.Errorf("the store from before: got %v and %v, want ErrRestored", read, write)
	}
}

// The node's connections never break. It writes all the time, and samples FLEET as a node does.
func TestNodeLeftRunningWritesNothingToARestore(t *testing.T) {
	t.Parallel()
	b, ctx := natstest.R1(t), t.Context()
	node := b.Store(0)
	bulk := node.Over(b.Conn(0))
	defer bulk.Close()
	b.Delete(t, b.Config())

	renewal := natstest.Prefix + ".fleet.lease.seat.x.renewal"
	renew := func(store broker.Store) error {
		_, err := store.Stream(events.StreamFleet).Append(ctx, events.Write{Subject: renewal})
		return err
	}
	running, stop := context.WithCancel(ctx)
	var loops sync.WaitGroup
	defer loops.Wait()
	defer stop()
	loops.Go(func() {
		_ = broker.NewLogClock(node.Stream(events.StreamFleet), clock.System, time.Minute).Run(running)
	})
	loops.Go(func() {
		for running.Err() == nil {
			switch err := renew(node); {
			case err == nil:
				t.Error("a write of the node was stored")
				return
			case errors.Is(err, broker.ErrRestored):
				return
			}
		}
	})

	r, err := broker.NewRestorer(b.Conn(0), b.Config())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if err := r.Begin(ctx); err != nil {
		t.Fatal(err)
	}
	if err := r.Load(ctx, broker.Restoration{ID: "one"}, events.StreamFleet, time.Now(), func(add func(events.Message) error) error {
		return add(events.Message{Seq: 1, At: time.Now(), Subject: renewal})
	}); err != nil {
		t.Fatal(err)
	}
	for name, store := range map[string]broker.Store{"the node": node, "its second connection": bulk} {
		if err := renew(store); !errors.Is(err, broker.ErrRestored) {
			t.Errorf("a write of %s: got %v, want ErrRestored", name, err)
		}
	}
	if err := renew(r); err != nil {
		t.Errorf("a write of the restore: %v", err)
	}
}

func TestHourlyMarkersFollowChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, _ := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute})
		ctx, marker := t.Context(), broker.Marker{Store: store, Source: "a:00000000"}
		go marker.Run(ctx, func(err error) { t.Error(err) })
		time.Sleep(time.Minute)
		for range 5 {
			store.Stream(events.StreamFleet).Append(ctx, events.Write{Subject: "acme.fleet.lease.seat.x.renewal"})
			store.Stream(events.StreamFleet).Append(ctx, events.Write{Subject: "acme.fleet.lease.pulse.a.renewal"})
			store.Stream(events.StreamMail).Append(ctx, events.Write{Subject: "acme.agent.x.inbox"})
			store.Stream(events.StreamCursor).Append(ctx, events.Write{Subject: "acme.cursor.x.inbox"})
			time.Sleep(broker.MarkEvery)
		}
		store.Stream(events.StreamFleet).Append(ctx, events.Write{Subject: "acme.fleet.lease.seat.x.tenure"})
		time.Sleep(2 * broker.CompletionsStay)
		// Each stream has what was written, and then its markers.
		for st, want := range map[events.Stream]uint64{events.StreamFleet: 11 + 2, events.StreamMail: 5 + 5, events.StreamCursor: 1 + 2, events.StreamWork: 1, events.StreamDead: 1} {
			if info, _ := store.Stream(st).Info(ctx); info.Messages != want {
				t.Errorf("%s has %d messages, want %d", st, info.Messages, want)
			}
		}
	})
}
