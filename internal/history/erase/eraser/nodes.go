package eraser

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Fleet tells who is alive, from the event log's leader.
type Fleet interface {
	Nodes(ctx context.Context) ([]events.Incarnation, error)
	// Holder returns the node that holds a seat, or "".
	Holder(ctx context.Context, seat string) (node string, epoch uint64, err error)
	IsSeat(handle string) bool
	// Senders returns the addresses of a human role, as its mail has them.
	Senders(handle string) []string
}

// Node does on one node what an erasure needs. Each method can be repeated.
type Node interface {
	// Stop ends the turns and posts of erased work, and returns once all that they write is stored.
	Stop(ctx context.Context) error
	// Settle ends the set's jobs on a seat that the node holds, blanks its person's words in the others, and completes that mail.
	Settle(ctx context.Context, seat string, epoch uint64, set finder.Set, mail []string) error
	// SettleUnheld is Settle on a borrowed lease.
	SettleUnheld(ctx context.Context, seat string, set finder.Set, mail []string) error
	// Forget drops the node's own copies.
	Forget(ctx context.Context, set finder.Set) error
	// Reread has the memory of a seat that the node holds follow the log.
	Reread(ctx context.Context, seat string, epoch uint64, set finder.Set) error
}

const (
	stepStop   = "stop"
	stepSettle = "settle"
	stepForget = "forget"
	stepReread = "reread"

	maxMail  = 100 // ids in one call
	maxCalls = 8   // at once
)

// call asks a node for one step.
type call struct {
	Step  string   `json:"step"`
	ID    string   `json:"id"`
	UpTo  uint64   `json:"up_to,omitempty"` // in FLEET
	Seat  string   `json:"seat,omitempty"`
	Epoch uint64   `json:"epoch,omitempty"`
	Mail  []string `json:"mail,omitempty"`
	Work  []string `json:"work,omitempty"` // beside what the erasure has recorded
}

func (e *Eraser) method() peer.Method[call, struct{}] {
	return peer.Method[call, struct{}]{
		Name: "erase", Bus: e.Bus, Self: e.Self,
		Handle: func(ctx context.Context, c call) (struct{}, error) { return struct{}{}, e.take(ctx, c) },
	}
}

// Serve lets other nodes ask for steps. Call it before the bus runs.
func (e *Eraser) Serve() { e.method().Serve() }

// take takes a step on this node.
func (e *Eraser) take(ctx context.Context, c call) error {
	if err := e.load(ctx); err != nil {
		return err
	}
	if e.position() < c.UpTo {
		return leaderBehind(c.UpTo)
	}

	if c.Step == stepStop {
		return e.stop(ctx, c)
	}
	set, err := e.recorded(ctx, c.ID, events.ErasureFound{Work: c.Work})
	switch {
	case err != nil:
		return err
	case c.Step == stepSettle:
		return e.Here.Settle(ctx, c.Seat, c.Epoch, set, c.Mail)
	case c.Step == stepReread:
		return e.Here.Reread(ctx, c.Seat, c.Epoch, set)
	case c.Step == stepForget:
		return e.Here.Forget(ctx, set)
	}

	return errcode.New(errcode.UnknownCommand, "this build knows no step %q of an erasure", c.Step)
}

// stop returns once this node masks, and does not run, what was found up to a position.
func (e *Eraser) stop(ctx context.Context, c call) error {
	if err := e.Here.Stop(ctx); err != nil {
		return err
	}
	e.stopped(c.ID)
	return e.Views.AwaitPosition(ctx, events.StreamFleet, c.UpTo)
}

func (e *Eraser) ask(ctx context.Context, node string, c call) error {
	ctx, cancel := context.WithTimeout(ctx, bus.MaxAsk)
	defer cancel()
	if _, err := e.method().Call(ctx, node, c); err != nil {
		return fmt.Errorf("node %s: %w", node, err)
	}
	return nil
}

// onNodes has all live nodes take a step. One that fails keeps no other from it.
func (e *Eraser) onNodes(ctx context.Context, c call) error {
	alive, err := e.Fleet.Nodes(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(alive, e.Self) {
		alive = append(alive, e.Self)
	}
	var g errgroup.Group
	g.SetLimit(maxCalls)
	for _, node := range alive {
		g.Go(func() error { return e.ask(ctx, node.NodeID(), c) })
	}
	return g.Wait()
}

// onHolder has the seat's holder take a step, if there is one.
func (e *Eraser) onHolder(ctx context.Context, c call) (held bool, _ error) {
	node, epoch, err := e.Fleet.Holder(ctx, c.Seat)
	if c.Epoch = epoch; err != nil || node == "" {
		return false, err
	}
	c.UpTo = e.state(c.ID).Last // the holder may have started after the nodes were told to stop
	return true, e.ask(ctx, node, c)
}

// settle ends a seat's jobs and completes its mail. If the seat has no holder, this node borrows its lease.
func (e *Eraser) settle(ctx context.Context, c call, jobs bool) error {
	for rest := c.Mail; jobs || len(rest) > 0; jobs = false {
		n := min(len(rest), maxMail)
		c.Mail, rest = rest[:n], rest[n:]
		held, err := e.onHolder(ctx, c)
		if err == nil && !held {
			var set finder.Set
			if set, err = e.recorded(ctx, c.ID); err == nil {
				err = e.Here.SettleUnheld(ctx, c.Seat, set, c.Mail)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}
