package node_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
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

// askedStore counts the questions to the ledger's leader. While held is full, the node's copy of the ledger
// stays behind.
type askedStore struct {
	broker.Store
	asked *atomic.Int32
	held  chan struct{} // one slot
}

func (s askedStore) Stream(st events.Stream) broker.Stream {
	if st != events.StreamWork {
		return s.Store.Stream(st)
	}
	return askedStream{s.Store.Stream(st), s}
}

type askedStream struct {
	broker.Stream
	store askedStore
}

func (s askedStream) Last(ctx context.Context, filter string) (events.Message, error) {
	s.store.asked.Add(1)
	return s.Stream.Last(ctx, filter)
}

func (s askedStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, level bool) error {
		s.store.held <- struct{}{}
		defer func() { <-s.store.held }()
		return fn(batch, level)
	})
}

// ranRunner notes on which mail turns ran.
type ranRunner struct {
	mu  *sync.Mutex
	ids *[]string
}

func (ranRunner) Traits() runner.Traits { return runner.Traits{} }

func (r ranRunner) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range req.Events {
		*r.ids = append(*r.ids, e.ID)
	}
	return runner.Echo{}.Run(ctx, req, calls)
}

// TestNewWorkIsNotLookedUp: given a seat that has read all its mail, when new mail comes, then its node knows by
// its copy that the ledger does not have the work. It asks the ledger while the copy is behind, and mail that is sent
// again never runs again.
func TestNewWorkIsNotLookedUp(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		asked, held, ran := &atomic.Int32{}, make(chan struct{}, 1), ranRunner{&sync.Mutex{}, &[]string{}}
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) {
			g.Store, g.API.Log = askedStore{g.Store, asked, held}, askedStore{g.API.Log, asked, held}
			g.Runner = func(company.Role) runner.Runner { return ran }
		})
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		send := func(id string) {
			t.Helper()
			seat := fleettest.SeatName(0)
			if _, err := f.Op.Send(t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
				t.Fatal(err)
			}
			fleettest.Eventually(t, time.Minute, id+" is done and settled", func() bool {
				_, done, err := f.Op.Completed(t.Context(), seat, id)
				at, known := h.Deps().Inboxes.Cursors(t.Context(), []string{seat})
				return err == nil && done && known == nil && len(at[seat].Open) == 0
			})
		}
		send("first")
		before := asked.Load()
		for i := range 5 {
			send(fmt.Sprint("new", i))
		}
		if n := asked.Load() - before; n > 0 {
			t.Errorf("%d questions about new work", n)
		}
		held <- struct{}{}
		send("behind")
		time.Sleep(11 * time.Minute) // by then, the stream takes the same id again
		send("behind")
		<-held
		time.Sleep(time.Second)
		send("new1")
		if want := []string{"first", "new0", "new1", "new2", "new3", "new4", "behind"}; !slices.Equal(*ran.ids, want) {
			t.Errorf("turns ran on %q, want %q", *ran.ids, want)
		}
	})
}
