package modelproxy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

var (
	errExhausted = errors.New("this launch has used the room that was left in its budget, or in its sender's allowance; raise that limit, or wait until it resets")
	errSealed    = errors.New("this launch or turn is ending, or has had an answer that was too long to count")
)

// An account decides which requests a launch may make. From its admission on, a request is either open or in settled.
type account struct {
	room  budget.Headroom
	store func(budget.Count) error // called under mu, so that totals are stored in order
	// metered says that a Turn refuses requests. Beyond the room, they go one at a time, so that it can.
	metered bool

	mu        sync.Mutex
	settled   budget.Tally
	estimated bool // some of settled is
	open      map[*request]struct{}
	changed   chan struct{} // closed and replaced by wake
	sealed    bool
	exhausted bool        // a request was refused for lack of room
	version   int         // of the count
	until     time.Time   // see AdmitFor; zero for no limit
	part      budget.Part // see Allow
}

// total counts open requests at their estimates. The caller holds mu.
func (a *account) total() events.Usage {
	tally := a.settled
	estimated := a.estimated
	for q := range a.open {
		tally.AddRequest(q.estimate)
		estimated = estimated || !q.free
	}

	total := tally.Total()
	if estimated {
		total.Unreported = 1
	}

	return total
}

// count returns the account's present state. The caller holds mu.
func (a *account) count() budget.Count {
	return budget.Count{Usage: a.total(), Settled: a.settled.Total(), Version: a.version}
}

// admit opens a request. It waits while those that are open might use up the room, beyond its part, and after the
// time of AdmitFor.
func (a *account) admit(ctx context.Context, q *request) error {
	for {
		again, err := a.tryAdmit(q)
		if again == nil {
			return err
		}
		select {
		case <-again:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (a *account) tryAdmit(q *request) (again <-chan struct{}, _ error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch {
	case a.sealed:
		return nil, errSealed
	case a.metered && len(a.open) == 0:
	case a.metered && a.room.Exhausted(a.total()):
		return a.changed, nil
	case a.room.Exhausted(a.settled.Total()), a.part.Full:
		a.exhausted = true
		return nil, errExhausted
	case a.room.Exhausted(a.total()), a.part.Reached(a.total()), !a.until.IsZero() && time.Now().After(a.until):
		return a.changed, nil
	}

	a.open[q] = struct{}{}
	a.version++
	if err := a.store(a.count()); err != nil {
		delete(a.open, q)
		return nil, fmt.Errorf("the node cannot record the launch's usage: %w", err)
	}

	return nil, nil
}

// settle replaces the estimate of an open request.
func (a *account) settle(q *request, c charge) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.open, q)
	a.addCharge(&a.settled, c)
	a.estimated = a.estimated || c.estimated
	a.version++
	_ = a.store(a.count()) // if it fails, the stored estimate stands, and the next admission tries again

	a.wake()
}

func (a *account) addCharge(to *budget.Tally, c charge) {
	to.AddAt(c.Report, a.room.Price.For(cmp.Or(c.longestRun, c.Input)))
}

// usageOf returns what one charge adds to the account.
func (a *account) usageOf(c charge) events.Usage {
	var alone budget.Tally
	a.addCharge(&alone, c)

	usage := alone.Total()
	if c.estimated {
		usage.Unreported = 1
	}

	return usage
}

// AdmitFor makes the requests that come more than d from now wait for the next call. A keeper calls it at each poll, so that a launch
// stops spending while nobody collects its count.
func (a *account) AdmitFor(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.until = timing.Later(a.until, time.Now().Add(d)) // a keeper that thaws handles old polls beside new ones
	a.wake()
}

// Allow replaces the launch's part of the room that it shares with other launches.
func (a *account) Allow(p budget.Part) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.part = p
	a.wake()
}

// wake has all who wait look at the account again. The caller holds mu.
func (a *account) wake() {
	close(a.changed)
	a.changed = make(chan struct{})
}

// Count returns what the launch has used. Requests that are under way count at their estimates. Unreported is 1 if
// any figure is an estimate.
func (a *account) Count() budget.Count {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.count()
}

// Exhausted reports whether a request was refused because the launch had used its room.
func (a *account) Exhausted() bool {
	a.mu.Lock()
	defer a.mu.Unlock()

	return a.exhausted
}

// Seal refuses all further requests, so that Count covers every request that the launch will ever have made.
func (a *account) Seal() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sealed = true
	a.wake()
}

// awaitSettled returns once no request is open.
func (a *account) awaitSettled() {
	for {
		a.mu.Lock()
		open := len(a.open)
		changed := a.changed
		a.mu.Unlock()
		if open == 0 {
			return
		}
		<-changed
	}
}
