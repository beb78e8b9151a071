package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/fleet/restart"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
)

// lockWait is how long a start waits for a predecessor that is still stopping.
const lockWait = 10 * time.Second

// machine has what a node takes from the machine that it runs on: its directory, its port, the log
// and the views.
type machine struct {
	Given
	runs    restart.Record
	closers []func() // in the order in which they were opened
	renew   []func() // each reads a file again that may have been renewed
	up      func()   // leaves the API's port to the node

	streamTLS *tls.Config // see loadStreamTLS; nil before it
}

// open opens everything, or leaves nothing behind. The directory's lock comes before any store, and
// the port before the log, since a port in use is the commonest failure.
func open(ctx context.Context, cfg nodeconfig.Config, doc *roster.Document, log *slog.Logger) (*machine, error) {
	mint := func() (events.Incarnation, error) { return mintIncarnation(cfg.Node.ID) }
	m := &machine{Given: Given{Config: cfg, Company: doc, Mint: mint, Log: log, Now: clock.System, Secrets: secret.Vault(cfg.Secrets)}, up: func() {}}
	for _, step := range []func(context.Context) error{m.openArchive, m.checkBackups, m.openDir, m.refuseUnfinished, m.listen, m.listenForHooks, m.openGateway, m.openModels, m.openTracing, m.startWitness, m.openLog, m.adoptRestore, m.openViews, m.awaitWitness} {
		if err := step(ctx); err != nil {
			m.close()
			return nil, err
		}
	}
	return m, nil
}

// close closes what was opened, the newest first; the directory's lock last.
func (m *machine) close() {
	for _, closer := range slices.Backward(m.closers) {
		closer()
	}
	m.closers = nil
}

func (m *machine) openDir(ctx context.Context) error {
	dir, err := openDataDir(ctx, m.Config.DataDir, lockWait, m.Log)
	if err != nil {
		return err
	}
	m.DataDir, m.spoolDir = dir.ID, spoolDirOf(m.Config.DataDir)
	m.usageSnapshot = m.inDataDir("usage.snapshot")
	m.conversationFiles = m.inDataDir(conversationsDir)
	m.closers = append(m.closers, dir.release)
	if err := MakePrivate(m.Config.DataDir, m.Log); err != nil {
		return err
	}
	if m.Started, err = subprocess.OpenStarted(filepath.Join(m.Config.DataDir, "started")); err != nil {
		return fmt.Errorf("data_dir %s: %w", m.Config.DataDir, display.PathError(err))
	}
	ended, err := subprocess.SweepLeftovers(ctx, m.Started, dir.ID)
	m.findPredecessors(dir, err == nil)
	if ended > 0 {
		m.Log.Warn("leftover_children_ended", "processes", ended)
	}
	if errors.Is(err, subprocess.ErrAlive) {
		m.Log.Error("leftover_children_alive", "err", err)
		return nil // their seats cannot be served here; the others can
	}
	if err == nil {
		m.removeOld(ctx)
	}
	return err
}

// removeOld removes what the programs of a dead node left. The embedded broker measures the free disk only once,
// when it starts, and refuses all writes with too little: it waits a while for the removal.
func (m *machine) removeOld(ctx context.Context) {
	old := &removal{}
	old.start(moveLeftovers(filepath.Join(m.Config.DataDir, seatsDir)))
	m.closers = append(m.closers, func() { old.wait(context.WithoutCancel(ctx), removeAtEnd) })
	if m.Config.Stream.Type == nodeconfig.StreamEmbedded {
		old.wait(ctx, removeAtStart)
	}
}

func (m *machine) listen(ctx context.Context) error {
	if !slices.Contains(m.Config.Node.Roles, "api") {
		return nil
	}
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", m.Config.API.Listen)
	if err != nil {
		return fmt.Errorf("api.listen %s: %w; stop what uses it, or choose another address (--listen of dev, --api-listen of run)", m.Config.API.Listen, plainNetError(err))
	}
	m.API = &API{Listener: l}
	m.closers = append(m.closers, func() { _ = l.Close() })
	if err := m.secure(); err != nil {
		return err
	}
	if port, is := l.(*net.TCPListener); is {
		m.whileStarting(ctx, port)
	}
	return nil
}

// openGateway opens the port where agents on this machine find their tools.
func (m *machine) openGateway(ctx context.Context) error {
	if !slices.Contains(m.Config.Node.Roles, events.RoleSeats) {
		return nil
	}
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("a port for the tools of agents: %w", plainNetError(err))
	}
	m.Gateway = gateway.New(l)
	if m.SeatsDir, err = filepath.Abs(filepath.Join(m.Config.DataDir, seatsDir)); err != nil { // agents work elsewhere
		return err
	}
	m.closers = append(m.closers, func() { _ = l.Close() })
	return nil
}

