// Package cancellation ends all work that one request has caused, on every seat (docs/design/turns.md).
//
// One event in FLEET cancels a chain for good. Holders ask Why before a turn, a call or a launch, so nothing else is needed to keep
// the work from going on. The rest of this package makes it end soon: Run stops what is under way on this node, and Cancel has
// the mail completed that would otherwise wait for its seat.
package cancellation

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/singleflight"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections"
)

const (
	// askTimeout bounds a question to the log's leader, which stands in for a view that cannot be read.
	askTimeout = 5 * time.Second
	// landingTimeout is how long a sweep waits for the stopped turns before it ends their jobs. The next sweep waits for the rest.
	landingTimeout = 3 * time.Second
	// settleTimeout bounds a sweep, and how long Cancel waits for the seats.
	settleTimeout = 8 * time.Second
	sweepAgain    = time.Second
	waitingPage   = 100
)

// Deps are what a Canceller works with.
type Deps struct {
	Self    events.Incarnation
	Bus     peer.Bus
	Shell   *commands.Shell
	Views   *badgerstore.Store
	Jobs    *jobhost.Host
	Inboxes func() *turn.Inboxes // they are made later
	Mail    *inbox.Reader
	// Holder returns the node that holds a seat, or "".
	Holder func(ctx context.Context, seat string) (node string, epoch uint64, _ error)
	// Awake wakes a seat that sleeps on this node.
	Awake func(ctx context.Context, seats ...string) error
	// Borrow calls work on the lease of a seat that no node holds, with the shell that owns the lease.
	Borrow func(ctx context.Context, seat string, work func(context.Context, *commands.Shell, commands.Tenure) error) error
	Log    *slog.Logger
}

// A Canceller is one node's side of cancellations. It is safe for concurrent use.
type Canceller struct {
	Deps
	lasting context.Context    // for Why, whose callers have none
	heard   sync.Map           // why, by the token of the chain; the view may not have these yet
	news    chan struct{}      // one slot
	sweeps  singleflight.Group // by position: one serves all seats of this node
}

// New returns a Canceller. Call Serve before the bus runs.
func New(ctx context.Context, d Deps) *Canceller {
	return &Canceller{Deps: d, lasting: context.WithoutCancel(ctx), news: make(chan struct{}, 1)}
}

// Observe is told of the events that the node reads. It does not block.
func (c *Canceller) Observe(event events.Event) {
	e, is := event.(events.ChainCancelled)
	if !is {
		return
	}
	if _, again := c.heard.LoadOrStore(e.Chain, job.WhyCancelled(e.By, e.Reason)); again {
		return
	}

	select {
	case c.news <- struct{}{}:
	default:
	}
}

// Why implements turn.Worker.Cancelled.
func (c *Canceller) Why(chain string) (why string, _ error) {
	token := events.ChainToken(chain)
	if why, heard := c.heard.Load(token); heard {
		return why.(string), nil
	}

	unread := c.Views.View(func(v projections.View) error {
		row, cancelled, err := v.Cancellation(token)
		if err != nil || !cancelled {
			return err
		}
		why = job.WhyCancelled(row.By, row.Reason)

		return nil
	})
	if unread == nil {
		return why, nil
	}

	ctx, cancel := context.WithTimeout(c.lasting, askTimeout)
	defer cancel()
	r, err := c.Shell.Cancellation(ctx, chain)
	if err != nil {
		return "", errors.Join(err, unread)
	}
	if e, cancelled := r.Event.(events.ChainCancelled); cancelled {
		why = job.WhyCancelled(e.By, e.Reason)
	}

	return why, nil
}

// Run ends this node's part of each chain that is cancelled, until ctx ends. It does nothing between cancellations.
func (c *Canceller) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.news:
		}

		err := c.sweep(ctx)
		if err != nil && !errors.Is(err, events.ErrBusy) && ctx.Err() == nil {
			c.Log.Warn("cancellation_delayed", "err", err, "do", "nothing: it is retried, and the cancelled work begins no call meanwhile")
		}
		for err != nil && retry.Sleep(ctx, sweepAgain) {
			err = c.sweep(ctx)
		}
	}
}

// sweep stops the turns of cancelled chains, and then ends their jobs, since a turn may suspend at just that moment.
func (c *Canceller) sweep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	landing, stop := context.WithTimeout(ctx, landingTimeout)
	defer stop()

	return errors.Join(c.Inboxes().StopCancelled(landing), c.Jobs.EndCancelled(ctx))
}

// record cancels the chains, and returns the position of the newest of their events.
func (c *Canceller) record(ctx context.Context, by operation.Act, chains []string) (position uint64, _ error) {
	for _, chain := range slices.Compact(slices.Sorted(slices.Values(chains))) {
		r, err := c.Shell.CancelChain(ctx, chain, by.Reason, by.Actor)
		if err != nil && position > 0 {
			err = errors.Join(events.ErrUnknown, err) // a part is done
		}
		if err != nil {
			return 0, err
		}
		c.Observe(r.Event)
		position = max(position, r.Seq)
	}

	return position, nil
}

