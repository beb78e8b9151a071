package service_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
)

// A stage is a point in the work on an order, at which the trial can make that work wait for a fault.
type stage string

const (
	beforeCall   stage = "before the call" // the model has not asked for the refund yet
	lateCall     stage = "before a late call"
	withApprover stage = "with the approver"
	inShop       stage = "in the shop"    // the shop has refunded, but not answered
	afterCall    stage = "after the call" // the model is reading the refund's result
)

// inModel reports whether the agent is waiting for the model at this stage.
func (s stage) inModel() bool { return s != inShop && s != withApprover }

// A plan says whether an order needs approval, and where a fault is to find it.
type plan struct {
	approval bool
	stage    stage
}

var plans = []plan{
	{stage: beforeCall},
	{stage: lateCall}, // like beforeCall, but the agent sends its call to a holder that is already frozen
	{stage: inShop},
	{stage: afterCall},
	{stage: beforeCall, approval: true},
	{stage: withApprover, approval: true},
	{stage: inShop, approval: true},
	{stage: afterCall, approval: true},
}

// An order is one conversation, with one message that asks for a refund.
type order int

func (o order) plan() plan     { return plans[int(o)%len(plans)] }
func (o order) id() string     { return fmt.Sprint("order-", int(o)) }
func (o order) String() string { return fmt.Sprintf("%s %+v", o.id(), o.plan()) }

// A wave is the orders that meet one fault. Every attempt at an order waits at the stage in the order's plan, until
// the trial releases that stage.
type wave struct {
	orders   []order
	released map[stage]context.Context // each ends at its release
	releases map[stage]context.CancelFunc

	mu     sync.Mutex
	newest map[order]visit
}

// A visit is an attempt that has reached its order's stage.
type visit struct {
	order order
	from  string          // the name of the copy that asked the model
	ended <-chan struct{} // closed when its request is answered or abandoned
}

func (v visit) waiting() bool {
	select {
	case <-v.ended:
		return false
	default:
		return true
	}
}

func newWave(ctx context.Context, first, count order) *wave {
	w := &wave{released: map[stage]context.Context{}, releases: map[stage]context.CancelFunc{}, newest: map[order]visit{}}
	for i := range count {
		w.orders = append(w.orders, first+i)
	}
	for _, s := range []stage{beforeCall, lateCall, withApprover, inShop, afterCall} {
		w.released[s], w.releases[s] = context.WithCancel(ctx)
	}

	return w
}

func (w *wave) release(s stage) { w.releases[s]() }

func (w *wave) releaseAll() {
	for s := range w.releases {
		w.release(s)
	}
}

// stops reports whether the visit has to wait at this stage, and if so notes it.
func (w *wave) stops(at stage, v visit) bool {
	planned := slices.Contains(w.orders, v.order) && v.order.plan().stage == at
	if !planned || w.released[at].Err() != nil {
		return false
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.newest[v.order] = v

	return true
}

// pass returns when the visit may go on, or has been abandoned.
func (w *wave) pass(at stage, v visit) {
	if w.stops(at, v) {
		select {
		case <-w.released[at].Done():
		case <-v.ended:
		}
	}
}

// inPlace fails unless every order is waiting at its stage.
func (w *wave) inPlace() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, o := range w.orders {
		if v, ok := w.newest[o]; !ok || !v.waiting() {
			return fmt.Errorf("%v is not waiting; %d of %d orders have arrived", o, len(w.newest), len(w.orders))
		}
	}

	return nil
}

// inModel returns the visits that are waiting for the model.
func (w *wave) inModel() (visits []visit) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for o, v := range w.newest {
		if o.plan().stage.inModel() && v.waiting() {
			visits = append(visits, v)
		}
	}

	return visits
}
