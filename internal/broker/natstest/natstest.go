// Package natstest gives tests real brokers in this process: one server (R1) or
// a cluster of three (R3), in temporary directories.
//
// Servers stop when the test ends. Stopping one is a clean shutdown; what a
// kill -9 does needs a process of its own.
package natstest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// Leaks are goroutines that nats-server itself leaves behind now and then, when
// a server is shut down while its streams still come up: those of a file store that
// is never closed. Everything else that outlives a test is the test's.
func Leaks() []goleak.Option {
	const server = "github.com/nats-io/nats-server/v2/server"
	return []goleak.Option{
		goleak.IgnoreAnyFunction(server + ".(*fileStore).flushStreamStateLoop"),
		goleak.IgnoreAnyFunction(server + ".(*msgBlock).flushLoop"),
		goleak.IgnoreAnyFunction(server + ".(*consumerFileStore).flushLoop"),
		goleak.IgnoreAnyFunction(server + "/ats.Register.func1"),
	}
}

// Prefix is the subject prefix of every test fleet.
const Prefix = "crewlet"

// ready bounds how long a test waits for its brokers.
const ready = 60 * time.Second

// Brokers are the servers of one test.
type Brokers struct {
	tb       testing.TB
	replicas int
	configs  []server.Config
	servers  []*server.Server // nil where stopped
}

// R1 starts one server that keeps a single copy.
func R1(tb testing.TB) *Brokers {
	tb.Helper()
	b := &Brokers{tb: tb, replicas: 1, servers: make([]*server.Server, 1), configs: []server.Config{{
		Name: "n1", StoreDir: filepath.Join(tb.TempDir(), "n1"), Prefix: Prefix, Listen: FreePorts(tb, 1)[0], Secret: "s3cret",
	}}}
	b.startAll()
	return b
}

// R3 starts three servers that keep three copies.
func R3(tb testing.TB) *Brokers {
	tb.Helper()
	return r3(tb, broker.Certificates{})
}

// R3Encrypted is R3 with certificates on all listeners.
func R3Encrypted(tb testing.TB, certificates broker.Certificates) *Brokers {
	tb.Helper()
	return r3(tb, certificates)
}

func r3(tb testing.TB, certificates broker.Certificates) *Brokers {
	tb.Helper()
	b := &Brokers{tb: tb, replicas: 3, servers: make([]*server.Server, 3)}
	clients, ports := FreePorts(tb, 3), FreePorts(tb, 3)
	routes := make([]string, len(ports))
	for i, addr := range ports {
		routes[i] = "nats-route://" + addr
	}
	dir := tb.TempDir()
	for i, addr := range ports {
		name := fmt.Sprintf("n%d", i+1)
		b.configs = append(b.configs, server.Config{
			Name: name, StoreDir: filepath.Join(dir, name), Prefix: Prefix, Listen: clients[i], Secret: "s3cret",
			Cluster: &server.ClusterConfig{Name: "acme", Listen: addr, Routes: routes}, Certificates: certificates,
		})
	}
	b.startAll()
	return b
}

func (b *Brokers) startAll() {
	b.tb.Helper()
	b.tb.Cleanup(func() {
		for i := range b.servers {
			b.Stop(i)
		}
	})
	for i := range b.servers {
		b.Start(i)
	}
}

// FreePorts finds addresses, of ports in a row, that nothing else listens on until the
// test ends, also while its servers are stopped.
func FreePorts(tb testing.TB, n int) []string {
	tb.Helper()
	ctx, release := context.WithCancel(context.WithoutCancel(tb.Context())) // after the cleanups that stop the servers
	tb.Cleanup(release)
	addrs, err := launcher.FreeAddrs(ctx, n)
	if err != nil {
		tb.Fatal(err)
	}
	return addrs
}

// Start starts server i, again after Stop, on its old directory.
func (b *Brokers) Start(i int) {
	b.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), ready)
	defer cancel()
	s, err := server.Start(ctx, b.configs[i])
	if err != nil {
		b.tb.Fatalf("start server %d: %v", i, err)
	}
	b.servers[i] = s
}

