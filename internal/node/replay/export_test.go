package replay

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Stream returns a stream as the readers of a replay get it.
func (r *Replay) Stream(st events.Stream) broker.Stream { return r.store.Stream(st) }
