package operate

import "context"

// What operators are refused with.
var (
	RefusedBy  = refusedBy
	NotRetired = notRetired
)

// DrainStopped asks for a drain on a node that has stopped.
func DrainStopped(ctx context.Context) error {
	o := &Operator{wishes: make(chan drainWish), ended: make(chan struct{})}
	over, end := context.WithCancel(ctx)
	end()
	_ = o.drains(over)
	return o.wish(ctx, drainWish{})
}

// How a seat's load is shown.
var (
	LoadOf     = loadOf
	SerialLoad = serialLoad
	PausedTurn = pausedTurn
)