// Stop shuts server i down; it does nothing where it is stopped.
func (b *Brokers) Stop(i int) {
	if s := b.servers[i]; s != nil {
		s.Shutdown()
		b.servers[i] = nil
	}
}

// Change starts server i again with other settings.
func (b *Brokers) Change(i int, change func(*server.Config)) {
	b.tb.Helper()
	b.Stop(i)
	change(&b.configs[i])
	b.Start(i)
}

// Len is the number of servers.
func (b *Brokers) Len() int { return len(b.servers) }

// Server returns server i.
func (b *Brokers) Server(i int) *server.Server { return b.servers[i] }

// Route is where server i listens for the others of its cluster.
func (b *Brokers) Route(i int) string { return b.configs[i].Cluster.Listen }

// Config is what Store opens with.
func (b *Brokers) Config() broker.Config {
	return broker.Config{Prefix: Prefix, Replicas: b.replicas, LeaseTTL: 3 * time.Second}
}

// Conn opens a node's connection to server i over TCP; it closes with the test
// unless it was handed to Open.
func (b *Brokers) Conn(i int) *broker.Conn {
	b.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), ready)
	defer cancel()
	conn, err := broker.Connect(ctx, broker.ConnectConfig{
		Name: b.tb.Name(), URLs: []string{b.servers[i].NodeURL()}, Certificates: b.configs[i].Certificates, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		b.tb.Fatalf("connect to server %d: %v", i, err)
	}
	return conn
}

// Store opens the fleet's streams over a connection to server i, creating them
// the first time. It then waits until every running server has them. It closes with the test.
func (b *Brokers) Store(i int) *broker.JetStream {
	b.tb.Helper()
	return b.StoreWith(i, b.Config())
}

// StoreWith is Store with a configuration of the test's own.
func (b *Brokers) StoreWith(i int, cfg broker.Config) *broker.JetStream {
	b.tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), ready)
	defer cancel()

	founding := !b.stores(i, cfg.Prefix, events.StreamFleet)
	store, err := broker.Open(ctx, b.Conn(i), cfg)
	if err != nil {
		b.tb.Fatalf("open the store on server %d: %v", i, err)
	}
	b.tb.Cleanup(func() { _ = store.Close() })

	if founding && b.Len() > 1 && cfg.Replicas == b.Len() {
		b.awaitStreams(cfg.Prefix)
	}

	return store
}

// awaitStreams waits until every running server has created the streams of a new fleet. Open returns once a majority
// has. If the cluster's leader is not among those, it answers reads with "stream not found", and its answer can arrive
// before the right one. A node asks again, but most tests ask only once.
func (b *Brokers) awaitStreams(prefix string) {
	b.tb.Helper()

	for i, server := range b.servers {
		if server == nil {
			continue
		}

		for _, st := range streams.At(level.Base) {
			what := fmt.Sprintf("server %d has the stream %s", i, st)
			poll.Until(b.tb, ready, 10*time.Millisecond, what, func() bool { return b.stores(i, prefix, st) })
		}
	}
}

// stores reports whether server i has created a stream. It looks at the disk, because a client cannot choose which
// server answers a request.
func (b *Brokers) stores(i int, prefix string, st events.Stream) bool {
	b.tb.Helper()

	pattern := "jetstream/*/streams/" + streamName(b.tb, prefix, st) + "/meta.inf"
	found, err := fs.Glob(os.DirFS(b.configs[i].StoreDir), pattern)
	if err != nil {
		b.tb.Fatal(err)
	}

	return len(found) > 0
}

// Recreate deletes a stream and makes it anew, empty, as an operator might by
// mistake.
func (b *Brokers) Recreate(tb testing.TB, cfg broker.Config, st events.Stream) {
	tb.Helper()
	name := streamName(tb, cfg.Prefix, st)
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		old, err := js.Stream(ctx, name)
		if err != nil {
			return err
		}
		if err := js.DeleteStream(ctx, name); err != nil {
			return err
		}
		_, err = js.CreateStream(ctx, old.CachedInfo().Config)
		return err
	})
}

