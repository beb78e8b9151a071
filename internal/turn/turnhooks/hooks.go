// Package turnhooks has [Hooks], a part of turn.Worker through which the modules of a node add to its turns.
package turnhooks

import (
	"context"

	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Hooks are what the modules of a node add to its turns. They are set before the worker starts, and only read after
// that. A worker must run without any of them.
type Hooks struct {
	// Health is told how the calls of servers' tools went, and of mail that the event log has lost.
	Health health.Reporter
	// ServiceOutage returns why a seat's service cannot be reached, or nil. It does not block.
	ServiceOutage func(handle string) error
	// ParkedOwner returns the owner of the parked mail with that id, if there is one that lay before a position.
	// The caller holds the seat at epoch.
	ParkedOwner func(ctx context.Context, handle string, epoch uint64, id string, before uint64) (_ mailid.Owner, parked bool, _ error)
	// NoOpening reports whether a seat's role wants nothing of its memory at the start of a turn. It does not block.
	NoOpening func(handle string) bool

	// RecordsTraces reports whether the fleet's level lets a turn's record name its trace.
	RecordsTraces func() bool
	// RecordsVersions reports whether it lets a node store what programs report about themselves.
	RecordsVersions func() bool
	// CountsMail reports whether it lets a cursor keep the count of unread mail.
	CountsMail func() bool
	// Hider returns what removes the node's secrets from such a report, or nil.
	Hider func() func(string) string
}
