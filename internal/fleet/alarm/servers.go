package alarm

import (
	"context"

	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// WatchServers reports what the servers of the event log say of their health, until ctx ends. Each server's node
// reports for all, because a sick one may be unable to store its own alarm. The first status is this node's.
func WatchServers(ctx context.Context, statuses func() []vitals.Status, report health.Reporter) error {
	mendTold := false
	for retry.Sleep(ctx, Interval) {
		for i, s := range statuses() {
			for _, kind := range vitals.Kinds {
				// A mend takes seconds. Its own node reports it once and never ends it, so that its alarm waits for a person.
				if kind == vitals.Mended {
					if i > 0 || mendTold || !s.Has(kind) {
						continue
					}
					mendTold = true
				}

				report(health.Use{Kind: health.LogServer, Node: s.Server, Name: string(kind), Status: s.Problems[kind], Certain: true})
			}
		}
	}

	return nil
}
