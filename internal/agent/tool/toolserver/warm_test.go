package toolserver_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestWarmServers are used when the seat comes, and end when it does not.
func TestWarmServers(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	ctx, cancel := context.WithCancel(t.Context())
	if err := b.Warm(ctx, "writer"); err != nil {
		t.Fatal(err)
	}
	if n := b.started.Count("writer:servers"); n == nil || *n != 1 {
		t.Errorf("%v servers are ready", n)
	}
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	cancel()
	b.Settled()
	if _, err := b.call("shop__stock", `{}`); err != nil {
		t.Error(err)
	}
	if n := b.started.Count("writer:servers"); n == nil || *n != 1 {
		t.Errorf("%v servers run", n)
	}
	if err := b.Down(t.Context(), "writer", component.Voluntary); err != nil {
		t.Fatal(err)
	}
	ctx, cancel = context.WithCancel(t.Context())
	if err := b.Warm(ctx, "writer"); err != nil {
		t.Fatal(err)
	}
	cancel()
	b.Settled()
	if n := b.started.Count("writer:servers"); n == nil || *n != 0 {
		t.Errorf("%v servers run for a seat that did not come", n)
	}
}

// TestWarmServersWaitForWhatIsLeft: else the seat's turns would run beside a server that an earlier node left.
func TestWarmServersWaitForWhatIsLeft(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	specs := func(context.Context, string) ([]toolserver.Spec, error) { return b.specs, nil }
	next := toolserver.New(t.Context(), specs, subprocess.Mark{DataDir: "d", Incarnation: "n:2", Started: b.started}, slog.New(slog.DiscardHandler))
	defer next.Close()
	if err := next.Warm(t.Context(), "writer"); !errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("beside the earlier node's server: %v", err)
	}
	if err := b.Down(t.Context(), "writer", component.Fenced); err != nil {
		t.Fatal(err)
	}
	if err := next.Warm(t.Context(), "writer"); err != nil {
		t.Errorf("nothing is left, and got %v", err)
	}
}

// TestWarmServersAgain: what an earlier handoff prepared here does not refuse the next one.
func TestWarmServersAgain(t *testing.T) {
	t.Parallel()
	b := newBench(t, serves("shop", "plain"))
	for range 3 {
		ctx, cancel := context.WithCancel(t.Context())
		if err := b.Warm(ctx, "writer"); err != nil {
			t.Error(err)
		}
		cancel()
	}
	if err := b.Warm(t.Context(), "writer"); err != nil { // and one that is still there
		t.Error(err)
	}
	if err := b.Warm(t.Context(), "writer"); err != nil {
		t.Error(err)
	}
	if n := b.started.Count("writer:servers"); n == nil || *n != 1 {
		t.Errorf("%v servers are ready", n)
	}
}

// TestWarmServersStartByAndBy: when many seats come at once, only a few start their servers at a time.
func TestWarmServersStartByAndBy(t *testing.T) {
	t.Parallel()
	const seats, atOnce = 40, 8
	var starting, most atomic.Int32
	all, few, asked := make(chan struct{}), make(chan struct{}, seats), make(chan struct{}, seats)
	at := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		now := starting.Add(1)
		defer starting.Add(-1)
		for was := most.Load(); now > was && !most.CompareAndSwap(was, now); was = most.Load() {
		}
		few <- struct{}{}
		<-all
		http.Error(w, "closed", http.StatusServiceUnavailable)
	}))
	defer at.Close()
	s := toolserver.New(t.Context(), func(context.Context, string) ([]toolserver.Spec, error) {
		asked <- struct{}{}
		return []toolserver.Spec{{Name: "shop", URL: at.URL}}, nil
	}, subprocess.Mark{DataDir: "d", Incarnation: "n:1"}, slog.New(slog.DiscardHandler))
	defer s.Close()
	var warming sync.WaitGroup
	for i := range seats {
		warming.Go(func() { _ = s.Warm(t.Context(), fmt.Sprint("seat-", i)) })
	}
	for range atOnce {
		<-few
	}
	for range seats {
		<-asked
	}
	close(all)
	warming.Wait()
	if got := most.Load(); got != atOnce {
		t.Errorf("%d seats started their servers at once", got)
	}
}

// TestWarmServersThatAreLate: servers that wait for a slot start at once when their seat comes, since it is dark.
func TestWarmServersThatAreLate(t *testing.T) {
	t.Parallel()
	const atOnce = 8
	shop, busy, few, asked := shopAt(t), make(chan struct{}), make(chan struct{}, atOnce), make(chan struct{}, 1)
	at := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/busy":
			few <- struct{}{}
			<-busy
			http.Error(w, "closed", http.StatusServiceUnavailable)
			return
		case "/later":
			select {
			case asked <- struct{}{}:
			default:
			}
		}
		shop.ServeHTTP(w, r)
	}))
	defer at.Close()
	s := toolserver.New(t.Context(), func(_ context.Context, handle string) ([]toolserver.Spec, error) {
		path, _, _ := strings.Cut(handle, "-")
		return []toolserver.Spec{{Name: "shop", URL: at.URL + "/" + path}}, nil
	}, subprocess.Mark{DataDir: "d", Incarnation: "n:1"}, slog.New(slog.DiscardHandler))
	defer s.Close()
	s.WarmWithin(0)
	var warming sync.WaitGroup
	for i := range atOnce {
		warming.Go(func() { _ = s.Warm(t.Context(), fmt.Sprint("busy-", i)) })
	}
	for range atOnce {
		<-few
	}
	for _, handle := range []string{"now", "later"} {
		if err := s.Warm(t.Context(), handle); err != nil {
			t.Errorf("%s: while other seats have the slots: %v", handle, err)
		}
	}
	up := func(handle string) {
		if err := s.Up(t.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease(handle), Epoch: 3}}); err != nil {
			t.Errorf("%s: %v", handle, err)
		}
	}
	up("now")
	close(busy)
	<-asked // before its seat comes
	up("later")
	warming.Wait()
	for _, handle := range []string{"now", "later"} {
		if err := s.Down(t.Context(), handle, component.Voluntary); err != nil {
			t.Error(err)
		}
	}
}
