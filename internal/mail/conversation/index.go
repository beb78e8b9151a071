package conversation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// gatherFor lets many turns share one read and one write. A request reads what is left.
	gatherFor = 2 * time.Second
	idleEvery = 5 * time.Minute // no event tells that a record has expired, or that `memory forget` has erased it
	lookEvery = time.Second
	retryIn   = 30 * time.Second
	patience  = 8 * time.Second // of a request, until the index is up to date
)

// Options say what an Index reads, and where it keeps its files.
type Options struct {
	Store broker.Store
	Dir   string // "" keeps the files in memory
	// Records returns for how long records of turns are kept. ok is false while that is not known, or TURNS does not exist.
	Records  func() (keep time.Duration, ok bool)
	Erasures Erasures
	Log      *slog.Logger
}

// Index lists and searches conversations. It is a view of the streams WORK and TURNS, whose files can be deleted while
// the node is stopped. Its methods may be called from any goroutine.
type Index struct {
	options Options
	decoded decoded
	wake    chan struct{} // one slot
	lock    chan struct{} // guards what follows; unlike a mutex, a request can give up on it

	completions, records journal
	heads                map[digest]*head // nil: the journals must be loaded
	maxHeads             int
}

// NewIndex returns an index that has read nothing yet.
func NewIndex(o Options) *Index {
	var files folder = onDisk(o.Dir)
	if o.Dir == "" {
		files = inMemory{}
	}
	return &Index{
		options: o, wake: make(chan struct{}, 1), lock: make(chan struct{}, 1), maxHeads: 1_000_000,
		completions: journal{folder: files, stream: events.StreamWork}, records: journal{folder: files, stream: events.StreamTurns},
	}
}

// Observe tells Run of an event that the node's views have read. It does not block.
func (x *Index) Observe(e events.Event) {
	switch e.(type) {
	case events.TurnCompleted, events.ErasureRequested, events.ErasureFound:
		select {
		case x.wake <- struct{}{}:
		default:
		}
	default:
	}
}

// Decoded hands the index an event that the node's views have read, in the order of its stream. It does not block.
func (x *Index) Decoded(r events.Recorded) {
	if r.Stream == events.StreamWork {
		x.decoded.add(r)
	}
}

// Run keeps the index nearly up to date until ctx ends, so that no request has much to read.
func (x *Index) Run(ctx context.Context) error {
	for failing := false; ctx.Err() == nil; {
		_, recorded := x.options.Records()
		err := x.update(ctx, func() error { return nil })
		if err != nil && ctx.Err() == nil && !failing && !errors.Is(err, events.ErrUnavailable) { // other lines say that the broker is away
			x.options.Log.Warn("conversation_index_stalled", "err", err, "do", "look at the disk of the data directory; the node tries again")
		}
		failing = err != nil
		x.rest(ctx, failing, recorded)
	}
	return nil
}

// rest returns when the index has work again. A node that starts may not know yet that turns are recorded.
func (x *Index) rest(ctx context.Context, failed, recorded bool) {
	idle := idleEvery
	if failed {
		idle = retryIn
	}
	over := time.After(idle)
	for {
		var look <-chan time.Time
		if !recorded {
			look = time.After(lookEvery)
		}
		select {
		case <-look:
			if _, now := x.options.Records(); !now {
				continue
			}
		case <-x.wake:
			retry.Sleep(ctx, gatherFor)
		case <-over:
		case <-ctx.Done():
		}
		return
	}
}

// Sync brings the index up to date, which removes from it what erasures have found. It gives up after a few seconds.
func (x *Index) Sync(ctx context.Context) error {
	return x.read(ctx, func() error { return nil })
}

var errBehind = fmt.Errorf("%w: this node is still indexing its conversations; try again in a minute", events.ErrUnavailable)

// read is update for somebody who waits.
func (x *Index) read(ctx context.Context, fn func() error) error {
	waiting, cancel := context.WithTimeoutCause(ctx, patience, errBehind)
	defer cancel()
	err := x.update(waiting, fn)
	if errors.Is(err, errDamaged) { // the journals are loaded again, which repairs them
		err = x.update(waiting, fn)
	}
	return err
}

// update calls fn while the index has all that the streams had when it was called.
func (x *Index) update(ctx context.Context, fn func() error) error {
	select {
	case x.lock <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-x.lock }()
	err := x.catchUp(ctx)
	if err == nil {
		err = fn()
	} else if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if errors.Is(err, errDamaged) {
		x.heads = nil
	}
	return err
}