// Cancel cancels the chains, and returns the position in FLEET from which that holds. It waits briefly until their work has ended
// on the given seats, and reports whether it has. Where it has not, the work ends when the seat comes to it.
func (c *Canceller) Cancel(ctx context.Context, by operation.Act, chains, seats []string) (position uint64, settled bool, _ error) {
	if err := c.Shell.Require(ctx, level.Seven, "cancelling work"); err != nil || by.DryRun {
		return 0, false, err
	}

	position, err := c.record(ctx, by, chains)
	if err != nil {
		return 0, false, err
	}
	c.Log.Info("operator_command", "command", "work-cancel", "actor", by.Actor, "reason", by.Reason, "seat", cmp.Or(seats...))

	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	var all errgroup.Group
	for _, seat := range seats {
		all.Go(func() error {
			err := c.settle(ctx, seat, position)
			if err != nil {
				c.Log.Warn("cancellation_delayed", "seat", seat, "err", err, "do", "nothing: the seat ends the cancelled work when it comes to it")
			}

			return err
		})
	}

	return position, all.Wait() == nil, nil
}

// StopConversation cancels the open work of a conversation on a seat that this node holds at epoch. It returns what became of
// the running turn, and whether there was any work.
func (c *Canceller) StopConversation(ctx context.Context, by operation.Act, seat string, epoch uint64, conversation string) (_ turn.PauseFound, cancelled bool, _ error) {
	found, err := c.Inboxes().CancelConversation(ctx, seat, epoch, conversation, func(running []string) error {
		open, err := c.openChains(ctx, seat, conversation)
		if err != nil {
			return err
		}

		position, err := c.record(ctx, by, append(running, open...))
		if err != nil || position == 0 {
			return err
		}
		cancelled = true
		_ = c.sweep(ctx) // Run tries again

		return nil
	})

	return found, cancelled, err
}

// openChains lists the chains of a conversation's jobs, of the mail that has joined those, and of its mail that has had an attempt
// and waits for another.
func (c *Canceller) openChains(ctx context.Context, seat, conversation string) ([]string, error) {
	chains, joined := c.Jobs.OpenChains(seat, conversation)
	for _, id := range joined {
		done, _, err := c.Shell.Completed(ctx, seat, id)
		if err != nil {
			return nil, err
		}
		if done.Detail != nil {
			chains = append(chains, done.Detail.Chains...)
		}
	}

	err := c.eachWaiting(ctx, seat, true, func(w inbox.Waiting) error {
		if w.Open.RanAt == 0 || w.Mail.Conversation != conversation {
			return nil
		}

		_, done, err := c.Shell.Completed(ctx, seat, w.Mail.ID) // it stays in the inbox until its reply is posted
		if err == nil && !done {
			chains = append(chains, w.Mail.ChainAt(w.Message.Seq))
		}

		return err
	})

	return chains, err
}

type settleArgs struct {
	Seat     string `json:"seat"`
	Epoch    uint64 `json:"epoch"`
	Position uint64 `json:"position"` // of the cancellation in FLEET
}

// Serve answers other nodes.
func (c *Canceller) Serve() { c.onHolder().Serve() }

func (c *Canceller) onHolder() peer.Method[settleArgs, struct{}] {
	return peer.Method[settleArgs, struct{}]{
		Name: "cancel-settle", Bus: c.Bus, Self: c.Self,
		Handle: func(ctx context.Context, a settleArgs) (struct{}, error) { return struct{}{}, c.settleHere(ctx, a) },
	}
}

// settle ends the cancelled work of one seat.
func (c *Canceller) settle(ctx context.Context, seat string, position uint64) error {
	node, epoch, err := c.Holder(ctx, seat)
	if err != nil {
		return err
	}
	if node != "" {
		_, err := c.onHolder().Call(ctx, node, settleArgs{seat, epoch, position})
		return err
	}

	return c.Borrow(ctx, seat, func(ctx context.Context, shell *commands.Shell, t commands.Tenure) error {
		worker := *c.Jobs.Worker
		worker.Ledger = shell
		stop := func(w inbox.Waiting) error { return worker.StopWaiting(ctx, t, w.Message, w.Open) }

		return errors.Join(c.Jobs.StopUnheld(ctx, shell, t), c.eachWaiting(ctx, seat, false, stop))
	})
}

func (c *Canceller) settleHere(ctx context.Context, a settleArgs) error {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	if err := c.Views.AwaitPosition(ctx, events.StreamFleet, a.Position); err != nil {
		return err
	}
	if err := c.Awake(ctx, a.Seat); err != nil {
		return err
	}
	_, _, _ = c.sweeps.Do(strconv.FormatUint(a.Position, 10), func() (any, error) { return nil, c.sweep(ctx) }) // Run tries again

	return c.eachWaiting(ctx, a.Seat, false, func(w inbox.Waiting) error { return c.Inboxes().StopWaiting(ctx, a.Seat, a.Epoch, w.Message, w.Open) })
}

// eachWaiting calls fn for a seat's waiting mail. With onlyRead it may leave out what the seat has not read yet.
func (c *Canceller) eachWaiting(ctx context.Context, seat string, onlyRead bool, fn func(inbox.Waiting) error) error {
	for after := uint64(0); ; {
		page, cursor, more, _, err := c.Mail.Waiting(ctx, seat, after, waitingPage)
		if err != nil {
			return err
		}

		for _, w := range page {
			if err := fn(w); err != nil {
				return err
			}
			after = w.Message.Seq
		}
		if !more || len(page) == 0 || (onlyRead && after >= cursor.Read) {
			return nil
		}
	}
}
