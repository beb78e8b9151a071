package company

import (
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const (
	minCheckpoint     = 5 * time.Second
	defaultCheckpoint = time.Minute
)

// readCheckpoint reads sandbox.checkpoint. The role's sandbox and repository must have been read.
func (r *Role) readCheckpoint(role strictyaml.Map) {
	sandbox, has := role.Get("sandbox")
	if !has || r.Sandbox == nil {
		return
	}

	_, hasRepository := role.Get("repository")
	if hasRepository {
		r.Sandbox.Checkpoint = events.MillisOf(defaultCheckpoint)
	}

	for _, n := range placesAt(sandbox, "checkpoint") {
		every, ok := readCheckpointInterval(n)
		switch {
		case !ok:
		case !hasRepository:
			n.Refuse("saves the work in a checkout, and the role has no repository", "add repository to the role, or remove checkpoint")
		case every >= r.Sandbox.Timeout.Duration():
			n.Warn("is not shorter than timeout, so nothing is saved while the command runs", "write a shorter interval, or a longer timeout")
		}
		r.Sandbox.Checkpoint = events.MillisOf(every)
	}
}

func readCheckpointInterval(n strictyaml.Place) (time.Duration, bool) {
	const fix = "write how often the work is saved, such as 30s or 1m"
	if !n.IsText() { // true, false, 0 or 60
		n.Refuse("is not a number with a unit", fix)
		return 0, false
	}

	every, ok := n.Duration()
	if ok && (every < minCheckpoint || every > maxSandboxTime) {
		n.Refuse("must be from "+strictyaml.ShortDuration(minCheckpoint)+" to a year", fix)
		return 0, false
	}

	return every, ok
}
