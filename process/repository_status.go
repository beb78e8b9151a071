package process

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/budget/meter"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
)

// wireStatus returns what the pollers need to keep the status comments of issues.
func (n *Node) wireStatus(channels *channel.Router, m *meter.Meter) repository.StatusDeps {
	return repository.StatusDeps{
		Router: channels, Gauges: m.Gauges, Statements: m.Statements,
		Cursor: func(handle string) (events.CursorSnapshot, bool) { return n.inboxes.Cursor(handle) }, // the inboxes are made later
		Paused: func(handle string) bool {
			paused, _ := scheduledFleet{n}.Paused(handle) // after an error, the comment gives no reason
			return paused
		},
	}
}
