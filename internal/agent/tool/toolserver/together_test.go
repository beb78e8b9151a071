package toolserver_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// begin begins a turn that lasts as long as ctx, and returns how it calls a tool.
func (b *bench) begin(ctx context.Context) func(name string) (string, error) {
	b.t.Helper()
	kit, err := tool.NewKit(tool.Run{ID: "run", Seat: "writer"}, b.Servers.Tools(ctx, "writer"))
	if err != nil {
		b.t.Fatal(err)
	}
	return func(name string) (string, error) {
		value, err := kit.Call(ctx, name, json.RawMessage(`{}`))
		return string(value), err
	}
}

func overlapping(t *testing.T, specs ...toolserver.Spec) *bench {
	t.Helper()
	b := newBench(t, specs...)
	b.Overlap = func(string) bool { return true }
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	return b
}

func TestReplacedServersStayForTheirTurns(t *testing.T) {
	t.Parallel()
	shop := serves("shop", "plain")
	b := overlapping(t, shop)
	ctx, end := context.WithCancel(t.Context())
	defer end()
	earlier, one := b.begin(ctx), *b.started.Count("writer:servers")
	shop.Env = []string{"SHOP=13 boats"}
	b.mu.Lock()
	b.specs = []toolserver.Spec{shop}
	b.mu.Unlock()
	if got, err := b.begin(t.Context())("shop__stock"); !strings.Contains(got, "13 boats") {
		t.Errorf("a new turn gets %s, %v", got, err)
	}
	if got, err := earlier("shop__stock"); !strings.Contains(got, "12 boats") {
		t.Errorf("the turn beside it gets %s, %v", got, err)
	}
	end()
	poll.Until(t, time.Minute, 10*time.Millisecond, "the old server has ended with its turn", func() bool {
		return *b.started.Count("writer:servers") <= one
	})
}

// TestStoppedTurnsLeaveTheCallsBesideThem: half of 100 turns are stopped during a call. The other calls succeed.
func TestStoppedTurnsLeaveTheCallsBesideThem(t *testing.T) {
	t.Parallel()
	arrived, answer := make(chan struct{}, 101), make(chan struct{})
	bank := mcptest.New(t, mcptest.Handlers{
		"tools/call": func(r *mcptest.Request) { arrived <- struct{}{}; <-answer; r.Reply(mcptest.Text("paid")) },
	})
	b := overlapping(t, toolserver.Spec{Name: "bank", URL: bank.URL, Calls: 100})
	stopped, stop := context.WithCancel(t.Context())
	var ended, going sync.WaitGroup
	var paid atomic.Int64
	for range 50 {
		doomed, call := b.begin(stopped), b.begin(t.Context())
		ended.Go(func() { _, _ = doomed("bank__pay") })
		going.Go(func() {
			if _, err := call("bank__pay"); err == nil {
				paid.Add(1)
			}
		})
	}
	for range 100 {
		<-arrived
	}
	stop()
	ended.Wait()
	close(answer)
	going.Wait()
	_, err := b.begin(t.Context())("bank__pay")
	if _, sessions := bank.Sessions(); err != nil || paid.Load() != 50 || sessions != 1 {
		t.Errorf("%d calls succeeded in %d sessions, and then %v", paid.Load(), sessions, err)
	}
}

// TestCallsThatTimeOutTogetherCountOnce: they are no sign that a server hangs, and it keeps its session.
func TestCallsThatTimeOutTogetherCountOnce(t *testing.T) {
	t.Parallel()
	bank := mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) { r.Reply(mcptest.Tools("pay", "hang")) },
		"tools/call": func(r *mcptest.Request) {
			if r.Params.Name == "hang" {
				<-t.Context().Done()
			}
			r.Reply(mcptest.Text("paid"))
		},
	})
	b := overlapping(t, toolserver.Spec{Name: "bank", URL: bank.URL})
	short, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	var turns sync.WaitGroup
	for range 5 {
		turns.Go(func() { _, _ = b.begin(short)("bank__hang") })
	}
	turns.Wait()
	_, err := b.begin(t.Context())("bank__pay")
	if _, sessions := bank.Sessions(); err != nil || sessions != 1 {
		t.Errorf("%d sessions, and %v", sessions, err)
	}
}

func TestWavesOfCallsReuseTheirConnections(t *testing.T) {
	t.Parallel()
	const width, waves = 40, 5
	arrived, answer := make(chan struct{}), make(chan struct{})
	var mu sync.Mutex
	connections := map[string]bool{}
	bank := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		mu.Lock()
		connections[r.HTTP.RemoteAddr] = true
		mu.Unlock()
		arrived <- struct{}{}
		<-answer
		r.Reply(mcptest.Text("paid"))
	}})
	call := overlapping(t, toolserver.Spec{Name: "bank", URL: bank.URL, Calls: width}).begin(t.Context())
	for range waves {
		var calls sync.WaitGroup
		for range width {
			calls.Go(func() { _, _ = call("bank__pay") })
		}
		for range width {
			<-arrived
		}
		for range width {
			answer <- struct{}{}
		}
		calls.Wait()
	}
	mu.Lock()
	defer mu.Unlock()
	if len(connections) > 3*width {
		t.Errorf("%d waves of %d calls took %d connections", waves, width, len(connections))
	}
}
