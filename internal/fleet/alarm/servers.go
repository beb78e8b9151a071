package alarm

import (
	"context"

	"github.com/seat-tenure/tenure/internal/fleet/vitals"
	"github.com/seat-tenure/tenure/internal/support/health"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

// WatchServers reports what the servers of the event log say of their health, until ctx ends. Each server's node
// reports for all, because a sick one may be unable to store its own alarm.
func WatchServers(ctx context.Context, statuses func() []vitals.Status, report health.Reporter) error {
	told := map[string]string{} // the last mend of each server
	for retry.Sleep(ctx, Interval) {
		for _, s := range statuses() {
			for _, kind := range vitals.Kinds {
				text := s.Problems[kind]
				// A mend takes seconds. It is reported once and never ended, so that its alarm waits for a person.
				if kind == vitals.Mended {
					if text == "" || text == told[s.Server] {
						continue
					}
					told[s.Server] = text
				}

				report(health.Use{Kind: health.LogServer, Node: s.Server, Name: string(kind), Status: text, Certain: true})
			}
		}
	}

	return nil
}
