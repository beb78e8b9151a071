package toolserver_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// bench is a node with one seat, whose servers can change.
type bench struct {
	*toolserver.Servers
	t       *testing.T
	started *subprocess.Started

	mu    sync.Mutex
	specs []toolserver.Spec
}

func newBench(t *testing.T, specs ...toolserver.Spec) *bench {
	t.Helper()
	b := &bench{t: t, started: &subprocess.Started{}, specs: specs}
	of := func(context.Context, string) ([]toolserver.Spec, error) {
		b.mu.Lock()
		defer b.mu.Unlock()
		return b.specs, nil
	}
	b.Servers = toolserver.New(t.Context(), of, subprocess.Mark{DataDir: "d", Incarnation: "n:1", Started: b.started}, slog.New(slog.DiscardHandler))
	t.Cleanup(func() {
		if err := b.Down(context.WithoutCancel(t.Context()), "writer", component.Fenced); err != nil {
			t.Error(err)
		}
		b.Close()
	})
	return b
}

// Tools returns the tools for a turn.
func (b *bench) Tools(handle string) []tool.Tool { return b.Servers.Tools(b.t.Context(), handle) }

func (b *bench) up() error {
	return b.Up(b.t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("writer"), Epoch: 3}})
}

// serves is a server that is this binary.
func serves(name, how string) toolserver.Spec {
	return toolserver.Spec{Name: name, Command: []string{os.Args[0], "serve", how}, Env: []string{"SHOP=12 boats"}, Timeout: time.Minute}
}

func (b *bench) call(name, args string) (string, error) {
	b.t.Helper()
	kit, err := tool.NewKit(tool.Run{ID: "run", Seat: "writer"}, b.Tools("writer"))
	if err != nil {
		b.t.Fatal(err)
	}
	value, err := kit.Call(b.t.Context(), name, json.RawMessage(args))
	if err == nil != (value != nil) {
		b.t.Errorf("%s: got %s and %v", name, value, err)
	}
	return string(value), err
}

// TestServer: a seat has the tools of its servers, even if those misbehave, and no process of theirs is left
// when the seat moves.
func TestServer(t *testing.T) {
	t.Parallel()
	for _, how := range []string{"plain", "noise", "odd", "orphan"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, serves("shop", how), serves("other", "plain"))
			if err := b.up(); err != nil {
				t.Fatal(err)
			}
			var names, outside []string
			for _, t := range b.Tools("writer") {
				names = append(names, t.Name)
				if t.Outside {
					outside = append(outside, t.Name)
				}
			}
			names = slices.DeleteFunc(names, func(name string) bool { return name == "shop__a_b" }) // of the odd one
			outside = slices.DeleteFunc(outside, func(name string) bool { return name == "shop__a_b" })
			if len(names) != 12 || !slices.Contains(names, "shop__order") || !slices.Contains(names, "other__order") || len(outside) != 10 || slices.Contains(outside, "shop__stock") {
				t.Errorf("it offers %q, and %q reach outside", names, outside)
			}
			for _, c := range []struct{ name, args, want, fails string }{
				{"shop__order", `{"what":"paper"}`, `{"content":[{"type":"text","text":"ordered paper"}]}`, ""},
				{"shop__stock", `{}`, `{"content":[{"type":"text","text":"12 boats"}]}`, ""},
				{"shop__stock", ``, `12 boats`, ""},
				{"shop__refuse", `{}`, "", "sold out"},
				{"shop__flood", `{"bytes":1200000}`, `{"content":[{"type":"text","text":"The result has 1200`, ""},
				{"shop__flood", `{"bytes":12000000}`, "", "may have done the call, and its answer did not arrive: it has more than 8 MiB"},
				{"shop__order", `{"what":"ink"}`, "ordered ink", ""}, // it lives
			} {
				got, err := b.call(c.name, c.args)
				if !strings.Contains(got, c.want) || len(got) > 1<<20 || (err == nil) != (c.fails == "") || err != nil && !strings.Contains(err.Error(), c.fails) {
					t.Errorf("%s %s: got %.200s, %v; want %s %s", c.name, c.args, got, err, c.want, c.fails)
				}
			}
			if err := b.Down(t.Context(), "writer", component.Voluntary); err != nil {
				t.Error(err)
			}
			if n := b.started.Count("writer:servers"); n == nil || *n != 0 {
				t.Errorf("%v processes are left", n)
			}
			if left := b.Tools("writer"); left != nil {
				t.Errorf("the seat is gone, and has %d tools", len(left))
			}
		})
	}
}

