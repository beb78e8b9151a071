package repository

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// The pauses between fetches, while the company stays the same.
const (
	protectPause = 15 * time.Minute
	failedPause  = time.Minute
)

// watchProtect keeps a seat's note up to date. The note stops no work: a path may be protected so that nobody creates it.
func (ps *Pollers) watchProtect(ctx context.Context, handle string, revised <-chan struct{}) {
	defer ps.notes.Delete(handle)
	for ps.Unmatched != nil && ctx.Err() == nil {
		note, pause := ps.protectNote(ctx, ps.repository(handle))
		ps.notes.Store(handle, note)

		select {
		case <-time.After(pause):
		case <-revised:
		case <-ctx.Done():
		}
	}
}

// protectNote leaves out the defaults, which most repositories lack. So it fetches nothing for a role that has only those.
func (ps *Pollers) protectNote(ctx context.Context, repo *events.RepositorySpec) (_ *string, pause time.Duration) {
	if repo == nil {
		return nil, protectPause
	}
	own := *repo
	own.Protect = slices.DeleteFunc(slices.Clone(own.Protect), company.ProtectedByDefault)
	if len(own.Protect) == 0 {
		return nil, protectPause
	}

	unmatched, err := ps.Unmatched(ctx, own)
	switch {
	case err != nil:
		return new(fmt.Sprintf("it is not known whether each path in protect exists: %v", err)), failedPause
	case len(unmatched) > 0:
		return new(fmt.Sprintf("nothing on %s matches %q in protect; check the spelling", cmp.Or(repo.Base, "the default branch"), unmatched)), protectPause
	}

	return nil, protectPause
}

// Note returns what people should know about the protected paths of a seat here, or nil.
func (ps *Pollers) Note(handle string) *string {
	stored, _ := ps.notes.Load(handle)
	note, _ := stored.(*string)

	return note
}
