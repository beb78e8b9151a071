package node_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// behindStore has readers follow a replica that lacks what came last, if behind is set.
type behindStore struct {
	broker.Store
	behind atomic.Bool
	reads  atomic.Int32
}

func (s *behindStore) Stream(st events.Stream) broker.Stream {
	return behindStream{s.Store.Stream(st), s}
}

type behindStream struct {
	broker.Stream
	store *behindStore
}

func (s behindStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	s.store.reads.Add(1)
	if s.store.behind.Load() {
		if err := fn(nil, true); err != nil { // the replica has nothing more
			return err
		}
		<-ctx.Done()
		return context.Cause(ctx)
	}
	return s.Stream.Follow(ctx, from, filters, fn)
}

// failingRunner fails each turn.
type failingRunner struct{}

func (failingRunner) Traits() runner.Traits { return runner.Traits{} }

func (failingRunner) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	return runner.Reply{}, errors.New("no such file")
}

// TestFailingSeatIsFoundLater proves that a node which asks a replica too early for the seats that fail
// says that it cannot tell, finds them later, and reads nothing again.
func TestFailingSeatIsFoundLater(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var store *behindStore
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return failingRunner{} }
			store = &behindStore{Store: g.API.Log}
			g.API.Log = store
		})
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		seat, inboxes := fleettest.SeatName(0), h.Deps().Inboxes
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 30*time.Second, "its turn failed", func() bool {
			cursors, err := inboxes.Cursors(t.Context(), []string{seat})
			return err == nil && len(cursors[seat].Failed.Seqs) > 0
		})
		store.behind.Store(true)
		if got, err := inboxes.Failing(t.Context()); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("a replica that lags has it tell %v, %v", got, err)
		}
		store.behind.Store(false)
		if got, err := inboxes.Failing(t.Context()); err != nil || !slices.Equal(got, []string{seat}) {
			t.Errorf("got %v, %v, want %s", got, err, seat)
		}
		read := store.reads.Load()
		if got, err := inboxes.Failing(t.Context()); err != nil || !slices.Equal(got, []string{seat}) || store.reads.Load() > read {
			t.Errorf("got %v, %v, want %s without reading", got, err, seat)
		}
	})
}

// TestHolderKnowsItsCursors proves that a node tells what the seats that it runs work on while the log does not
// answer.
func TestHolderKnowsItsCursors(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(2, ""), func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return failingRunner{} }
		})
		awaitShares(t, 30*time.Second, []*hosted{h}, 2)
		seats, inboxes := []string{fleettest.SeatName(0), fleettest.SeatName(1)}, h.Deps().Inboxes
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: seats[0], Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
			t.Fatal(err)
		}
		h.Host().Rouse(seats[1])
		failed := func() bool {
			cursors, err := inboxes.Cursors(t.Context(), seats)
			return err == nil && len(cursors) == 2 && len(cursors[seats[0]].Failed.Seqs) > 0
		}
		fleettest.Eventually(t, 30*time.Second, "its turn failed", failed)
		h.twin.Conn.Faults.CutOff(true)
		if !failed() {
			t.Error("the node does not know what its own seats do")
		}
		for range 2 { // before the node notices, and after
			found, err := inboxes.Cursors(t.Context(), append([]string{"elsewhere"}, seats...))
			if !errors.Is(err, events.ErrUnavailable) || len(found) != 2 || len(found[seats[0]].Failed.Seqs) == 0 {
				t.Errorf("beside a seat of another node it tells of its own %v, %v", found, err)
			}
			f.Advance(10 * time.Second)
		}
		h.twin.Conn.Faults.CutOff(false)
	})
}