// TestServerRefusesTheSeat: a server that does not start refuses the seat, and the error names it. What it
// said last goes to the seat's transcript alone.
func TestServerRefusesTheSeat(t *testing.T) {
	t.Parallel()
	for how, says := range map[string]string{
		"crash":                "the server shop did not answer: it ended; `tenure seat logs` has its stderr",
		"silent":               "the server shop did not answer: over",
		"listless":             "the server shop did not list its tools: over",
		"/no/such/program/ops": "the server shop: /no/such/program/ops could not be started",
	} {
		t.Run(strings.ReplaceAll(how, "/", "-"), func(t *testing.T) {
			t.Parallel()
			shop := serves("shop", how)
			if strings.HasPrefix(how, "/") {
				shop.Command = []string{how}
			}
			b := newBench(t, serves("other", "plain"), shop)
			var wrote sync.Map
			b.Wrote = func(_ string, _ uint64, line string, _ bool) { wrote.Store(line, true) }
			ctx, cancel := context.WithTimeoutCause(t.Context(), 4*time.Second, errors.New("over")) // as the host bounds it
			defer cancel()
			err := b.Up(ctx, component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("writer"), Epoch: 3}})
			if err == nil || !strings.Contains(err.Error(), says) {
				t.Fatalf("got %v, want %q", err, says)
			}
			if _, told := wrote.Load("server shop: no key for the shop"); told != (how == "crash") || strings.Contains(err.Error(), "no key") {
				t.Errorf("the transcript has its stderr: %t; the error is %v", told, err)
			}
			if n := b.started.Count("writer:servers"); n == nil || *n != 0 {
				t.Errorf("%v processes are left", n)
			}
		})
	}
}

// TestUnheardCalls: only what the server itself says of a call counts as its end.
func TestUnheardCalls(t *testing.T) {
	t.Parallel()
	slow := serves("slow", "plain")
	slow.Timeout = time.Millisecond
	b := newBench(t, serves("shop", "plain"), slow)
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, args string
		unheard    bool
	}{
		{"shop__refuse", `{}`, false},
		{"shop__order", `[]`, false},
		{"shop__flood", `{"bytes":12000000}`, true},
		{"slow__hang", `{}`, true},
		{"shop__die", `{}`, true},
	} {
		_, err := b.call(c.name, c.args)
		if unheard := (*tool.UnheardError)(nil); err == nil && c.name != "shop__order" || errors.As(err, &unheard) != c.unheard {
			t.Errorf("%s: got %v, unheard %t", c.name, err, !c.unheard)
		}
	}
}

// TestServerThatLeavesSomething: a seat can move once no process of its server is left, even if the
// node did not end the last one.
func TestServerThatLeavesSomething(t *testing.T) {
	t.Parallel()
	shop := serves("shop", "orphan")
	shop.Env = append(shop.Env, protected+"=1")
	b := newBench(t, shop)
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	if err := b.Down(t.Context(), "writer", component.Voluntary); err != nil { // the node may end what the keeper may not
		t.Error(err)
	}
}

// TestServerThatEnds is started again, but not for ever.
func TestServerThatEnds(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	for range 4 {
		if _, err := b.call("shop__die", `{}`); err == nil || !strings.HasSuffix(err.Error(), "ended during the call, and may have done it; `tenure seat logs` has its stderr") {
			t.Fatalf("got %v", err)
		}
	}
	if _, err := b.call("shop__order", `{}`); err == nil || !strings.HasSuffix(err.Error(), "the server shop ended 3 times in a minute; `tenure seat logs` has its stderr") {
		t.Errorf("got %v", err)
	}
}

