// Package watchdog ends a process in which a loop stalls for longer than the lease
// TTL (X1).
package watchdog

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/asyncwriter"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// ExitWedged is the exit code of a process that its watchdog ended: distinct
// from every ordinary failure, so that a supervisor can say why it restarts the process.
const ExitWedged = 75

// Dog ends the process when a loop in it has stalled for longer than the lease TTL: after that
// the process no longer owns its seats, and could still act on them. The TTL itself is the
// threshold, so the two cannot drift apart (X1).
//
// It counts only time in which it ran itself: while a process is stopped or its machine
// suspended, no loop stalls (X3). It does not watch loops that have ended (X2).
type Dog struct {
	threshold time.Duration
	now       clock.Source
	stderr    io.Writer // the process's own, not the logger: X3
	exit      func(code int)

	mu    sync.Mutex
	loops map[*loop]struct{}
}

// Beat is how a loop tells the watchdog that it turns.
type Beat interface {
	// Waits says that the loop turns, and now waits for something that ends by itself within the
	// limit, such as a slow broker. A stall counts from the end of the limit. 0: it waits for
	// nothing.
	Waits(limit time.Duration)
	// Cadence is how often an idle loop must call Waits (X1).
	Cadence() time.Duration
	// Done says that the loop has ended.
	Done()
}

type loop struct {
	name string
	dog  *Dog

	// Guarded by Dog.mu.
	turned bool          // since the last look
	beat   clock.Instant // of the look that found that it had turned
	limit  time.Duration // of what it has been waiting for since
}

// New returns a watchdog for leases of that TTL. It writes its one line to stderr, which must be
// the process's, and ends the process with exit, which must be os.Exit: an orderly shutdown could
// need the loop that stalled.
func New(ttl time.Duration, now clock.Source, stderr io.Writer, exit func(code int)) *Dog {
	return &Dog{threshold: ttl, now: now, stderr: stderr, exit: exit, loops: map[*loop]struct{}{}}
}

// Watch starts watching a loop, which calls Waits at least every Cadence and
// Done when it ends. A nil Dog watches nothing.
func (w *Dog) Watch(name string) Beat {
	d := &loop{name: name, dog: w, turned: true}
	if w == nil {
		return d
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.loops[d] = struct{}{}
	return d
}

// Working watches one piece of work, which must call done within the limit. It is for loops that
// may wait without end between two pieces.
func (w *Dog) Working(name string, limit time.Duration) (done func()) {
	d := w.Watch(name)
	d.Waits(limit)
	return d.Done
}

func (d *loop) Waits(limit time.Duration) {
	if d.dog == nil {
		return
	}
	d.dog.mu.Lock()
	defer d.dog.mu.Unlock()
	d.turned, d.limit = true, limit // it reads no clock: that takes three system calls
}

func (d *loop) Cadence() time.Duration {
	if d.dog == nil {
		return time.Hour
	}
	return d.dog.threshold / 10
}

func (d *loop) Done() {
	if d.dog == nil {
		return
	}
	d.dog.mu.Lock()
	defer d.dog.mu.Unlock()
	delete(d.dog.loops, d)
}

// polls is how many looks fall into one threshold. A stall is noticed at most two looks late.
const polls = 20

// Run watches until ctx ends, which is when a normal shutdown begins: teardown
// may block for long, and ending in the middle of it would cost every peer a
// TTL of dark seats (X2).
func (w *Dog) Run(ctx context.Context) error {
	if w == nil {
		<-ctx.Done()
		return context.Cause(ctx)
	}
	every := w.threshold / polls
	tick := time.NewTicker(every)
	defer tick.Stop()
	last := w.now()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		now := w.now()
		if gap := clock.HolderElapsed(last, now); gap > 6*every {
			w.forgive() // the watchdog did not run either
		}
		last = now
		if name, lag := w.stalled(now); name != "" {
			asyncwriter.Within(lastWordFor, func() {
				fmt.Fprintf(w.stderr, "tenure: the %s has not turned for %v, longer than the lease TTL of %v: this process may hold work it does not own any more, and ends (exit code %d); restart it\n",
					name, lag.Round(time.Millisecond), w.threshold, ExitWedged)
			})
			w.exit(ExitWedged)
			return nil
		}
	}
}

// lastWordFor is how long the watchdog waits for its line to be read. A stderr without a reader may
// be why the loop stalls.
const lastWordFor = 100 * time.Millisecond

// forgive counts stalls from now. The limits that loops gave to Waits stay.
func (w *Dog) forgive() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for d := range w.loops {
		d.turned = true
	}
}

// stalled returns the loop that is furthest past the threshold, "" for none.
func (w *Dog) stalled(now clock.Instant) (name string, lag time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for d := range w.loops {
		if d.turned {
			d.turned, d.beat = false, now
		}
		if age := clock.HolderElapsed(d.beat, now) - d.limit; age > w.threshold && age > lag {
			name, lag = d.name, age
		}
	}
	return name, lag
}
