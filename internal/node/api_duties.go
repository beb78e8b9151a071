package node

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// dutyHolderTimeout bounds the wait for a duty's holder.
const dutyHolderTimeout = 2 * time.Second

func (n *Node) lastPass() peer.Method[string, duty.PassResult] {
	return peer.Method[string, duty.PassResult]{
		Name: "duty-last-pass", Bus: n.bus, Self: n.self,
		Handle: func(_ context.Context, name string) (duty.PassResult, error) { return n.duties.LastPass(name), nil },
	}
}

// listDuties reads each duty's lease from the log's leader, and asks its holder for the last pass.
func (n *Node) listDuties(ctx context.Context) ([]*model.Duty, error) {
	names := n.duties.Names()
	all := make([]*model.Duty, len(names))
	g, ctx := errgroup.WithContext(ctx)
	for i, name := range names {
		g.Go(func() (err error) {
			all[i], err = n.dutyStatus(ctx, name)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return all, nil
}

func (n *Node) dutyStatus(ctx context.Context, name string) (*model.Duty, error) {
	lease, held, err := n.liveLease(ctx, events.Lease{Kind: events.KindWorker, ID: name})
	if err != nil && ctx.Err() != nil { // the caller waits no longer for the log
		return &model.Duty{Name: name, Result: "unknown", Why: new(context.Cause(ctx).Error())}, nil
	}
	if err != nil || !held {
		return &model.Duty{Name: name, Result: "idle"}, err
	}
	ctx, cancel := context.WithTimeout(ctx, dutyHolderTimeout)
	defer cancel()
	d := &model.Duty{Name: name, Holder: new(lease.Owner.NodeID()), Epoch: new(model.Epoch(lease.Epoch))}
	switch pass, err := n.lastPass().Call(ctx, *d.Holder, name); {
	case err != nil:
		d.Result, d.Why = "unknown", new(err.Error())
	case pass.Epoch != lease.Epoch:
		d.Result = "pending"
	case pass.Error != "":
		d.Result, d.LastPass, d.Why = "failed", &pass.Ended, &pass.Error
	default:
		d.Result, d.LastPass = "ok", &pass.Ended
	}
	return d, nil
}

// liveLease reads a lease from the log's leader. It counts as held until it is known to have ended or lapsed.
func (n *Node) liveLease(ctx context.Context, l events.Lease) (_ aggregates.Lease, held bool, _ error) {
	lease, err := n.shell.Lease(ctx, l)
	age, known := n.logClock.UnseenFor(lease.Last)
	held = lease.Status == aggregates.LeaseHeld && n.host.EndOf(lease.Owner) == 0

	return lease, held && events.Judge(n.Store.LeaseTTL(), age, known) != events.Lapsed, err
}