// TestGivenUpCallStartsNoServer: else all the calls of a turn that was ended would start it again, one after the other.
func TestGivenUpCallStartsNoServer(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	if _, err := b.call("shop__die", `{}`); err == nil {
		t.Fatal("it lives")
	}
	kit, err := tool.NewKit(tool.Run{ID: "run", Seat: "writer"}, b.Tools("writer"))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("moved"))
	for range 4 {
		if _, err := kit.Call(ctx, "shop__order", json.RawMessage(`{}`)); err == nil || err.Error() != "order refused: moved" {
			t.Errorf("got %v", err)
		}
	}
	if _, err := b.call("shop__order", `{}`); err != nil {
		t.Errorf("the next turn's call: %v", err)
	}
}

// TestCallThatIsNotMadeReachesNothing: a turn may run again after a call that its server never had.
func TestCallThatIsNotMadeReachesNothing(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	for range 4 { // after that it is not started again
		if _, err := b.call("shop__die", `{}`); err == nil {
			t.Fatal("it lives")
		}
	}
	over, cancel := context.WithCancelCause(t.Context())
	cancel(errors.New("moved"))
	for _, ctx := range []context.Context{t.Context(), over} {
		kit, err := tool.NewKit(tool.Run{ID: "run", Seat: "writer"}, b.Tools("writer"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := kit.Call(ctx, "shop__order", json.RawMessage(`{}`)); err == nil || kit.Reached() {
			t.Errorf("after %v, it may have reached outside", err)
		}
	}
}

// TestServersOfANewRevision replace the old ones between two turns, and stay away if they do not start.
func TestServersOfANewRevision(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	revise := func(specs ...toolserver.Spec) {
		b.mu.Lock()
		b.specs = specs
		b.mu.Unlock()
		b.Applied()
		b.Settled()
	}
	first := func() string { return b.Tools("writer")[0].Name }
	revise(serves("bank", "crash"))
	if got := first(); got != "shop__die" {
		t.Errorf("after servers that do not start, the seat has %s", got)
	}
	running, err := tool.NewKit(tool.Run{ID: "run", Seat: "writer"}, b.Tools("writer"))
	if err != nil {
		t.Fatal(err)
	}
	revise(serves("store", "plain"))
	if _, err := running.Call(t.Context(), "shop__stock", json.RawMessage(`{}`)); err != nil {
		t.Errorf("a turn under way lost its server: %v", err)
	}
	if got := first(); got != "store__die" {
		t.Errorf("the next turn has %s", got)
	}
	revise(serves("shop", "plain"))
	revise(serves("store", "plain"))
	if got := first(); got != "store__die" {
		t.Errorf("after a revision that was taken back, the next turn has %s", got)
	}
}

// TestNextTurnHasTheNewServers, also if the node has not been told of the revision yet, if they are starting, and if the
// servers of an older revision did not start.
func TestNextTurnHasTheNewServers(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, how, want string
		told            bool
	}{
		{"bank", "plain", "bank__die", false},
		{"store", "plain", "store__die", true},
		{"press", "crash", "store__die", true},
		{"mill", "plain", "mill__die", false},
	} {
		b.mu.Lock()
		b.specs = []toolserver.Spec{serves(c.name, c.how)}
		b.mu.Unlock()
		if c.told {
			b.Applied()
		}
		if got := b.Tools("writer")[0].Name; got != c.want {
			t.Errorf("after %s, told %t: the next turn has %s, want %s", c.name, c.told, got, c.want)
		}
	}
}

// TestTurnWaitsForNoOtherSeat that starts its servers after a new revision, and has its own new ones.
func TestTurnWaitsForNoOtherSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		if err := b.up(); err != nil {
			t.Fatal(err)
		}
		b.Busy()
		b.Applied()
		b.Settled() // a seat that keeps its servers needs none of the slots that are taken
		b.specs = []toolserver.Spec{serves("shop", "plain")}
		b.Applied()
		synctest.Wait()
		if len(b.Tools("writer")) == 0 {
			t.Error("the next turn has the old servers")
		}
	})
}

