package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// BackupStopped writes a backup of a single node that does not run.
func BackupStopped(ctx context.Context, cfg nodeconfig.Config, w io.Writer) error {
	if cfg.Clustered() {
		return exitcode.Usagef("--config reads a stopped single node; to back up a cluster, start it and name one of its nodes with --addr")
	}
	defer subprocess.PrivateFiles()()
	m := offline(cfg)
	defer m.close()
	if m.embedded() {
		if _, err := os.Stat(m.serverConfig().StoreDir); err != nil {
			return fmt.Errorf("data_dir %s has no log to back up: %w; run the command in the node's working directory, or name its --data-dir", cfg.DataDir, err)
		}
		if err := m.lockDir(ctx); errors.As(err, new(*broker.LockedError)) {
			return fmt.Errorf("a node is using data_dir %s; name it with --addr instead of --config, or stop it", cfg.DataDir)
		} else if err = cmp.Or(err, m.refuseUnfinished(ctx)); err != nil {
			return err
		}
	}
	conn, err := m.connectOffline(ctx, false)
	if err != nil {
		return err
	}
	store, err := broker.Open(ctx, conn, broker.Config{Prefix: cfg.Stream.Prefix, Replicas: cfg.Stream.Replicas, LeaseTTL: cfg.TTL(), MustExist: true})
	if errors.Is(err, events.ErrNotFound) {
		return fmt.Errorf("there is no fleet with the stream prefix %q to back up; check stream.prefix and data_dir", cfg.Stream.Prefix)
	} else if err != nil {
		return err
	}
	defer store.Close()
	self, err := mintIncarnation(cfg.Node.ID)
	if err != nil {
		return err
	}

	// A fleet without a company counts as at the floor, but an earlier release has not created the streams of that level for it.
	_, found, err := commands.New(broker.NewLog(store), store.Subjects(), self).Company(ctx)
	if err == nil && !found {
		err = broker.CreateStreams(ctx, store, level.Floor)
	}
	if err != nil {
		return err
	}

	return backup.Source{Store: store, Self: self, Dir: m.spoolDir}.Create(ctx, w, "")
}

// Restore fills the log that cfg names from file. With a nil plan it hosts a replica for another server's restore.
// It tells waiting what it waits for.
func Restore(ctx context.Context, cfg nodeconfig.Config, plan *backup.Plan, file io.Reader, waiting func(string)) (done broker.Restoration, err error) {
	if err := CheckRestore(cfg); err != nil {
		return done, err
	}
	defer subprocess.PrivateFiles()()
	dir := offline(cfg)
	defer dir.close()
	if err := dir.beginRestore(ctx); err != nil {
		return done, err
	}
	m := offline(cfg)
	m.spoolDir = dir.spoolDir
	done, err = m.restore(ctx, plan, file, waiting)
	m.close() // the broker has written everything before the directory is called complete
	if err == nil {
		err = dir.finishRestore()
	}
	if err != nil && errcode.Of(err) == nil {
		err = fmt.Errorf("%w; the restore did not finish: remove the cause and run the same command again", err)
	}
	return done, err
}

func (m *machine) restore(ctx context.Context, plan *backup.Plan, file io.Reader, waiting func(string)) (done broker.Restoration, err error) {
	if plan == nil {
		waiting("for the server that has the file")
	} else if m.Config.Clustered() {
		waiting(fmt.Sprintf("for `tenure backup restore --join` on the other servers: stream.cluster.routes names %d in all", len(m.Config.Stream.Cluster.Routes)))
	}
	conn, err := m.connectOffline(ctx, !m.Config.Clustered())
	if err != nil {
		return done, err
	}
	s := m.Config.Stream
	cfg := broker.Config{Prefix: s.Prefix, Replicas: s.Replicas, Servers: len(s.Cluster.Routes), LeaseTTL: m.Config.TTL(), Timeout: 5 * time.Second}
	if plan != nil {
		cfg.LeaseTTL = max(cfg.LeaseTTL, plan.LeaseTTL())
	}
	to, err := broker.NewRestorer(conn, cfg)
	if err != nil {
		return done, err
	}
	defer to.Close()
	ctx, stop := m.server.WhileWritable(ctx)
	defer stop()
	defer func() { err = cmp.Or(context.Cause(ctx), err) }()
	if plan == nil {
		return to.Join(ctx)
	}
	if err := to.Begin(ctx); err != nil {
		return done, err
	}
	if err := plan.Load(ctx, file, to, m.spoolDir); err != nil {
		return done, err
	}
	if cfg.Replicas > 1 {
		waiting("until every replica is complete")
	}
	return plan.Restoration, to.Commit(ctx)
}

// offline returns a machine for work on the log without a node.
func offline(cfg nodeconfig.Config) *machine {
	return &machine{Given: Given{Config: cfg, Log: slog.New(slog.DiscardHandler)}}
}

func (m *machine) embedded() bool { return m.Config.Stream.Type == nodeconfig.StreamEmbedded }

func (m *machine) inDataDir(name string) string { return filepath.Join(m.Config.DataDir, name) }

func (m *machine) lockDir(ctx context.Context) error {
	lock, err := broker.LockDir(ctx, m.Config.DataDir, lockWait)
	if err == nil {
		m.spoolDir = spoolDirOf(m.Config.DataDir)
		m.closers = append(m.closers, func() { _ = lock.Release() })
	}
	return err
}

// connectOffline reaches the broker. An embedded one is started without its listener, so that no sender or node
// can connect.
func (m *machine) connectOffline(ctx context.Context, noSync bool) (_ *broker.Conn, err error) {
	if err := logFiles(m.Config.Stream); err != nil {
		return nil, err
	}
	if m.embedded() {
		cfg := m.serverConfig()
		cfg.Listen, cfg.NoSync = "", noSync
		if cfg.Cluster != nil { // only a restore opens a cluster offline
			cfg.Cluster.Join = server.JoinToRestore
		}
		if m.server, err = server.Start(ctx, cfg); err != nil {
			return nil, err
		}
		m.closers = append(m.closers, m.server.Shutdown)
	}
	ctx, cancel := context.WithTimeout(ctx, dialFor)
	defer cancel()
	to := m.toBroker(m.Config.Node.ID + "-backup")
	to.Prefix = "" // or it would change servers in search of FLEET's leader
	return broker.Connect(ctx, to)
}
