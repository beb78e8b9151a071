package node

import (
	"cmp"
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/metrics"
)

const dutyArchive = "archive"

// wireArchive writes the fleet's archive if this node has a key. Every node lists the duty, and reports the archive's age.
func (n *Node) wireArchive() module {
	hasKey := n.Archive.Key != nil
	writer := &archiver.Archiver{Target: n.Archive, Broker: n.bulkLog(), Seals: n.shell, Log: n.Log}
	watch := &archiver.Watch{Seals: n.shell, On: func() bool { return n.company().Archive != nil }}

	m := module{
		duties: []duty.Duty{{
			Name: dutyArchive, Every: cmp.Or(n.Config.Archive.Tick, nodeconfig.Default().Archive.Tick),
			Tick: writer.Tick, Ready: func() bool { return hasKey },
		}},
		metrics: func(*metrics.State) { n.Metrics.ReadArchive(watch.On, watch.Age) },
	}
	if n.Metrics != nil {
		m.loops = []task{watch.Run}
	}
	if hasKey {
		m.aroundDuties = func(ctx context.Context, run task) error {
			defer writer.Finish(ctx) // the duties end after the node has released its seats
			return run(ctx)
		}
	}

	return m
}

// openArchive does not reach a bucket, so a node starts during the store's outage.
func (m *machine) openArchive(context.Context) (err error) {
	if m.Config.Archive.Store != "" {
		m.Archive, err = archiveTarget(m.Config)
	}
	return err
}

func archiveTarget(cfg nodeconfig.Config) (archiver.Target, error) {
	key, err := archive.LoadKey(cfg.Archive.KeyFile)
	if err != nil {
		return archiver.Target{}, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("archive.key_file: %w", err)}
	}
	store, err := openStore("archive.store", cfg.Archive.Store, cfg.S3)
	return archiver.Target{Store: store, Key: key}, err
}
