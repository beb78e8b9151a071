package broker_test

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

// names counts the lines of a log by their names.
type names struct {
	slog.Handler
	mu      sync.Mutex
	counts  map[string]int
	changed chan struct{}
}

func newNames() *names {
	return &names{Handler: slog.DiscardHandler, counts: map[string]int{}, changed: make(chan struct{}, 1)}
}

func (*names) Enabled(context.Context, slog.Level) bool { return true }

func (n *names) Handle(_ context.Context, r slog.Record) error {
	name := r.Message
	r.Attrs(func(a slog.Attr) bool {
		if a.Key == "text" && strings.Contains(a.Value.String(), "authentication error") {
			name = "refused by the server"
		}
		return true
	})
	n.mu.Lock()
	n.counts[name]++
	n.mu.Unlock()
	select {
	case n.changed <- struct{}{}:
	default:
	}
	return nil
}

func (n *names) count(name string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.counts[name]
}

func (n *names) await(t *testing.T, name string, count int) {
	t.Helper()
	over := time.After(time.Minute)
	for n.count(name) < count {
		select {
		case <-n.changed:
		case <-over:
			t.Fatalf("%d lines %q, want %d", n.count(name), name, count)
		}
	}
}

// A server that is cut off from the others still answers pings. Each connection of a node leaves it, also one on
// which nothing reads the log.
func TestConnectionLeavesCutOffServer(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	b.Store(0)
	b.Change(0, func(c *server.Config) { // refuses the others, and does not look for them
		alone := *c.Cluster
		alone.Routes = []string{"nats-route://node:other@" + alone.Listen}
		c.Cluster = &alone
	})
	var conn *broker.Conn
	for conn == nil || conn.ServerName() != "n1" { // the client chooses one
		if conn != nil {
			conn.Close()
		}
		var err error
		if conn, err = broker.Connect(t.Context(), broker.ConnectConfig{
			Name: "n4", URLs: []string{b.Server(0).NodeURL(), b.Server(1).NodeURL()}, Prefix: natstest.Prefix,
		}); err != nil {
			t.Fatal(err)
		}
	}
	defer conn.Close()
	over := time.After(time.Minute)
	for again := conn.Reconnected(); conn.ServerName() == "n1" || conn.ServerName() == ""; {
		select {
		case <-again:
		case <-over:
			t.Fatal("the connection stays with a server that is cut off")
		}
	}
}

// A connection is not blamed for a pause of its own process, nor for an election, but for a silence that is longer.
func TestSilenceOfTheLeader(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name          string
		pause, silent time.Duration
		leaves        bool
	}{
		{name: "the process pauses during a question", pause: 30 * time.Second},
		{name: "a slow election", silent: 9 * time.Second},
		{name: "a server that is cut off", silent: 18 * time.Second, leaves: true},
	} {
		for late := time.Duration(0); late < 2*time.Second; late += 300 * time.Millisecond {
			synctest.Test(t, func(t *testing.T) {
				closed, left := make(chan struct{}), 0
				from := time.Now().Add(10*time.Second + late)
				until := from.Add(c.silent)
				paused := c.pause == 0
				go broker.WhileSilent(closed, func() (asked, answered bool) {
					now := time.Now()
					if !paused && now.After(from) {
						paused = true
						<-time.After(c.pause)
						return true, false
					}
					if now.Before(from) || !now.Before(until) {
						return true, true
					}
					<-time.After(2 * time.Second)
					return true, false
				}, func(int) { left++ })
				<-time.After(time.Minute)
				synctest.Wait()
				close(closed)
				if (left > 0) != c.leaves {
					t.Errorf("%s, %v after a question: the connection changes its server %d times", c.name, late, left)
				}
			})
		}
	}
}

// If the leader is silent to all servers, a connection changes ever more rarely. While it connects it asks nothing.
func TestSilenceEverywhere(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		closed := make(chan struct{})
		var left []int
		connecting := false
		go broker.WhileSilent(closed, func() (asked, answered bool) {
			if connecting {
				connecting = false
				return false, false
			}
			<-time.After(2 * time.Second)
			return true, false
		}, func(questions int) { left, connecting = append(left, questions), true })
		<-time.After(5 * time.Minute)
		close(closed)
		<-time.After(time.Minute) // it may be asking
		synctest.Wait()
		if want := []int{6, 12, 24, 24, 24}; len(left) < len(want) || !slices.Equal(left[:len(want)], want) {
			t.Errorf("the connection left after so many questions: %d, want %d", left, want)
		}
	})
}

// A node whose secret is no longer valid logs that once, and tries less and less often.
func TestRefusedNodeLogsOnce(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	node, serverLog := newNames(), newNames()
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "n4", URLs: []string{b.Server(0).NodeURL()}, Log: slog.New(node)})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	again := conn.Reconnected()
	b.Change(0, func(c *server.Config) {
		c.Secret = "other"
		c.Log = slog.New(serverLog)
	})
	serverLog.await(t, "refused by the server", 3)
	node.await(t, "broker_refused", 1)
	if refused, errors := node.count("broker_refused"), node.count("broker_error"); refused != 1 || errors > 0 {
		t.Errorf("it logs %d refusals and %d errors", refused, errors)
	}
	if pause := conn.Pause(2); pause != 2*time.Second {
		t.Errorf("it tries again after %v", pause)
	}
	b.Change(0, func(c *server.Config) { c.Secret = "s3cret" })
	<-again
	if pause := conn.Pause(2); pause >= time.Second {
		t.Errorf("once it is let in, it still pauses for %v", pause)
	}
}

// renewed lets its first client in for a moment, as if its credentials expired then, and takes it back for good.
type renewed struct{ once sync.Once }

func (a *renewed) Check(c natsserver.ClientAuthentication) bool {
	a.once.Do(func() {
		c.RegisterUser(&natsserver.User{Username: "n4", ConnectionDeadline: time.Now().Add(time.Second)})
	})
	return true
}

// Credentials that expire as planned raise no alarm: the client reads the renewed file, and is back at once.
func TestExpiredCredentialsAreRenewed(t *testing.T) {
	t.Parallel()
	s, err := natsserver.NewServer(&natsserver.Options{Host: "127.0.0.1", Port: natsserver.RANDOM_PORT, NoLog: true, NoSigs: true, CustomClientAuthentication: &renewed{}})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(enough) {
		t.Fatal("the server takes no connections")
	}
	node := newNames()
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "n4", URLs: []string{s.ClientURL()}, Log: slog.New(node)})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	node.await(t, "broker_reconnected", 1)
	if refused, errors := node.count("broker_refused"), node.count("broker_error"); refused+errors > 0 {
		t.Errorf("it logs %d refusals and %d errors", refused, errors)
	}
}

func TestASlowLeaderIsNotSilent(t *testing.T) {
	store := natstest.R1(t).Store(0)
	for answers, want := range map[events.Stream]bool{events.StreamFleet: true, events.StreamMail: false} {
		got := broker.HearsLeader(store, func() error {
			if _, err := store.Stream(answers).Info(t.Context()); err != nil {
				t.Fatal(err)
			}
			return events.ErrUnavailable
		})
		if got != want {
			t.Errorf("while %s answers another caller: got %v", answers, got)
		}
	}
}
