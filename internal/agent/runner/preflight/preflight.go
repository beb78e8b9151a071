// Package preflight keeps a seat off a node where its agent cannot work, because a program, a user or a secret is
// missing. Otherwise the seat's turns would fail one after the other until their mail had no attempts left.
package preflight

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Deps are what a Checker works with.
type Deps struct {
	// Company returns the company in force on this node, and its revision.
	Company func() (company.Company, uint64)
	// Check returns what this node lacks to run a seat. It may be slow.
	Check func(ctx context.Context, handle string) error
	// Held lists the seats that this node holds.
	Held func() []string
	// Release starts to release a seat. It refuses with errcode.Moving while the seat comes up or moves.
	Release func(ctx context.Context, handle string) error
	Log     *slog.Logger
}

// Checker is the part of a seat that refuses it if the check fails. It is safe for concurrent use.
type Checker struct {
	deps    Deps
	revised chan struct{} // has a value when the seats of a new revision are to be checked
	warm    sync.Map      // by handle, the revision at which a handoff checked the seat
}

// Pauses before Run checks a seat again that was coming up or moving. They double, because a check may ask a vault,
// and a seat that moves may wait for a long turn.
const (
	firstBackoff = 2 * time.Second
	maxBackoff   = time.Minute
)

// New returns a Checker. Revisions are checked only while its Run runs.
func New(deps Deps) *Checker { return &Checker{deps: deps, revised: make(chan struct{}, 1)} }

// Name implements component.Part.
func (*Checker) Name() string { return "agent" }

// Warm implements component.Part.
func (c *Checker) Warm(ctx context.Context, handle string) error {
	_, revision := c.deps.Company()
	if err := c.deps.Check(ctx, handle); err != nil {
		return err
	}
	c.warm.Store(handle, revision)
	context.AfterFunc(ctx, func() { c.warm.Delete(handle) })
	return nil
}

// Up implements component.Part.
func (c *Checker) Up(ctx context.Context, held component.Held) error {
	handle := held.Tenure.Lease.ID
	_, revision := c.deps.Company()
	if at, warm := c.warm.LoadAndDelete(handle); warm && at == revision {
		return nil // asking a vault for secrets takes time, and the seat is unserved meanwhile
	}
	return c.deps.Check(ctx, handle)
}

// Down implements component.Part.
func (*Checker) Down(context.Context, string, component.Mode) error { return nil }

// Applied has Run check the seats of a new revision.
func (c *Checker) Applied() {
	select {
	case c.revised <- struct{}{}:
	default: // it will
	}
}

// Run releases the seats whose agents a new revision changed, if they cannot work here. It leaves the others
// alone: while a vault does not answer, each seat would fail the check, on every node.
func (c *Checker) Run(ctx context.Context) error {
	last, revision := c.deps.Company()
	var changed []string
	pause := firstBackoff
	for {
		var again <-chan time.Time
		if len(changed) > 0 {
			again = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-c.revised:
			pause = firstBackoff
		case <-again:
			pause = timing.Double(pause, firstBackoff, maxBackoff)
		}
		if now, at := c.deps.Company(); at != revision {
			changed = append(changed, company.Diff(last, now).Changed...)
			last, revision = now, at
		}
		changed = c.recheck(ctx, changed)
	}
}

// recheck releases the changed seats that this node holds and cannot run. It returns those that it cannot release
// yet, because they are coming up or moving.
func (c *Checker) recheck(ctx context.Context, changed []string) (busy []string) {
	slices.Sort(changed)
	for _, handle := range c.deps.Held() {
		if _, is := slices.BinarySearch(changed, handle); !is {
			continue
		}
		missing := c.deps.Check(ctx, handle)
		if missing == nil || ctx.Err() != nil {
			continue
		}
		err := c.deps.Release(ctx, handle)
		if refused := errcode.Of(err); refused != nil && refused.Code == errcode.Moving {
			busy = append(busy, handle)
		}
		if err == nil {
			c.deps.Log.Error("seat_agent_missing", "seat", handle, "err", missing, "do", "correct the company document or this node; the seat goes to a node that can run its agent")
		}
	}
	return busy
}
