package process

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/backup"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/plain/exit"
	"github.com/seat-tenure/tenure/projections"
)

// wireBackups takes backups, and pauses this node's writes for those of other nodes.
func (n *Node) wireBackups() (backups, module) {
	source := backup.Source{Store: n.bulkLog(), Self: n.self, Dir: n.spoolDir}
	b := backups{n, backup.NewService(source, &n.gate, n.bus, n.unlapsedNodes)}
	return b, module{api: func(d *graph.Deps) { d.Backup = b.take }}
}

// backups takes the fleet's backups, and says what they hold of the estate.
type backups struct {
	n       *Node
	service *backup.Service
}

// spoolDirOf prefers the data directory, because the system's temporary directory is often in memory.
func spoolDirOf(dataDir string) string { return cmp.Or(os.Getenv("TMPDIR"), dataDir) }

func (n *Node) unlapsedNodes() (ids []string, err error) {
	var fleet projections.Fleet
	err = n.view(func(r projections.Reader) (err error) {
		fleet, err = r.Fleet()
		return err
	})
	for _, node := range fleet.Nodes {
		if node.Holder != nil && !(answers{n}).lapsed(node.Holder.Owner) {
			ids = append(ids, node.ID)
		}
	}
	return ids, err
}

func (b backups) take(ctx context.Context, w io.Writer, actor string) error {
	began := time.Now()
	if err := b.service.Create(ctx, w, actor); err != nil {
		b.n.Log.Warn("backup_failed", "actor", actor, "err", err)
		return err
	}
	b.n.Log.Info("backup_taken", "actor", actor, "took", time.Since(began))
	return nil
}

// runLogClock ends the node, and its turns at once, when a sample shows that the log was restored.
func (n *Node) runLogClock(ctx context.Context) error {
	err := n.logClock.Run(ctx)
	if !errors.Is(err, broker.ErrRestored) {
		return err
	}
	n.inboxes.Hurry()
	n.host.Hurry(ctx)
	return &exit.Error{Code: exit.Wedged, Err: broker.ErrRestored}
}

// backupCounts is for how long the newest backup holds the estate's retention floor.
const backupCounts = 30 * 24 * time.Hour

func (b backups) terms(ctx context.Context) (estate.BackupTerms, error) {
	running, err := b.service.Running(ctx) // first, because a backup is recorded before it ends
	if err != nil {
		return estate.BackupTerms{}, err
	}
	newest, err := backup.Newest(ctx, b.n.Store)
	return estate.BackupTerms{Running: running, Taken: time.Since(newest.TakenAt) < backupCounts, Position: newest.Estate}, err
}
