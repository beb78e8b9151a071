package broker

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Faults makes one connection to the in-memory broker misbehave as networks
// and brokers do. A fault on writes strikes the next writes to its stream that
// its filter covers, as often as it was told to, then is used up.
//
// All methods may be called from any goroutine; they affect requests that
// start afterwards.
type Faults struct {
	mu      sync.Mutex
	cut     bool
	delay   time.Duration
	lag     time.Duration
	deaf    bool
	behind  []uint64 // see Replicas
	faults  []*fault
	changed chan struct{} // closed, and replaced, when cut or deaf changes
	late    sync.WaitGroup

	lifeline
}

type fault struct {
	stream events.Stream
	filter string // the batch's first subject must match; ">" for any
	times  int
	strike func(ctx context.Context, store func() (uint64, error)) (uint64, error)
}

func newFaults() *Faults { return &Faults{changed: make(chan struct{})} }

// CutOff breaks the connection (true) or heals it (false). While it is broken
// nothing is sent, so every request fails with ErrUnavailable at once.
func (f *Faults) CutOff(cut bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cut != cut {
		f.cut = cut
		f.tellLocked()
		f.broke()
	}
}

// Deafen makes followers of FLEET hear nothing new (true), or go on where they were.
// Everything else passes.
func (f *Faults) Deafen(deaf bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.deaf != deaf {
		f.deaf = deaf
		f.tellLocked()
	}
}

func (f *Faults) tellLocked() {
	close(f.changed)
	f.changed = make(chan struct{})
}

// Delay makes each request take that much longer on the way to the broker. A
// context that ends meanwhile leaves a write unknown: it still arrives.
func (f *Faults) Delay(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.delay = d
}

// Lag makes FLEET's leader answer reads with what it had that long ago, like a leader that
// has not yet applied what its followers have. Followers and writers see everything.
func (f *Faults) Lag(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.lag = d
}

func (f *Faults) lagOf(st events.Stream) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if st != events.StreamFleet { // the one that keeps what it had
		return 0
	}
	return f.lag
}

// Replicas has the next Stream.Newest requests answered by replicas that have got to these
// positions, one each, in order. Later requests are answered by one that has everything.
func (f *Faults) Replicas(positions ...uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.behind = positions
}

// replica is how far the replica has got that answers now.
func (f *Faults) replica() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.behind) == 0 {
		return math.MaxUint64
	}
	got := f.behind[0]
	f.behind = f.behind[1:]
	return got
}

// DropAnswer stores the next n writes under filter and loses the answers:
// ErrUnknown.
func (f *Faults) DropAnswer(st events.Stream, filter string, n int) {
	f.add(&fault{stream: st, filter: filter, times: n, strike: func(_ context.Context, store func() (uint64, error)) (uint64, error) {
		_, _ = store() // the caller does not learn how it went
		return 0, errAnswerLost
	}})
}

// DropWrite loses the next n writes under filter on their way: ErrUnknown, and
// nothing is stored.
func (f *Faults) DropWrite(st events.Stream, filter string, n int) {
	f.add(&fault{stream: st, filter: filter, times: n, strike: func(context.Context, func() (uint64, error)) (uint64, error) {
		return 0, errAnswerLost
	}})
}

// LandLate answers the next n writes under filter with ErrUnknown at once and
// hands them to the broker d later (Schedule2).
func (f *Faults) LandLate(st events.Stream, filter string, n int, d time.Duration) {
	f.add(&fault{stream: st, filter: filter, times: n, strike: func(ctx context.Context, store func() (uint64, error)) (uint64, error) {
		f.late.Go(func() {
			retry.Sleep(context.WithoutCancel(ctx), d)
			_, _ = store()
		})
		return 0, errAnswerLost
	}})
}

// Slow makes the next n writes under filter take d to reach the broker. Each is answered,
// if its sender waits for so long.
func (f *Faults) Slow(st events.Stream, filter string, n int, d time.Duration) {
	f.add(&fault{stream: st, filter: filter, times: n, strike: func(ctx context.Context, store func() (uint64, error)) (uint64, error) {
		return f.arrive(ctx, d, store)
	}})
}

// Refuse answers the next n writes under filter with err and stores nothing.
func (f *Faults) Refuse(st events.Stream, filter string, n int, err error) {
	f.add(&fault{stream: st, filter: filter, times: n, strike: func(context.Context, func() (uint64, error)) (uint64, error) {
		return 0, err
	}})
}

// Settle waits until every write that LandLate or Delay holds has arrived.
func (f *Faults) Settle() { f.late.Wait() }

var errAnswerLost = fmt.Errorf("%w: the answer was lost", events.ErrUnknown)

func (f *Faults) add(x *fault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faults = append(f.faults, x)
}

// pass lets a request through, or says why not.
func (f *Faults) pass(ctx context.Context) error {
	if f.isCut() {
		return fmt.Errorf("%w: not connected", events.ErrUnavailable)
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("%w: %w", events.ErrUnavailable, err)
	}
	return nil
}

func (f *Faults) isCut() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.cut
}

// watch returns whether a follower of that stream hears nothing, and a channel that is
// closed when that changes.
func (f *Faults) watch(st events.Stream) (<-chan struct{}, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed, f.cut || f.deaf && st == events.StreamFleet
}

// write passes a write on, through the first fault that it meets.
func (f *Faults) write(ctx context.Context, st events.Stream, ws []events.Write, store func() (uint64, error)) (uint64, error) {
	x, delay := f.take(st, ws[0].Subject)
	if x != nil {
		direct := store
		store = func() (uint64, error) { return x.strike(ctx, direct) }
	}
	return f.arrive(ctx, delay, store)
}

// arrive stores after that time on the way.
func (f *Faults) arrive(ctx context.Context, delay time.Duration, store func() (uint64, error)) (uint64, error) {
	if delay > 0 && !retry.Sleep(ctx, delay) {
		// It is on the wire already: it arrives, and the caller cannot know.
		f.late.Go(func() { _, _ = store() })
		return 0, errAnswerLost
	}
	return store()
}

// send lets a message reach the broker after that connection's delay.
func (f *Faults) send(ctx context.Context, arrive func()) {
	f.mu.Lock()
	delay := f.delay
	f.mu.Unlock()
	if delay == 0 {
		arrive()
		return
	}
	f.late.Go(func() {
		retry.Sleep(context.WithoutCancel(ctx), delay)
		arrive()
	})
}

func (f *Faults) take(st events.Stream, subject string) (*fault, time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, x := range f.faults {
		if x.times > 0 && x.stream == st && covered(x.filter, subject) {
			x.times--
			return x, f.delay
		}
	}
	return nil, f.delay
}
