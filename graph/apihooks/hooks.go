// Package apihooks has [Hooks], a part of graph.Deps through which the modules of a node add to its API.
package apihooks

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/tokenfiles"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/review"
)

// Hooks are what the modules of a node add to its API. They are set before the API is served, and only read after
// that. The API must work without any of them.
type Hooks struct {
	// LastOfFleet reads the newest event on a subject of FLEET, or returns events.ErrNotFound.
	LastOfFleet func(ctx context.Context, subject string) (events.Message, error)
	// NextOfFleet is the same for the oldest event from a position on.
	NextOfFleet func(ctx context.Context, subject string, from uint64) (events.Message, error)
	// NextMail reads the first mail of a seat's inbox from a position on, or returns events.ErrNotFound.
	NextMail func(ctx context.Context, handle string, from uint64) (events.Message, error)
	// Ledger asks the log's leader for a completion. It is nil in a replay.
	Ledger interface {
		Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error)
	}
	// CompareTokens compares this node's file of tokens with those of the live nodes. It is nil if this node has none.
	CompareTokens func(context.Context) (tokenfiles.Comparison, error)
	// LastWrote returns the stamp of the newest event of FLEET that a process wrote, or zero. Only a replay knows it.
	LastWrote func(events.Incarnation) time.Time
	// ReviewCompany says what would follow if actor applied a valid document over a revision, which is 0 for none.
	// It calls beforeWait when it begins to wait for the nodes.
	ReviewCompany func(ctx context.Context, actor string, document []byte, over uint64, beforeWait func()) review.Report
	// Alarms has the fleet's alarms.
	Alarms *alarm.Board
	// SandboxHosts asks the nodes for their slots, unless no role has placed sandboxes.
	SandboxHosts func(context.Context) (hosts []SandboxHost, placed bool, err error)
	// InspectServers has the embedded servers check their files now. It is nil if this node hosts none.
	InspectServers func(context.Context) ([]vitals.Status, error)
	// ViewsChanged returns a channel that is closed at the next change of the views.
	ViewsChanged func() <-chan struct{}
}
