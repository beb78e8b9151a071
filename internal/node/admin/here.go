package admin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Commands that this node's own host carries out.

// cordon makes this node claim nothing.
func (o *Operator) cordon(ctx context.Context, _ operation.Act, _ busArgs) (graph.Done, error) {
	return o.cordoned(ctx, true)
}

// uncordon lets it claim again, and calls a drain off.
func (o *Operator) uncordon(ctx context.Context, _ operation.Act, _ busArgs) (graph.Done, error) {
	if err := o.wish(ctx, drainWish{}); err != nil {
		return graph.Done{}, err
	}
	return o.cordoned(ctx, false)
}

// cordoned cordons or uncordons this node, and returns the position of the node's report.
func (o *Operator) cordoned(ctx context.Context, on bool) (graph.Done, error) {
	if err := o.Host.Cordon(ctx, on); err != nil {
		return graph.Done{}, fmt.Errorf("%w: the node carried out the command, but could not report it to the fleet: %w", events.ErrUnknown, err)
	}
	msg, err := broker.FactsOf(o.Store, events.StreamFleet).Last(ctx, o.Store.Subjects().Tenure(events.NodeLease(o.Self.NodeID())))
	if err != nil {
		return graph.Done{}, fmt.Errorf("%w: the node carried out the command, but could not read the position of its report in the log: %w", events.ErrUnknown, err)
	}
	return graph.Done{Position: msg.Seq}, nil
}

// drain cordons this node, so that it claims nothing after the answer, and empties it in the
// background.
func (o *Operator) drain(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
	done, err := o.cordoned(ctx, true)
	if err != nil {
		return graph.Done{}, err
	}
	if err := o.wish(ctx, drainWish{by: by, limit: a.Deadline.Duration()}); err != nil {
		return done, fmt.Errorf("%w: this node is cordoned, but the drain may not have begun: %w", events.ErrUnknown, err)
	}
	return done, nil
}

// move hands a seat that runs here to that node.
func (o *Operator) move(ctx context.Context, by operation.Act, a busArgs) (graph.Done, error) {
	saga, position, err := o.Host.Move(ctx, a.Handle, a.Epoch, a.To, by.Actor)
	return graph.Done{Position: position, Saga: saga}, err
}

// release gives back a seat that runs here. It returns the position of the tenure's newest
// event; the release comes after that.
func (o *Operator) release(ctx context.Context, _ operation.Act, a busArgs) (graph.Done, error) {
	now, err := o.Shell.Lease(ctx, events.SeatLease(a.Handle))
	if err != nil {
		return graph.Done{}, err
	}
	return graph.Done{Position: now.Last}, o.Host.GiveBack(ctx, a.Handle, a.Epoch)
}

// drainWish begins a drain, or, without a limit, ends the one under way.
type drainWish struct {
	by    operation.Act
	limit time.Duration
	taken chan struct{} // closed when the drain has begun or ended
}

var (
	errDrainLate   = errors.New("its time was up")
	errDrainCalled = errors.New("it was called off")
)

// wish hands the wish to drains, which owns the goroutine that empties the node.
func (o *Operator) wish(ctx context.Context, w drainWish) error {
	w.taken = make(chan struct{})
	select {
	case o.wishes <- w:
	case <-o.ended:
		return fmt.Errorf("%w: this node stops", events.ErrUnavailable)
	case <-ctx.Done():
		return fmt.Errorf("%w: this node starts or stops: %w", events.ErrUnavailable, context.Cause(ctx))
	}
	select {
	case <-w.taken:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: the drain before has not ended yet: %w", events.ErrUnknown, context.Cause(ctx))
	}
}

// drains runs one drain at a time; the next one takes its place. It returns when
// ctx ends and the drain under way has returned.
func (o *Operator) drains(ctx context.Context) error {
	defer close(o.ended)
	var under sync.WaitGroup
	end := func(error) {}
	for {
		select {
		case <-ctx.Done():
			end(context.Cause(ctx))
			under.Wait()
			return context.Cause(ctx)
		case w := <-o.wishes:
			end(errDrainCalled)
			under.Wait()
			end = func(error) {}
			if w.limit > 0 {
				emptying, cancel := context.WithCancelCause(commands.Acting(ctx, w.by.Actor, w.by.Reason))
				end = cancel
				under.Go(func() {
					defer cancel(nil)
					o.empty(emptying, w)
				})
			}
			close(w.taken)
		}
	}
}

// empty gives up every seat. When the time is up, the node keeps the seats it still has and
// stays cordoned.
func (o *Operator) empty(ctx context.Context, w drainWish) {
	ctx, cancel := context.WithTimeoutCause(ctx, w.limit, errDrainLate)
	defer cancel()
	began := time.Now()
	err := o.Host.Drain(ctx, w.by.Actor, o.Progress)
	if err != nil {
		o.Log.Warn("node_drain_ended", "node", o.Self.NodeID(), "seats", len(o.Host.Held()), "err", err)
		return
	}
	o.Log.Info("node_drained", "node", o.Self.NodeID(), "actor", w.by.Actor, "took", time.Since(began).Round(time.Millisecond))
}
