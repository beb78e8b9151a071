package duty

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/commands"
)

// Hold claims the worker lease of that name, calls fn, and releases the lease.
// fn's context ends when the lease is lost. If another process holds it, the
// error is an *aggregates.HeldError. Run renews the lease, and the caller must
// not hold one name twice at once.
func (r *Runner) Hold(ctx context.Context, name string, fn func(context.Context, commands.Tenure) error) error {
	t, err := r.claim(ctx, name)
	if err != nil {
		return err
	}
	defer r.release(ctx, name)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(t.ctx, func() { cancel(errLost) })() //nolint:contextcheck // the term ends independently of the caller
	r.mu.Lock()
	tenure := t.tenure
	r.mu.Unlock()
	return fn(ctx, tenure)
}

// Lasts returns how much longer the lease of that name is provably this node's; 0 if it is not.
func (r *Runner) Lasts(name string) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.held[name]; t != nil {
		return max(0, r.left(t))
	}
	return 0
}
