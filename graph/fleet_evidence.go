package graph

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/generated"
	"github.com/seat-tenure/tenure/graph/model"
)

// Archive reads the newest seal.
func (f fleetResolver) Archive(ctx context.Context, _ *model.Fleet) (*model.Archive, error) {
	r := readingOf(ctx)
	known, err := r.roster()
	if err != nil {
		return nil, err
	}
	switch c, found := f.deps.Company.Company(); {
	case !found && known.newest > 0:
		return nil, model.Unavailablef("this node has not applied the company yet, so it cannot tell whether that has an archive")
	case c.Archive == nil:
		return nil, nil
	}

	newest, err := r.newestOn(ctx, f.deps.Subjects.Archive())
	if err != nil {
		return nil, err
	}
	seal, _ := newest.Event.(events.ArchiveSealed)
	if seal.Head == "" {
		return &model.Archive{}, nil
	}

	return &model.Archive{Head: &seal.Head, WrittenAt: &seal.Time, Age: new(f.deps.ageOf(seal.Time))}, nil
}

// Backup reads the record of the newest backup.
func (f fleetResolver) Backup(ctx context.Context, _ *model.Fleet) (*model.Backup, error) {
	newest, err := readingOf(ctx).newestOn(ctx, f.deps.Subjects.Backups())
	taken, found := newest.Event.(events.BackupTaken)
	if err != nil || !found {
		return nil, err
	}
	return &model.Backup{TakenAt: taken.TakenAt, Age: f.deps.ageOf(taken.TakenAt), Chain: taken.Chain}, nil
}

// TokenFiles compares the nodes' files of tokens.
func (f fleetResolver) TokenFiles(ctx context.Context, _ *model.Fleet) (*model.TokenFiles, error) {
	if f.deps.CompareTokens == nil {
		return nil, nil
	}
	c, err := f.deps.CompareTokens(ctx)
	if err != nil {
		return nil, err
	}
	return &model.TokenFiles{Same: orEmpty(c.Same), Different: orEmpty(c.Different), Unknown: orEmpty(c.Unknown)}, nil
}

// ageOf is never negative, although t is by another clock.
func (d *Deps) ageOf(t time.Time) time.Duration {
	return max(d.present().Sub(t), 0).Truncate(time.Second)
}

func evidenceCosts(c *generated.ComplexityRoot) {
	c.Fleet.Archive = func(child int) int { return child + costLogRead }
	c.Fleet.Backup = c.Fleet.Archive
	c.Fleet.TokenFiles = func(child int) int { return child + costNodes*costLogRead }
}