// TestServersAreTriedAgain: a seat has the servers of a new revision as soon as they start.
func TestServersAreTriedAgain(t *testing.T) {
	t.Parallel()
	asked, tries := make(chan int, 99), 0
	of := func(context.Context, string) ([]toolserver.Spec, error) {
		tries++
		asked <- tries
		how := "crash"
		switch {
		case tries <= 2: // Up and the first turn
			how = "plain"
		case tries > 11: // when the pauses no longer get longer
			how = "mended"
		}
		return []toolserver.Spec{serves("shop", how)}, nil
	}
	s := toolserver.New(t.Context(), of, subprocess.Mark{DataDir: "d", Incarnation: "n:1"}, slog.New(slog.DiscardHandler))
	defer s.Close()
	if err := s.Up(t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("writer"), Epoch: 3}}); err != nil {
		t.Fatal(err)
	}
	old := s.Tools(t.Context(), "writer")
	s.Applied()
	for <-asked < 12 { // the server works from then on
	}
	s.Settled()
	if now := s.Tools(t.Context(), "writer"); &now[0] == &old[0] {
		t.Error("the seat has its old servers")
	}
	if err := s.Down(t.Context(), "writer", component.Voluntary); err != nil {
		t.Error(err)
	}
}

// TestBoundsOfAServer: its results are as short as the company wants, and it does one call at a time.
func TestBoundsOfAServer(t *testing.T) {
	t.Parallel()
	shop := serves("shop", "plain")
	shop.Result, shop.Calls = 2000, 1
	b := newBench(t, shop)
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	var calling sync.WaitGroup
	for range 3 {
		calling.Go(func() {
			if got, err := b.call("shop__flood", `{"bytes":3000}`); err != nil || len(got) > 2000 || !strings.Contains(got, "The result has 3039 bytes") {
				t.Errorf("got %d bytes, %.100s, %v", len(got), got, err)
			}
		})
	}
	calling.Wait()
}

// TestDownDuringARevision: nothing starts servers for a seat that this node has given up.
func TestDownDuringARevision(t *testing.T) {
	t.Parallel()
	asked, revised := make(chan context.Context, 1), false
	of := func(ctx context.Context, _ string) ([]toolserver.Spec, error) {
		if !revised {
			return nil, nil
		}
		asked <- ctx
		<-ctx.Done() // a vault that is slow
		return []toolserver.Spec{serves("shop", "plain")}, nil
	}
	started := &subprocess.Started{}
	s := toolserver.New(t.Context(), of, subprocess.Mark{DataDir: "d", Incarnation: "n:1", Started: started}, slog.New(slog.DiscardHandler))
	defer s.Close()
	if err := s.Up(t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("writer"), Epoch: 3}}); err != nil {
		t.Fatal(err)
	}
	revised = true
	s.Applied()
	ctx := <-asked
	if err := s.Down(t.Context(), "writer", component.Voluntary); err != nil {
		t.Error(err)
	}
	if ctx.Err() == nil {
		t.Error("servers are being started for a seat that is gone")
	}
}

// TestSecretsAreRenewed: a seat's servers get the new value of a secret without a new revision of the company.
func TestSecretsAreRenewed(t *testing.T) {
	t.Parallel()
	with := func(key, how string) toolserver.Spec {
		shop := serves("shop", how)
		shop.Env, shop.Hide = []string{"SHOP=" + key}, secret.Hide("a secret that it never says")
		return shop
	}
	b := newBench(t, with("12 boats", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ key, how, want string }{
		{"13 boats", "plain", "13 boats"},
		{"14 boats", "crash", "13 boats"}, // the seat keeps what works
	} {
		b.mu.Lock()
		b.specs = []toolserver.Spec{with(c.key, c.how)}
		b.mu.Unlock()
		if got, err := b.call("shop__stock", `{}`); err != nil || !strings.Contains(got, c.want) {
			t.Errorf("the first turn after %s, %s: %s, %v", c.key, c.how, got, err)
		}
	}
}
