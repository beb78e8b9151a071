package turn_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wide is a seat whose concurrency a test sets, and whose agent takes a second for each turn.
type wide struct {
	*person
	a *agent
	n atomic.Int64

	mu      sync.Mutex
	running map[string]bool // by conversation, or by the id of mail without one
	most    int
	turns   []string // the ids of each turn's mail, joined by +
	takes   func(ctx context.Context, req runner.Request, calls runner.Calls) error
}

func withWide(t *testing.T, n int, test func(*wide), changes ...func(*turn.Worker)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := &wide{a: &agent{}, running: map[string]bool{}}
		w.n.Store(int64(n))
		w.a.set(w.run)
		w.sit(t, fleetOf(t), changes...)
		test(w)
	})
}

// sit gives the seat to a new process.
func (w *wide) sit(t *testing.T, f *seattest.Fleet, changes ...func(*turn.Worker)) {
	t.Helper()
	w.person = personAt(sit(t, f, w.a, slices.Insert(changes, 0, func(worker *turn.Worker) {
		worker.Runs, worker.Concurrency = nil, func(string) int { return int(w.n.Load()) }
	})...))
}

func (w *wide) run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	key := req.Events[0].Conversation
	var ids []string
	for _, e := range req.Events {
		ids = append(ids, e.ID)
	}
	if key == "" {
		key = ids[0]
	}
	w.mu.Lock()
	if w.running[key] {
		w.t.Errorf("VIOLATION: two turns of %s at once", key)
	}
	w.running[key], w.turns = true, append(w.turns, strings.Join(ids, "+"))
	w.most = max(w.most, len(w.running))
	takes := w.takes
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.running, key)
	}()
	if takes != nil {
		if err := takes(ctx, req, calls); err != nil {
			return runner.Reply{}, err
		}
	}
	select {
	case <-ctx.Done():
		return runner.Reply{}, context.Cause(ctx)
	case <-time.After(time.Second):
		return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
	}
}

func (w *wide) onTurn(takes func(context.Context, runner.Request, runner.Calls) error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.takes = takes
}

// say sends mail whose ids begin with their conversation: a1 is of a. An id that begins with - has none.
func (w *wide) say(ids ...string) {
	for _, id := range ids {
		sayIn(w.t, w.f, strings.TrimRight(id, "0123456789-"), id)
		synctest.Wait()
	}
}

func (w *wide) pass(d time.Duration) {
	w.f.Advance(d)
	synctest.Wait()
}

func (w *wide) set(n int) {
	w.n.Store(int64(n))
	w.inboxes.Revised()
	synctest.Wait()
}

// began returns the turns that have begun since the last call.
func (w *wide) began() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	turns := w.turns
	w.turns = nil
	return turns
}

// want checks the turns that have begun since the last check, in any order.
func (w *wide) want(turns ...string) {
	w.t.Helper()
	if got := slices.Sorted(slices.Values(w.began())); !slices.Equal(got, turns) {
		w.t.Fatalf("began %q, want %q", got, turns)
	}
}

func (w *wide) wantSettled() {
	w.t.Helper()
	w.pass(5 * time.Second)
	if c := cursor(w.t, w.f); len(c.Open) > 0 || waiting(w.t, w.f) > 0 {
		w.t.Errorf("%d messages are open, and %d are kept", len(c.Open), waiting(w.t, w.f))
	}
}

// writes returns how many writes CURSOR has had.
func (w *wide) writes() uint64 {
	info, _ := w.f.Conn.Stream(events.StreamCursor).Info(w.t.Context())
	return info.Last
}

func (w *wide) load() turn.Load {
	load, _ := w.inboxes.Load("dev")
	return load
}
