// Package eraser carries out erasures of customers (docs/design/history.md). Read it in this order:
//
//   - eraser.go: a request begins a saga, and a loop on every node follows the sagas and drives its own.
//   - ledger.go: what every node knows of all erasures.
//   - drive.go, scan.go, calls.go, jobs.go, answers.go and apologies.go: the steps of one erasure.
//   - late.go: the searches for writes that arrive after its end.
//   - copies.go: what it leaves in the work of others.
//   - nodes.go: the steps that other nodes take.
//   - restored.go: the erasures that a restored fleet finishes before it works.
//   - find.go: the same search, for the export of a sender.
//   - masked.go: the ledger of completions as turns may read it.
package eraser

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/erasure"
)

const (
	lookEvery   = 250 * time.Millisecond // at the views, while they change
	retryEvery  = 2 * time.Second
	maxBackoff  = 10 * time.Minute
	answerEarly = time.Second // before a request's deadline
	startFor    = 10 * time.Second
)

// Views are a node's views; *badgerstore.Store is.
type Views interface {
	View(func(projections.View) error) error
	Changed() <-chan struct{}
	AwaitPosition(ctx context.Context, st events.Stream, position uint64) error
}

// Files are the stores whose contents are no events.
type Files interface {
	// EraseGroup erases the blobs that a message of BLOBS names.
	EraseGroup(ctx context.Context, group []byte) error
	// EraseOrphans erases the seat's blobs that no such message names.
	EraseOrphans(ctx context.Context, seat string) error
	HasVisitor(ctx context.Context, name string) (bool, error)
	EraseVisitor(ctx context.Context, name string) error
}

// Deps are what an Eraser depends on.
type Deps struct {
	Store broker.Store
	Shell *commands.Shell
	Self  events.Incarnation
	Bus   peer.Bus
	Views Views
	Files Files
	Fleet Fleet
	Here  Node
	Key   *fleetstate.Key
	Log   *slog.Logger
}

// Eraser is one node's side of the fleet's erasures.
type Eraser struct {
	Deps
	ledger
	wake  chan struct{}       // one slot
	late  map[string][]string // by id, the tokens of rows that findLate has found; Run's alone
	names sync.Map            // by id, of the erasures that were requested here and are not complete

	copies sync.Map // by id; see Copies
}

// New returns an Eraser that knows no erasure yet.
func New(d Deps) *Eraser {
	e := &Eraser{Deps: d, wake: make(chan struct{}, 1), late: map[string][]string{}}
	e.init(d.Store)
	return e
}

// LoadKey returns the fleet's key, which the first node that needs it creates.
func (e *Eraser) LoadKey(ctx context.Context) (finder.Key, error) {
	key, err := e.Key.Get(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the key of erasures: %w", err)
	}
	return key, nil
}

// Erase begins an erasure, or joins the one that is under way for that name. It returns when that is complete, or shortly
// before ctx ends.
func (e *Eraser) Erase(ctx context.Context, r erasure.Request) (erasure.State, error) {
	if err := e.refuseSeat(r.Name); err != nil && r.Kind == events.EraseSender {
		return erasure.State{}, err
	}
	key, err := e.LoadKey(ctx)
	if err != nil {
		return erasure.State{}, err
	}
	requested := events.ErasureRequested{Kind: r.Kind, Subject: key.Digest(r.Kind, r.Name), By: r.By, Reason: r.Reason}
	if r.DryRun {
		return e.count(ctx, key, requested, r.Name)
	}
	if err := e.load(ctx); err != nil {
		return erasure.State{}, err
	}
	open := e.open()
	if i := slices.IndexFunc(open, func(s erasure.State) bool { return s.Subject == requested.Subject }); i >= 0 {
		return e.await(ctx, open[i].ID)
	}
	var random [8]byte
	_, _ = rand.Read(random[:]) // it never fails
	requested.ID = "era-" + hex.EncodeToString(random[:])
	e.names.Store(requested.ID, r.Name)
	if err := e.record(ctx, erasure.State{}, requested); err != nil {
		return erasure.State{}, err
	}
	select {
	case e.wake <- struct{}{}:
	default:
	}
	return e.await(ctx, requested.ID)
}

func (e *Eraser) refuseSeat(sender string) error {
	if e.Fleet.IsSeat(sender) {
		return errcode.New(errcode.BadArguments, "%s is a seat, and writes for many customers; name the customer as her mail does, such as email:ada@example.org", sender)
	}
	return nil
}

// await returns the state of an erasure once it is complete, or while there is still time to answer.
func (e *Eraser) await(ctx context.Context, id string) (erasure.State, error) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-answerEarly))
		defer cancel()
	}
	for {
		changed := e.changes()
		s := e.state(id)
		s.Copies = e.Copies(id)
		if s.Done() {
			_ = e.Views.AwaitPosition(ctx, events.StreamFleet, s.Last) // so that the next query agrees
			return s, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return s, nil
		}
	}
}

