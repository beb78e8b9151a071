package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// Files in the data directory.
const (
	// restoringFile exists during a restore. It covers the time before FLEET does, when a node would found a new fleet.
	restoringFile = "RESTORING"
	// restoredFile has the id of the restore whose log the node's copies were built from.
	restoredFile = "RESTORED"
)

var errUnfinishedRestore = &exitcode.Error{Code: exitcode.BadConfig, Err: broker.ErrRestoring}

func (m *machine) restoring() bool {
	_, err := os.Lstat(m.inDataDir(restoringFile))
	return err == nil
}

// CheckRestore reports whether a restore may use the node's configuration and data directory. It changes nothing.
func CheckRestore(cfg nodeconfig.Config) error {
	m := offline(cfg)
	if servers := len(cfg.Stream.Cluster.Routes); cfg.Stream.Replicas < servers {
		return &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("stream.replicas: %w; write %d", broker.ErrFewCopies, servers)}
	}
	if err := logFiles(cfg.Stream); err != nil {
		return err
	}
	if !m.embedded() || m.restoring() {
		return nil
	}
	entries, err := os.ReadDir(cfg.DataDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if name := e.Name(); name != "LOCK" && name != "lost+found" && !strings.HasPrefix(name, ".") {
			return errcode.New(errcode.NotEmpty, "data_dir %s is not empty (it has %q); stop its node and move its content aside, or choose another directory", cfg.DataDir, name)
		}
	}
	return err
}

func (m *machine) beginRestore(ctx context.Context) error {
	if !m.embedded() {
		return nil
	}
	if err := m.lockDir(ctx); err != nil {
		return err
	}
	if err := CheckRestore(m.Config); err != nil { // again, under the lock
		return err
	}
	// A server of a cluster keeps its votes, and the streams are deleted through the cluster.
	if !m.Config.Clustered() {
		if err := os.RemoveAll(m.serverConfig().StoreDir); err != nil {
			return err
		}
	}
	if err := os.WriteFile(m.inDataDir(restoringFile), nil, 0o600); err != nil {
		return err
	}

	return durable.Sync(m.Config.DataDir)
}

// finishRestore flushes the stopped broker's files, and only then lets a node use them.
func (m *machine) finishRestore() error {
	if !m.embedded() {
		return nil
	}
	if err := filepath.WalkDir(m.serverConfig().StoreDir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = durable.Sync(path)
		}
		if errors.Is(err, fs.ErrNotExist) { // the broker removes deleted streams in the background
			return nil
		}
		return err
	}); err != nil {
		return err
	}
	return m.clearRestoring()
}

func (m *machine) clearRestoring() error {
	if err := os.Remove(m.inDataDir(restoringFile)); err != nil {
		return err
	}
	return durable.Sync(m.Config.DataDir)
}

// refuseUnfinished stops a single node whose restore was interrupted. A server of a cluster asks the others
// instead, because they may have finished.
func (m *machine) refuseUnfinished(context.Context) error {
	if m.restoring() && !m.Config.Clustered() {
		return errUnfinishedRestore
	}
	return nil
}

// adoptRestore discards the node's copies of the log if they are from before a restore, and says if seats wait because of it.
func (m *machine) adoptRestore(ctx context.Context) error {
	if m.restoring() {
		if err := m.clearRestoring(); err != nil {
			return err
		}
	}
	if wait, _ := backup.SeatsWait(ctx, m.Store); wait { // only a notice: the node starts without it
		m.Log.Info("restored_seats_waiting", "wait", m.Store.LeaseTTL(), "do", "nothing: seats start once the leases that were held at the backup have lapsed")
	}
	r := broker.RestorationOf(m.Store)
	if known, _ := os.ReadFile(m.inDataDir(restoredFile)); r.ID == "" || r.ID == string(known) {
		return nil
	}
	m.Log.Info("log_restored", "taken_at", r.TakenAt, "epoch_floor", r.EpochFloor)
	if err := errors.Join(os.RemoveAll(m.inDataDir("badger")), os.RemoveAll(m.inDataDir(estateDir)), os.RemoveAll(m.inDataDir(conversationsDir))); err != nil {
		return err
	}
	return WriteWhole(m.inDataDir(restoredFile), []byte(r.ID))
}
