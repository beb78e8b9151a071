package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
)

// wireStatus returns what the pollers need to keep the status comments of issues.
func (n *Node) wireStatus(channels *channel.Router, m *meter.Meter) repository.StatusDeps {
	inboxes := newInboxReader(n)

	return repository.StatusDeps{
		Router: channels, Gauges: m.Gauges, Statements: m.Statements,
		Inbox: func(ctx context.Context, handle string, limit int) (oldest []events.Mail, complete bool) {
			waiting, complete := inboxes.OldestMail(ctx, handle, limit)
			for _, w := range waiting {
				oldest = append(oldest, w.Mail)
			}

			return oldest, complete
		},
		Paused: func(handle string) bool {
			paused, _ := scheduledFleet{n}.Paused(handle) // after an error, the comment gives no reason
			return paused
		},
	}
}