// plainNetError returns the system's own error without what package net adds to it.
func plainNetError(err error) error {
	var op *net.OpError
	if errors.As(err, &op) {
		var call *os.SyscallError
		if errors.As(op.Err, &call) {
			return call.Err
		}
		return op.Err
	}
	return err
}

// openLog starts or reaches the broker and opens the streams.
func (m *machine) openLog(ctx context.Context) error {
	if err := logFiles(m.Config.Stream); err != nil {
		return err
	}
	if err := m.loadStreamTLS(); err != nil {
		return err
	}

	if m.Config.Stream.Type == nodeconfig.StreamEmbedded {
		if k := m.Config.Stream.Cluster; m.Config.Clustered() {
			m.Log.Info("broker_cluster_joining", "cluster", k.Name, "listen", k.Listen, "servers", len(k.Routes), "needed", len(k.Routes)/2+1)
		}
		started, err := server.Start(ctx, m.serverConfig())
		if errors.Is(err, server.ErrOtherLog) || errors.Is(err, server.ErrDamaged) || errors.Is(err, server.ErrNotAdmitted) || errors.Is(err, server.ErrRemoved) {
			return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
		}
		if err != nil {
			return err
		}
		m.server, m.StoreStopped = started, started.StoreStopped
		m.closers = append(m.closers, started.Shutdown)
	}
	dialing, cancel := context.WithTimeout(ctx, dialFor)
	defer cancel()
	c, err := broker.Connect(dialing, m.toBroker(m.Config.Node.ID))
	if err != nil {
		return err
	}
	store, err := m.openStreams(ctx, c)
	if err != nil {
		return err
	}
	m.closers = append(m.closers, func() { _ = store.Close() })
	m.Watchdog = watchdog.New(store.LeaseTTL(), clock.System, os.Stderr, os.Exit)
	m.Store, m.Bus = store, m.toBroker(m.Config.Node.ID+"-operators") // stopping the bus drains its connection
	m.jetStream = store
	m.prepareEstate(store)
	// Neither a flood of mail nor a caller that reads the whole log may cost the node its leases.
	if m.Wakes, err = m.another(dialing, store, "-mail"); err != nil || m.API == nil {
		return err
	}
	m.API.Log, err = m.another(dialing, store, "-exports")
	return err
}

// another returns the store over a further connection to the broker.
func (m *machine) another(ctx context.Context, store *broker.JetStream, name string) (broker.Store, error) {
	c, err := broker.Connect(ctx, m.toBroker(m.Config.Node.ID+name))
	if err != nil {
		return nil, err
	}
	over := store.Over(c)
	m.closers = append(m.closers, func() { _ = over.Close() })
	return over, nil
}

// toBroker is a connection to the server in this process, or to an external one.
func (m *machine) toBroker(name string) broker.ConnectConfig {
	s := m.Config.Stream
	cfg := broker.ConnectConfig{
		Name: name, URLs: s.URLs, Credentials: s.Credentials, Certificates: broker.Certificates(s.TLS),
		Loaded: m.streamTLS, Prefix: s.Prefix, Log: m.Log,
	}
	if m.server != nil { // a nil pointer would make an interface that is not nil
		cfg.Server = m.server
	}

	return cfg
}

// dialFor bounds how long a start waits for an external broker.
const dialFor = 30 * time.Second

func (m *machine) serverConfig() server.Config {
	s := server.Config{
		Name: m.Config.Node.ID, StoreDir: filepath.Join(m.Config.DataDir, "jetstream"),
		Prefix: m.Config.Stream.Prefix, Listen: m.Config.Stream.Listen, Log: m.Log,
		Certificates: broker.Certificates(m.Config.Stream.TLS), Loaded: m.streamTLS, RequireSecret: m.Config.Stream.RequireSecret,
		AcceptDamage: m.Config.Stream.AcceptDamage,
	}
	if m.Config.Clustered() {
		s.Cluster = clusterServer(m.Config.Stream.Cluster)
		s.Cluster.Admit = m.rehearseStart
		// Further nodes connect with it, too.
		_, s.Secret = m.Config.Stream.Cluster.Secret()
	}
	return s
}

func (m *machine) openViews(ctx context.Context) error {
	views, err := badgerstore.Open(ctx, filepath.Join(m.Config.DataDir, "badger"), badgerstore.Options{
		Fleet: m.Config.Stream.Prefix, Streams: followed, Logger: m.Log,
	})
	if err != nil {
		return err
	}
	m.Views = views
	m.closers = append(m.closers, func() { _ = views.Close() })
	return nil
}
