package node_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// onlyInFull leaves a test to `make ci-full ONLY=cases` that the stage of `make ci` has no time
// for; a shorter form of its case is elsewhere.
func onlyInFull(t *testing.T) {
	t.Helper()
	if !fleettest.Full {
		t.Skip("run make ci-full ONLY=cases")
	}
}

// hosted is a whole node of the product in this process: what it holds can be asked for
// without a client. boot starts one in virtual time; only what needs real brokers, sockets,
// files or figures is started with hostNode.
type hosted struct {
	*node.Node
	logs *fleettest.Log
	stop func()         // as SIGTERM does, and waits until the node has ended
	twin *nodetest.Node // nil unless it runs in virtual time
}

// newFleet is a broker in memory for nodes in a bubble. Leases last as long as the
// product's.
func newFleet(t *testing.T) *seattest.Fleet { return seattest.New(t, nodeconfig.Default().TTL()) }

// boot starts a node in the bubble of f, runs it until the test ends, and returns once it is
// assembled. Its turns take a moment, so that what happens to seats meets some in flight.
// change, unless nil, may change what it is assembled from.
func boot(t *testing.T, f *seattest.Fleet, id string, doc []byte, change func(*node.Given)) *hosted {
	t.Helper()
	h := &hosted{logs: fleettest.NewLog()}
	h.twin = nodetest.Start(t.Context(), f, id, func(n *nodetest.Node, g *node.Given) {
		g.Log, g.Company = logInto(h.logs), document(doc)
		g.API, g.Metrics = memoryAPI(t, n.Conn), metrics.New("")
		g.Runner = func(company.Role) runner.Runner { return runner.Echo{Delay: 200 * time.Millisecond} }
		if change != nil {
			change(g)
		}
	})
	h.stop = sync.OnceFunc(func() {
		if err := h.twin.Stop(); err != nil {
			t.Errorf("node %s ended: %v", id, err)
		}
	})
	h.untilTheEnd(t, id)
	f.Until(func() bool { return h.twin.Up() != nil })
	h.Node = h.twin.Up()
	return h
}

// hostedConfig is a node of a fleet on these brokers. Its leases last as long as the
// product's, so that a busy machine costs it none: a test in which one is to lapse
// asks for lapsing.
func hostedConfig(tb testing.TB, id string, urls ...string) nodeconfig.Config {
	cfg := nodeconfig.Default()
	cfg.Node.ID, cfg.DataDir = id, tb.TempDir()
	cfg.Stream.Type, cfg.Stream.URLs = nodeconfig.StreamExternal, urls
	cfg.Coordination.Type = nodeconfig.CoordinationEmbeddedKV
	cfg.Seat.SweepInterval = time.Second
	cfg.API.Listen = "127.0.0.1:0"
	return cfg
}

// lapsing is that node with the shortest leases that there are.
func lapsing(cfg nodeconfig.Config) nodeconfig.Config {
	cfg.Coordination.LeaseTTLSeconds = nodeconfig.MinTTLSeconds
	return cfg
}

// hostNode boots a node on this machine and runs it until the test ends.
func hostNode(tb testing.TB, cfg nodeconfig.Config, doc []byte) *hosted {
	tb.Helper()
	return hostNodeWith(tb, cfg, doc, func(*node.Node) {})
}

// hostNodeWith is hostNode. change may change the node before it runs.
func hostNodeWith(tb testing.TB, cfg nodeconfig.Config, doc []byte, change func(*node.Node)) *hosted {
	tb.Helper()
	h := &hosted{logs: fleettest.NewLog()}
	n, err := node.Boot(tb.Context(), cfg, logInto(h.logs), document(doc), "")
	if err != nil {
		tb.Fatal(err)
	}
	h.Node = n.Node
	change(n.Node)
	ctx, end := context.WithCancel(context.WithoutCancel(tb.Context()))
	var running sync.WaitGroup
	running.Go(func() {
		if err := n.Run(ctx); err != nil {
			tb.Errorf("node %s ended: %v", cfg.Node.ID, err)
		}
	})
	h.stop = func() { end(); running.Wait() }
	h.untilTheEnd(tb, cfg.Node.ID)
	return h
}

// untilTheEnd stops the node when the test ends, and shows its log if that failed.
func (h *hosted) untilTheEnd(tb testing.TB, id string) {
	tb.Cleanup(func() {
		h.stop()
		if tb.Failed() {
			all, _ := h.logs.From(0)
			tb.Logf("log of %s:\n%s", id, strings.Join(all[max(0, len(all)-200):], "\n"))
		}
	})
}

func document(doc []byte) *roster.Document {
	if doc == nil {
		return nil
	}
	return &roster.Document{Name: "company.yaml", Text: doc}
}

func logInto(to *fleettest.Log) *slog.Logger {
	return slog.New(slog.NewTextHandler(&lineWriter{to: to}, &slog.HandlerOptions{Level: slog.LevelInfo}))
}

// held counts the seats that the node admits turns on.
func (h *hosted) held() int { return admits(h.Node) }

func admits(node *node.Node) (n int) {
	for _, handle := range node.Host().Held() {
		if _, err := node.Host().MayStart(handle); err == nil {
			n++
		}
	}
	return n
}

// lineWriter splits what a log handler writes into lines.
type lineWriter struct {
	mu   sync.Mutex
	rest []byte
	to   *fleettest.Log
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rest = append(w.rest, p...)
	for {
		line, rest, whole := bytes.Cut(w.rest, []byte("\n"))
		if !whole {
			return len(p), nil
		}
		w.to.Add(string(line))
		w.rest = rest
	}
}

// awaitShares waits until the nodes hold that many seats, all admitted.
func awaitShares(tb testing.TB, limit time.Duration, nodes []*hosted, want ...int) time.Duration {
	tb.Helper()
	return fleettest.Eventually(tb, limit, fmt.Sprintf("the nodes hold %v", want), func() bool {
		got := make([]int, len(nodes))
		for i, n := range nodes {
			got[i] = n.held()
		}
		return slices.Equal(got, want)
	})
}

// awaitEven waits until the nodes hold that many seats in even shares, all admitted:
// a fleet at rest. Before, what one gives up to another that came late is claimed
// there, whatever else happens.
func awaitEven(tb testing.TB, limit time.Duration, nodes []*hosted, seats int) {
	tb.Helper()
	fleettest.Eventually(tb, limit, fmt.Sprintf("%d nodes hold %d seats in even shares", len(nodes), seats), func() bool {
		for _, n := range nodes {
			if held := n.held(); held < seats/len(nodes) || held > (seats+len(nodes)-1)/len(nodes) {
				return false
			}
		}
		return admitting(nodes) == seats
	})
}

// history is fleettest.History, through the node's own connection.
func (h *hosted) history(tb testing.TB, streams ...events.Stream) []events.Recorded {
	tb.Helper()
	return fleettest.History(tb, h.Store, streams...)
}

// percentile is the p-th of durations, by rank.
func percentile(all []time.Duration, p int) time.Duration {
	if len(all) == 0 {
		return 0
	}
	sorted := slices.Clone(all)
	slices.Sort(sorted)
	return sorted[min(len(sorted)-1, (len(sorted)*p+99)/100)]
}
