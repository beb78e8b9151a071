package node

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// wireServerHealth looks after the server that this node hosts, and raises the alarms of the servers that it hears.
func (n *Node) wireServerHealth(board *alarm.Board) module {
	if n.server == nil {
		return module{}
	}

	n.Metrics.ReadServers(n.server.Vitals)

	return module{
		loops: []task{
			func(ctx context.Context) error { return n.server.Watch(ctx, n.Store.Subjects()) },
			func(ctx context.Context) error { return alarm.WatchServers(ctx, n.server.Vitals, board.Report) },
		},
		awaitStop: func(ctx context.Context) error {
			if !n.server.AwaitDamage(ctx) {
				return nil
			}

			return &exitcode.Error{Code: exitcode.Wedged, Err: fmt.Errorf("%w; start the node again, and it will mend the copy or say what to do", server.ErrDamaged)}
		},
		api: func(d *graph.Deps) { d.InspectServers = n.server.Inspect },
	}
}
