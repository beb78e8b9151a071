package sim_test

import (
	"errors"

	"github.com/seat-tenure/tenure/internal/fleet/removed"
)

// isExpelled reports whether the removal of a node has landed.
func (w *world) isExpelled(id string) bool {
	_, ok := w.expelled.Load(id)
	return ok
}

// lingering describes a removed node that still runs, or returns "".
func (w *world) lingering() string {
	for id, p := range w.nodes {
		if w.isExpelled(id) && p.running() {
			return string(p.Self) + " was removed, and still runs"
		}
	}

	return ""
}

// checkEnd judges the error with which a process has ended.
func (w *world) checkEnd(p *process, err error) {
	refused := errors.Is(err, removed.ErrRemoved)
	switch {
	case p.afterRemoval && p.Up() != nil:
		w.fault("%s started after its node was removed", p.Self)
	case refused && w.isExpelled(p.ID):
	case refused, err != nil && p.Up() != nil && !p.dead.Load():
		w.fault("%s ended with %v", p.Self, err)
	}
}