// record appends the event that follows a state of an erasure. It fails unless the ledger has the event afterwards, because
// the next steps tell the nodes how far to read.
func (e *Eraser) record(ctx context.Context, after erasure.State, event events.Event) error {
	err := e.Shell.RecordErasure(ctx, erasure.IDOf(event), event, after.Last)
	if err = cmp.Or(err, e.load(ctx)); err != nil {
		return err
	}
	if after.Last > 0 && e.state(after.ID).Last == after.Last {
		return fmt.Errorf("%w: the leader lacks the event that was just stored", events.ErrUnavailable)
	}
	return nil
}

func leaderBehind(position uint64) error {
	return fmt.Errorf("%w: the leader has not reached position %d", events.ErrUnavailable, position)
}

var errSuperseded = errors.New("another node has taken the erasure over")

// driven returns the state of an erasure that this process still drives.
func (e *Eraser) driven(id string) (erasure.State, error) {
	s := e.state(id)
	if s.Driver != e.Self || s.Done() {
		return s, errSuperseded
	}
	return s, nil
}

// advance appends the next event of an erasure that this process drives.
func (e *Eraser) advance(ctx context.Context, event events.Event) error {
	s, err := e.driven(erasure.IDOf(event))
	if err != nil {
		return err
	}
	return e.record(ctx, s, event)
}

// Start reads the erasures so far. Call it before the node runs a turn.
func (e *Eraser) Start(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, startFor)
	defer cancel()
	for e.load(ctx) != nil && retry.Sleep(ctx, lookEvery) {
		continue // Run goes on trying
	}
}

// Run follows the erasures until ctx ends. It drives those of this process, and takes over those of dead ones.
func (e *Eraser) Run(ctx context.Context) error {
	for {
		changed := e.Views.Changed()
		var again <-chan time.Time
		if pending := e.look(ctx); pending {
			again = time.After(retryEvery)
		}
		var searchDue <-chan time.Time
		if next := e.searchAgain(ctx); !next.IsZero() {
			searchDue = time.After(time.Until(next))
		}

		select {
		case <-ctx.Done():
			return nil
		case <-e.wake:
		case <-again:
		case <-searchDue:
		case <-changed:
			select {
			case <-ctx.Done():
			case <-e.wake:
			case <-time.After(lookEvery):
			}
		}
	}
}

// look does what is due, and reports whether something is left.
func (e *Eraser) look(ctx context.Context) (pending bool) {
	var head uint64
	_ = e.Views.View(func(v projections.View) (err error) { // views that are not served change when they are
		head, err = v.ErasedUpTo()
		return err
	})
	if (head > e.position() || e.restoreUnread()) && e.load(ctx) != nil {
		return true
	}
	for _, s := range e.open() {
		pending = true
		e.attempt(ctx, s.ID, func() error { return e.resume(ctx, s) })
	}
	e.names.Range(func(id, _ any) bool {
		if id, _ := id.(string); e.state(id).Done() {
			e.names.Delete(id)
		}
		return true
	})
	for _, id := range e.missed() {
		pending = true
		e.attempt(ctx, id, func() error { return e.catchUp(ctx, id) })
	}

	return e.expireCopies() || pending
}

// attempt calls do, unless it is backing off from a failure.
func (e *Eraser) attempt(ctx context.Context, id string, do func() error) {
	if e.backingOff(id) {
		return
	}
	last := e.failures[id]
	err := do()
	if delete(e.failures, id); err != nil && ctx.Err() == nil && !errors.Is(err, errSuperseded) {
		e.failures[id] = failure{time.Now(), timing.Double(last.backoff, retryEvery, maxBackoff)}
		e.delayed(id, err)
	}
}

func (e *Eraser) backingOff(id string) bool {
	last := e.failures[id]
	return time.Since(last.at) < last.backoff
}

func (e *Eraser) delayed(id string, err error) {
	e.Log.Warn("erasure_delayed", "erasure", id, "err", err, "do", "nothing: it is retried; a node that has died delays it until its leases lapse, or for lost_after if it has the customer's sandbox, and an API node until it has updated its index of conversations")
}

// resume drives an erasure, unless another process that is alive does.
func (e *Eraser) resume(ctx context.Context, s erasure.State) error {
	if s.Driver != e.Self {
		alive, err := e.Fleet.Nodes(ctx)
		if s.Driver == erasure.Restorer && errors.Is(err, projections.ErrNotServed) {
			return nil // every node rebuilds its views after a restore, which is no failure to back off from
		}
		if err != nil || !e.mayTakeOver(s, alive) {
			return err
		}
		if err := e.record(ctx, s, events.ErasureFound{ID: s.ID}); errors.Is(err, events.ErrConflict) { // another node was first
			return nil
		} else if err != nil {
			return err
		}
	}
	return e.drive(ctx, s.ID)
}
