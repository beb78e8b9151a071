package repository

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

const (
	protectPause  = 15 * time.Minute // between fetches, while the settings stay the same
	settingsPause = 5 * time.Second
)

// watchProtect keeps a seat's note up to date. The note stops no work: a path may be protected so that nobody creates it.
func (ps *Pollers) watchProtect(ctx context.Context, handle string) {
	defer ps.notes.Delete(handle)
	var checked *events.RepositorySpec
	var at time.Time

	for running := ps.Unmatched != nil; running; running = retry.Sleep(ctx, settingsPause) {
		if repo := ps.repository(handle); !reflect.DeepEqual(repo, checked) || time.Since(at) >= protectPause {
			ps.notes.Store(handle, ps.protectNote(ctx, repo))
			checked = repo
			at = time.Now()
		}
	}
}

// protectNote leaves out the defaults, which most repositories lack. So it fetches nothing for a role that has only those.
func (ps *Pollers) protectNote(ctx context.Context, repo *events.RepositorySpec) *string {
	if repo == nil {
		return nil
	}
	own := *repo
	if own.Protect = slices.DeleteFunc(slices.Clone(own.Protect), company.ProtectedByDefault); len(own.Protect) == 0 {
		return nil
	}

	switch unmatched, err := ps.Unmatched(ctx, own); {
	case err != nil:
		return new(fmt.Sprintf("it is not known whether each path in protect exists: %v", err))
	case len(unmatched) > 0:
		return new(fmt.Sprintf("nothing on the default branch matches %q in protect; check the spelling", unmatched))
	}

	return nil
}

// Note returns what people should know about the protected paths of a seat here, or nil.
func (ps *Pollers) Note(handle string) *string {
	stored, _ := ps.notes.Load(handle)
	note, _ := stored.(*string)

	return note
}
