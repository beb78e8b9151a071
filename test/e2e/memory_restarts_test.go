package e2e_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// toldMemory is what a node answered when it was asked what a seat remembers.
type toldMemory struct {
	handle string
	asked  time.Time
	epoch  int // of the tenure that answered
	rows   int
}

// memoryQuestions asks nodes what seats remember.
type memoryQuestions struct {
	t     *testing.T
	mu    sync.Mutex
	nodes map[string]*client.Client // those that serve
	told  []toldMemory
	codes map[string]int // of the errors
}

func (q *memoryQuestions) serves(id string, cl *client.Client) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.nodes[id] = cl; cl == nil {
		delete(q.nodes, id)
	}
}

// ask asks one node about one seat, and says whether the seat's holder answered.
func (q *memoryQuestions) ask(ctx context.Context, cl *client.Client, handle string) bool {
	type answer struct {
		Memory struct {
			AsOf  struct{ Epoch string }
			Edges []struct{ Cursor string }
		}
	}
	now := toldMemory{handle: handle, asked: time.Now()}
	got, err := client.Ask[answer](ctx, cl, `query($handle: ID!) { memory(handle: $handle) { asOf { epoch } edges { cursor } } }`, map[string]any{"handle": handle})
	q.mu.Lock()
	defer q.mu.Unlock()
	var said *client.APIError
	switch {
	case err == nil:
		now.epoch, _ = strconv.Atoi(got.Memory.AsOf.Epoch)
		now.rows = len(got.Memory.Edges)
		q.told = append(q.told, now)
	case errors.As(err, &said):
		q.codes[said.Extensions.Code]++
	} // else the node has just stopped
	return err == nil
}

// run asks all nodes that serve about all seats, twice a second, until ctx ends.
func (q *memoryQuestions) run(ctx context.Context, handles []string) {
	again := time.NewTicker(500 * time.Millisecond)
	defer again.Stop()
	for {
		select {
		case <-again.C:
		case <-ctx.Done():
			return
		}
		q.mu.Lock()
		serving := make([]*client.Client, 0, len(q.nodes))
		for _, cl := range q.nodes {
			serving = append(serving, cl)
		}
		q.mu.Unlock()
		var asking sync.WaitGroup
		for _, cl := range serving {
			asking.Go(func() {
				for _, handle := range handles {
					q.ask(ctx, cl, handle)
				}
			})
		}
		asking.Wait()
	}
}

// TestCase27MemoryWhileAllNodesRestart: all nodes are restarted one by one, each at another address, while
// people ask each of them what each seat remembers. A seat's holder answers, or the answer is that it cannot
// be told now. No former holder answers, and in the end every node tells about every seat again.
func TestCase27MemoryWhileAllNodesRestart(t *testing.T) {
	t.Parallel()
	seats := fleettest.Depth(3, 6, 6)
	brokers := natstest.R1(t)
	url := brokers.Server(0).NodeURL()
	company := patientFile(t, seats)
	ids, nodes, args := []string{"a", "b", "c"}, map[string]*running{}, map[string][]string{}
	q := &memoryQuestions{t: t, nodes: map[string]*client.Client{}, codes: map[string]int{}}
	start := func(id string) {
		t.Helper()
		nodes[id] = startProgram(t, releasedBuild(t), args[id]...)
		q.serves(id, fleettest.Client(t, nodes[id].url))
	}
	for _, id := range ids {
		args[id] = fleetNode(t, id, url, company)
		start(id)
	}
	handles := make([]string, seats)
	for i := range handles {
		handles[i] = fleettest.SeatName(i)
		nodes["a"].must(nil, "send", handles[i], "--wait=2m") // a turn to remember
	}

	ctx, stop := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	asking.Go(func() { q.run(ctx, handles) })
	for _, id := range ids {
		q.serves(id, nil)
		nodes[id].Signal(syscall.SIGTERM)
		<-nodes[id].Done()
		start(id)
		for _, handle := range handles {
			for _, at := range ids {
				fleettest.Eventually(t, time.Minute, at+" tells what "+handle+" remembers", func() bool { return q.ask(t.Context(), q.nodes[at], handle) })
			}
		}
	}
	stop()
	asking.Wait()

	tenures, overlaps := fleettest.Tenures(fleettest.History(t, brokers.Store(0), events.StreamFleet), 45*time.Second)
	if len(overlaps) > 0 {
		t.Errorf("VIOLATION: %q", overlaps)
	}
	for _, told := range q.told {
		if told.rows == 0 {
			t.Errorf("%s remembered nothing under epoch %d", told.handle, told.epoch)
		}
		if next := tenures[told.handle][told.epoch-1].Superseded; !next.IsZero() && next.Before(told.asked) {
			t.Errorf("%s was asked at %v, and its holder of epoch %d answered, which had a successor at %v", told.handle, told.asked, told.epoch, next)
		}
	}
	for code := range q.codes {
		if !slices.Contains([]string{"UNAVAILABLE", "HOLDER_UNAVAILABLE", "NO_HOLDER"}, code) {
			t.Errorf("an error with the code %s", code)
		}
	}
	t.Logf("%d answers, errors %v", len(q.told), q.codes)
}
