package node

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/sleep"
	"github.com/seat-tenure/tenure/projections"
)

// newSleepWatch makes what finds the seats that may sleep.
func (n *Node) newSleepWatch() *sleep.Watch {
	givenPartsForbid := len(n.Parts) > 0 && !n.PartsUpAsleep

	return &sleep.Watch{
		Store: n.Store, Shell: n.shell, Cursors: n.cursors, Mail: n.mail,
		View: func(ctx context.Context, position uint64, fn func(projections.Reader) error) error {
			if err := n.Views.AwaitPosition(ctx, events.StreamFleet, position); err != nil {
				return err
			}

			return n.view(fn)
		},
		Busy: func(ctx context.Context, handle string) bool {
			role, known := n.company().Role(handle)
			if givenPartsForbid || !known || polls(role) {
				return true
			}

			return n.Started.Ended(ctx, handle) != nil // its inbox refuses the seat while a dead node's programs live
		},
	}
}

// polls reports whether the holder of a role's seat fetches its work from outside.
func polls(role company.Role) bool {
	readsEmail := role.EmailAccount != nil && role.EmailAccount.IMAP.Addr != ""
	readsForge := role.Sandbox != nil && role.Sandbox.Repository != nil

	return readsEmail || readsForge
}

// rousePollers wakes the seats to which a revision of the company has given something to poll.
func (n *Node) rousePollers() {
	for _, role := range n.company().Roles {
		if polls(role) {
			n.host.Rouse(role.Handle)
		}
	}
}

// upAsleep is how many of seatParts are up while a seat sleeps.
func (n *Node) upAsleep() int {
	first := slices.IndexFunc(n.modules, func(m module) bool { return m.sleeps })
	return len(n.Parts) + len(n.modules[:first].parts())
}

// awake wakes those of the seats that sleep on this node, and waits for them. Call it before their memory, jobs or inbox is used.
func (n *Node) awake(ctx context.Context, handles ...string) error {
	return n.host.Awake(ctx, handles...)
}