// Delete deletes every stream of a prefix. The replicas of a stream keep each other
// busy until it is deleted, even if no test uses it.
func (b *Brokers) Delete(tb testing.TB, cfg broker.Config) {
	tb.Helper()
	b.keepStreamDirs(tb)
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		names := js.StreamNames(ctx, jetstream.WithStreamListSubject(cfg.Prefix+".>"))
		for name := range names.Name() {
			if err := js.DeleteStream(ctx, name); err != nil {
				return err
			}
		}
		return names.Err()
	})
}

// keepStreamDirs keeps the servers' directories of streams from ever being empty. A server removes an empty one
// in the background, and a stream that is created at that moment fails. At its start it takes a name that begins with
// a dot for the remains of a deleted stream, and removes it.
func (b *Brokers) keepStreamDirs(tb testing.TB) {
	tb.Helper()
	for _, c := range b.configs {
		dirs, err := fs.Glob(os.DirFS(c.StoreDir), "jetstream/*/streams")
		for _, dir := range dirs {
			err = errors.Join(err, os.WriteFile(filepath.Join(c.StoreDir, dir, ".keep"), nil, 0o600))
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
}

// Reconfigure changes a stream's settings, as an operator might by mistake. Nodes
// that are connected go on with the stream as it is then; one that opens it
// compares.
func (b *Brokers) Reconfigure(tb testing.TB, cfg broker.Config, st events.Stream, change func(*jetstream.StreamConfig)) {
	tb.Helper()
	name := streamName(tb, cfg.Prefix, st)
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		s, err := js.Stream(ctx, name)
		if err != nil {
			return err
		}
		now := s.CachedInfo().Config
		change(&now)
		_, err = js.UpdateStream(ctx, now)
		return err
	})
}

// RefuseBatches makes the brokers refuse every batch that is written to a stream; allow ends it. A limit to
// the size of messages would refuse single writes too, but the server words that refusal from settings that it
// reads without a lock.
func (b *Brokers) RefuseBatches(tb testing.TB, st events.Stream) (allow func()) {
	tb.Helper()
	let := func(batches bool) {
		b.Reconfigure(tb, broker.Config{Prefix: Prefix}, st, func(c *jetstream.StreamConfig) { c.AllowAtomicPublish = batches })
	}
	let(false)
	return func() { let(true) }
}

// admin does what the product itself never does, over a connection of its own
// to the first server that runs.
func (b *Brokers) admin(tb testing.TB, do func(context.Context, jetstream.JetStream) error) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), ready)
	defer cancel()
	for _, s := range b.servers {
		if s == nil {
			continue
		}
		nc, err := nats.Connect(s.NodeURL(), nats.Timeout(ready))
		if err != nil {
			tb.Fatal(err)
		}
		defer nc.Close()
		js, err := jetstream.New(nc)
		if err == nil {
			err = do(ctx, js)
		}
		if err != nil {
			tb.Fatal(err)
		}
		return
	}
}

func streamName(tb testing.TB, prefix string, st events.Stream) string {
	tb.Helper()
	subjects, err := events.NewSubjects(prefix)
	if err != nil {
		tb.Fatal(err)
	}
	return subjects.StreamName(st)
}

// Leader is the server that leads a stream of a cluster. While one is elected there is
// none for a moment.
func (b *Brokers) Leader(tb testing.TB, st events.Stream) int {
	tb.Helper()
	leader := -1
	poll.Until(tb, ready, 100*time.Millisecond, fmt.Sprint("a server leads ", st), func() bool {
		name := ""
		b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
			s, err := js.Stream(ctx, streamName(tb, Prefix, st))
			if err == nil && s.CachedInfo().Cluster != nil {
				name = s.CachedInfo().Cluster.Leader
			}
			return err
		})
		leader = slices.IndexFunc(b.configs, func(c server.Config) bool { return c.Name == name })
		return leader >= 0
	})
	return leader
}

// Consumers counts a stream's consumers.
func (b *Brokers) Consumers(tb testing.TB, cfg broker.Config, st events.Stream) (n int) {
	tb.Helper()
	name := streamName(tb, cfg.Prefix, st)
	b.admin(tb, func(ctx context.Context, js jetstream.JetStream) error {
		s, err := js.Stream(ctx, name)
		if err == nil {
			n = s.CachedInfo().State.Consumers
		}
		return err
	})
	return n
}
