package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/projections"
)

const dutyBackup = "backup"

// wireBackups takes backups on request and on a schedule, and pauses this node's writes for those of other nodes.
func (n *Node) wireBackups() (backups, module) {
	source := backup.Source{Store: n.bulkLog(), Self: n.self, Dir: n.spoolDir}
	b := backups{n, backup.NewService(source, &n.gate, n.bus, n.unlapsedNodes)}

	cfg := n.Config.Backup
	defaults := nodeconfig.Default().Backup
	store, unusable := backupStore(n.Config)
	schedule := &backup.Schedule{
		Broker: n.Store, Gate: &n.gate, Deliver: b.service.Deliver, Log: n.Log,
		Store: store, Recipients: cfg.Recipients, Every: cmp.Or(cfg.Tick, defaults.Tick), Keep: cmp.Or(cfg.Keep, defaults.Keep),
	}
	tick := schedule.Tick
	if unusable != nil { // a node that was assembled without checkBackups
		tick = func(context.Context) error { return unusable }
	}

	m := module{
		duties:  []duty.Duty{{Name: dutyBackup, Every: schedule.Interval(), Tick: tick, Ready: func() bool { return cfg.Store != "" }}},
		api:     func(d *graph.Deps) { d.Backup = b.take },
		metrics: func(*metrics.State) { n.Metrics.ReadBackups(schedule.Status) },
	}
	if n.Metrics != nil {
		m.loops = []task{schedule.Watch}
	}

	return b, m
}

// openStore returns the store at the location that a setting names, or nil if it names none. It does not reach a bucket.
func openStore(setting, location string, s3 nodeconfig.S3Section) (objectstore.Store, error) {
	if location == "" {
		return nil, nil
	}
	store, err := objectstore.New(location, objectstore.S3(s3))
	if err != nil {
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("%s: %w", setting, err)}
	}
	return store, nil
}

func backupStore(cfg nodeconfig.Config) (objectstore.Store, error) {
	return openStore("backup.store", cfg.Backup.Store, cfg.S3)
}

func (m *machine) checkBackups(context.Context) error {
	_, err := backupStore(m.Config)
	return err
}

// checkStores says what keeps a node from using the stores of backups and of the archive.
func checkStores(cfg nodeconfig.Config) error {
	if _, err := backupStore(cfg); err != nil || cfg.Archive.Store == "" {
		return err
	}
	_, err := archiveTarget(cfg)
	return err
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
	return &exitcode.Error{Code: exitcode.Wedged, Err: broker.ErrRestored}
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
