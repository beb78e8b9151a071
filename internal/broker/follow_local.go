package broker

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A cluster puts a consumer on a server of its own choice. A consumer is local if that is the server of the reader's
// connection. The loss of any other server then costs the reader nothing, so a reader that lasts asks for
// consumers until one is local (docs/design/event-log.md).

const (
	// Pauses before a search for a local consumer. Short reads end within the first.
	localPauseMin = time.Second
	localPauseMax = 30 * time.Second
	// localTries is how many consumers one search makes. Of three servers, it misses the right one once in 26 times.
	localTries = 8
)

var errMoved = errors.New("the reader has a local consumer")

// seekLocal returns the name of a new local consumer, or "" once ctx has ended. The present consumer is read meanwhile, because
// a cluster without a meta leader makes no other.
func (f *follower) seekLocal(ctx context.Context) string {
	for retry.Sleep(ctx, f.searches.Next(time.Now())) {
		if f.s.js.conn.hedge.busy() || f.s.js.stayRemote {
			continue
		}
		if name := f.tryLocal(ctx); name != "" {
			return name
		}
	}
	return ""
}

func (f *follower) tryLocal(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, leastTimeout)
	defer cancel()

	server := f.s.js.conn.nc.ConnectedServerName()
	current, err := f.s.js.currentReplicas(ctx, f.s.name)
	if err != nil || !slices.Contains(current, ServerID(server)) {
		return ""
	}

	for range localTries {
		name := consumerName()
		local, err := f.createAt(ctx, name, f.received.Load()+1)
		if local {
			return name
		}

		f.abandon(name)
		if err != nil {
			break
		}
	}

	return ""
}
