package eraser_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

// alone is a fleet of one node, which holds every seat and notes which rows it was told to read again.
type alone struct {
	eraser.Node
	eraser.Files
	eraser.Views
	self  events.Incarnation
	fails error
	keeps error           // of Forget
	calls int             // of Reread
	rows  map[string]bool // by key
}

func (a *alone) Nodes(context.Context) ([]events.Incarnation, error) { return nil, nil }
func (a *alone) Holder(context.Context, string) (string, uint64, error) {
	return a.self.NodeID(), 1, nil
}
func (*alone) IsSeat(string) bool                                         { return false }
func (*alone) Senders(string) []string                                    { return nil }
func (*alone) Stop(context.Context) error                                 { return nil }
func (a *alone) Forget(context.Context, finder.Set) error                 { return a.keeps }
func (*alone) HasVisitor(context.Context, string) (bool, error)           { return false, nil }
func (*alone) EraseOrphans(context.Context, string) error                 { return nil }
func (*alone) EraseVisitor(context.Context, string) error                 { return nil }
func (*alone) AwaitPosition(context.Context, events.Stream, uint64) error { return nil }

func (a *alone) Reread(_ context.Context, seat string, _ uint64, set finder.Set) error {
	a.calls++
	for key := range a.rows {
		if a.fails == nil && set.Keys(seat)(key) {
			delete(a.rows, key)
		}
	}
	return a.fails
}

// erasing returns a fleet in which the erasure era-1 of a sender is requested.
func erasing(t *testing.T) (*seattest.Fleet, *alone, *eraser.Eraser) {
	t.Helper()
	f := seattest.New(t, 15*time.Second)
	leveltest.Raise(t, f.Conn)
	node := &alone{self: f.Boot("a"), rows: map[string]bool{}}
	key := &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: f.Conn, Name: "erasure-key"}}
	e := eraser.New(eraser.Deps{Key: key, Store: f.Conn, Shell: f.Op, Self: node.self, Views: node, Files: node, Fleet: node, Here: node, Log: slog.New(slog.DiscardHandler)})
	store(t, f, events.ErasureRequested{ID: "era-1", Kind: events.EraseSender, Subject: "digest", By: "ada", Reason: "asked"})
	return f, node, e
}

// stubborn stops its work before a search, but not after it.
type stubborn struct {
	*alone
	stops int
}

func (s *stubborn) Stop(context.Context) error {
	if s.stops++; s.stops%2 == 0 {
		return errors.New("a turn does not end")
	}
	return nil
}

func TestErasureWaitsForANodesOwnCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, node, e := erasing(t)
		node.keeps = errors.New("the index cannot be written")
		store(t, f, events.ErasureFound{ID: "era-1", Seats: []string{"dev"}})
		if err := e.Load(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := e.CatchUp(t.Context(), "era-1"); !errors.Is(err, node.keeps) || node.calls == 0 {
			t.Errorf("a copy is left, and the error is %v; the holder was told %d times", err, node.calls)
		}
	})
}

func TestCatchUpTellsHoldersOfEveryRow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, node, e := erasing(t)
		node.fails = errors.New("the holder is busy")
		store(t, f, events.ErasureFound{ID: "era-1", Chains: []string{events.ChainToken("hers")}, Seats: []string{"dev"}})
		for i := range 4200 { // more than one call takes
			work := fmt.Sprint("late", i)
			row := events.RowBody{Handle: "dev", Key: events.RowKey(work), Origin: events.Origin{By: events.ByTurn, WorkKey: work, Trust: events.TrustTold}}
			store(t, f, events.EpisodeRecorded{RowBody: row, Outcome: events.OutcomeDone, Chains: []string{"hers"}})
			node.rows[row.Key] = true
		}
		if err := e.Load(t.Context()); err != nil {
			t.Fatal(err)
		}
		e.Here = &stubborn{alone: node} // so that the next attempt finds the same rows
		if err := e.CatchUp(t.Context(), "era-1"); err == nil || node.calls > 0 {
			t.Fatalf("it has gone on beside a turn; the error is %v", err)
		}
		e.Here = node
		if err := e.CatchUp(t.Context(), "era-1"); err == nil {
			t.Fatal("it has caught up without the holder")
		}
		node.fails, node.calls = nil, 0
		if err := e.CatchUp(t.Context(), "era-1"); err != nil || len(node.rows) > 0 {
			t.Errorf("the holder keeps %d rows; the error is %v", len(node.rows), err)
		}
		if err := e.CatchUp(t.Context(), "era-1"); err != nil || node.calls != 2+1 {
			t.Errorf("it takes %d calls to name each row once, and then none; the error is %v", node.calls, err)
		}
	})
}

// With an old record, a holder would not move the other customers' mail out of a job before that is removed.
func TestAnErasureWaitsForALeaderThatIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		load := func() {
			f.Conn.Faults.Lag(0)
			if err := e.Load(t.Context()); err != nil {
				t.Fatal(err)
			}
			f.Conn.Faults.Lag(50 * time.Second) // longer than a read waits
		}
		f.Advance(time.Minute)

		load()
		found := events.ErasureFound{ID: "era-1", Seats: []string{"dev"}}
		if err := eraser.Record(e, t.Context(), eraser.State(e, "era-1"), found); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("it went on without its own event: %v", err)
		}

		load()
		if _, err := e.Search(t.Context(), "era-1"); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("it went on with less than it knows: %v", err)
		}

		f.Advance(time.Minute)
		if _, err := e.Search(t.Context(), "era-1"); err != nil {
			t.Error(err)
		}
	})
}

// wire is a bus to one node.
type wire struct{ handle bus.Handler }

func (w *wire) Answer(_ string, fn bus.Handler) { w.handle = fn }

func (w *wire) Inquire(ctx context.Context, _, _ string, args, _ any) error {
	raw, err := json.Marshal(args)
	if err == nil {
		_, err = w.handle(ctx, bus.Request{Args: raw})
	}
	return err
}

func TestANewHolderTakesNoStepWithLessThanTheDriverKnows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, node, holder := erasing(t)
		holder.Bus = new(wire)
		holder.Serve()
		driver := eraser.New(holder.Deps)
		driver.Self = f.Boot("b")
		if _, err := holder.LoadKey(t.Context()); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Minute)

		store(t, f, events.ErasureFound{ID: "era-1", Seats: []string{"dev"}})
		if err := driver.Load(t.Context()); err != nil {
			t.Fatal(err)
		}

		f.Conn.Faults.Lag(50 * time.Second)
		if err := eraser.Reread(driver, t.Context(), "era-1", "dev", nil); !errors.Is(err, events.ErrUnavailable) || node.calls > 0 {
			t.Errorf("it took %d steps, with %v", node.calls, err)
		}

		f.Conn.Faults.Lag(0)
		if err := eraser.Reread(driver, t.Context(), "era-1", "dev", nil); err != nil || node.calls != 1 {
			t.Errorf("it took %d steps, with %v", node.calls, err)
		}
	})
}
