package archiver

import (
	"context"
	"sync/atomic"
	"time"
)

// watchEvery is how often a Watch reads the seal, and how long it waits for it.
const watchEvery = 15 * time.Second

// A Watch knows the age of the newest segment, also on a node without a key. Its methods are safe for concurrent use.
type Watch struct {
	Seals Seals
	On    func() bool // whether the company has an archive

	newest atomic.Pointer[time.Time] // nil while it is not known
}

// Run follows the seals until ctx ends. It reads nothing while the archive is off.
func (w *Watch) Run(ctx context.Context) error {
	for {
		w.newest.Store(w.read(ctx))
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(watchEvery):
		}
	}
}

func (w *Watch) read(ctx context.Context) *time.Time {
	if !w.On() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, watchEvery)
	defer cancel()
	seal, _, err := w.Seals.LastSeal(ctx)
	if err != nil || seal.Time.IsZero() {
		return nil
	}
	return &seal.Time
}

// Age does not block. The age is not known before the first segment, while the archive is off, or while the event log
// does not answer.
func (w *Watch) Age() (age time.Duration, known bool) {
	newest := w.newest.Load()
	if newest == nil {
		return 0, false
	}
	return max(0, time.Since(*newest)), true
}
