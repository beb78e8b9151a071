package node

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/borrow"
	"github.com/seat-tenure/tenure/internal/job/cancellation"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireCancellation lets operators cancel a request, and keeps its work from going on.
func (n *Node) wireCancellation(ctx context.Context, jobs *jobhost.Host) module {
	c := cancellation.New(ctx, cancellation.Deps{
		Self: n.self, Bus: n.bus, Shell: n.shell, Views: n.Views, Jobs: jobs, Mail: newInboxReader(n), Log: n.Log,
		Inboxes: func() *turn.Inboxes { return n.inboxes },
		Holder:  erasing{n: n}.Holder,
		Awake:   n.awake,
		Borrow: func(ctx context.Context, seat string, work func(context.Context, *commands.Shell, commands.Tenure) error) error {
			if !(erasing{n: n}).IsSeat(seat) { // its retirement ends its work
				return nil
			}

			return n.borrow(ctx, seat, events.ReasonCancellation, func(ctx context.Context, shell *commands.Shell, lease borrow.Lease) error {
				return work(ctx, shell, lease.Tenure)
			})
		},
	})

	return module{
		loops: []task{c.Run}, observe: c.Observe, peers: []func(){c.Serve}, worker: workerHooks{cancelled: c.Why},
		api:      func(d *graph.Deps) { d.Canceller = c },
		operator: func(d *admin.Deps) { d.Canceller = c },
	}
}
