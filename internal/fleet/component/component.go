// Package component defines [Part], the interface of the things that a seat has on the node that holds it: its tools,
// its memory, its inbox. The host brings them up and takes them down.
package component

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
)

// Part is one thing that every seat has. One Part serves all seats of a node. Calls for the same
// seat never overlap, except Warm.
type Part interface {
	// Name is for errors and logs.
	Name() string
	// Warm prepares the part on the target of a handoff while the source still runs the seat.
	// What it prepares ends with ctx, unless Up has taken it over. An error keeps the seat at
	// its source.
	Warm(ctx context.Context, handle string) error
	// Up brings the part up for a tenure. Parts come up in order, the inbox last
	// (H1). An error refuses the seat.
	Up(ctx context.Context, s Held) error
	// Down takes the part down and returns only when that is proven; parts go down
	// in reverse order. After an error, or a panic, the seat is undead, and Down is
	// called again at every heartbeat until it succeeds (H6): it must be safe to
	// repeat, also for a seat that never came up. It must return soon after ctx ends:
	// until it does, nothing else is tried on the seat.
	Down(ctx context.Context, handle string, mode Mode) error
}

// Mode is how a seat is taken down.
type Mode int

const (
	// Voluntary: the node gives the seat up. Stop taking work, let the turn in flight finish
	// within a bound, detach (H4).
	Voluntary Mode = iota
	// Fenced: the node has lost the lease. Detach first, abandon the turn in flight, settle
	// nothing (H5).
	Fenced
)

// Held is a seat that this node holds, as its parts see it.
type Held struct {
	Tenure commands.Tenure
	// Mailboxes are as the tenure took them over. One part alone writes the cursor of each: every write
	// checks the position of the one before, so it fails once a successor has taken over. It is nil for the parts that
	// come up while a seat sleeps.
	Mailboxes commands.Mailboxes
	// Established is closed once every part is up and turns may start (H2), and never
	// if the seat is taken down before.
	Established <-chan struct{}
}
