// Package roster keeps a node on the company's newest revision. It applies the document that a
// start brings, knows which agent works on which seat, and registers the mailboxes of new seats;
// the nodes divide that work. When this build cannot read a revision, the node stays on the one
// before. A Keeper may be used from any goroutine.
package roster

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// Deps are what a Keeper works with.
type Deps struct {
	Node     string        // this node's id
	Patience time.Duration // with a retirement that does not move (R8)
	// KeepApplied: Start does not apply a document that lacks changes which somebody has applied.
	KeepApplied bool

	Store    broker.Store
	Shell    *commands.Shell
	Cursors  *commands.Cursors
	Mail     commands.Purger
	Views    *badgerstore.Store
	Copy     func(events.Stream) projections.Copy       // what the view of a stream is worth
	Watched  func() time.Duration                       // of the log clock
	Lapsed   func(events.Incarnation) bool              // that process has certainly lost its presence
	Working  func(what string) (done func())            // watches a piece of work
	Complete func(ctx context.Context, revision uint64) // told when all mailboxes of a revision are registered
	// Accept, unless nil, may reject a revision that this build can read.
	Accept func(revision uint64) error
	Now    clock.Source
	Log    *slog.Logger
}

// Keeper has the company as this node last read it from the log. Mail is routed by it, never
// by which seats run here (G1).
type Keeper struct {
	Deps
	want chan struct{} // one slot: register what a new revision needs

	mu       sync.RWMutex // guards what follows
	company  company.Company
	revision uint64
	known    bool
	failed   events.CompanyApplied // the newest revision that did not apply
}

// New returns a Keeper that has no company yet.
func New(d Deps) *Keeper {
	r := &Keeper{Deps: d, want: make(chan struct{}, 1)}
	r.look()
	return r
}

// Registered takes in that a mailbox was registered. A node that was still on an older
// revision may have done so after this one had found the mailbox in order.
func (r *Keeper) Registered(e events.MailboxRegistered) {
	if c, known := r.Current(); known && e.AgentID != company.AgentID(c.Name, e.Handle) {
		r.look()
	}
}

// look makes Run check the mailboxes again. It never blocks.
func (r *Keeper) look() {
	select {
	case r.want <- struct{}{}:
	default:
	}
}

// Run registers the mailboxes of each revision until ctx ends.
func (r *Keeper) Run(ctx context.Context) error {
	return (&registrar{Keeper: r, waits: map[string]retiring{}}).run(ctx)
}

// Share is which part of a company's mailboxes this node registers, of how many.
func (r *Keeper) Share() (at, of int, err error) {
	s, err := r.shareOf()
	return s.at, s.of, err
}

// Take puts a revision that the node's view has read in force.
func (r *Keeper) Take(e events.CompanyApplied) {
	r.Shell.Observe(e)
	if err := r.set(e, Read); err != nil {
		r.Log.Error("company_unreadable", "revision", e.Revision, "err", err,
			"do", "run a build at least as new as the one that applied it")
		return
	}
	r.look()
}

// Failed returns the newest revision that ever failed to apply, 0 for none.
func (r *Keeper) Failed() uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.failed.Revision
}

// Retry tries again to apply that revision.
func (r *Keeper) Retry() {
	r.mu.RLock()
	failed := r.failed
	r.mu.RUnlock()
	if r.set(failed, Read) == nil {
		r.look()
	}
}

// set puts a revision in force unless that or a newer one is already: a node reads the same
// revision at its start and again from its view.
func (r *Keeper) set(e events.CompanyApplied, read func(events.CompanyApplied) (company.Company, error)) error {
	if _, has := r.Current(); has && e.Revision <= r.Applied() {
		return nil
	}
	c, err := read(e)
	if err == nil && r.Accept != nil {
		err = r.Accept(e.Revision)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		if e.Revision > r.failed.Revision {
			r.failed = e
		}
		return err
	}
	if !r.known || e.Revision > r.revision {
		r.company, r.revision, r.known = c, e.Revision, true
	}
	return nil
}

// Current returns the company; known is false before the first one.
func (r *Keeper) Current() (c company.Company, known bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.company, r.known
}

// InForce returns the company and which revision of it that is.
func (r *Keeper) InForce() (company.Company, uint64) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.company, r.revision
}

// Applied is the revision in force here, 0 before the first one.
func (r *Keeper) Applied() uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.revision
}

const nearestNames = 3 // offered for an unknown handle

// ListsSeats is offered where no handle is near.
const ListsSeats = "`tenure seat ls` lists its seats"

// Addressable returns nil if the seat can get mail, else a refusal that suggests similar
// handles.
func (r *Keeper) Addressable(handle string) error {
	c, _ := r.Current()
	role, ok := c.Role(handle)
	switch {
	case !ok:
		return errcode.New(errcode.UnknownSeat, "the company has no seat %q%s", handle, display.DidYouMean(c.Nearest(handle, nearestNames), ListsSeats))
	case role.Kind != company.Agent:
		return errcode.New(errcode.UnknownSeat, "%q is a person's seat: the company runs no agent on it", handle)
	}
	return nil
}
