package chaos_test

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// watch follows FLEET from outside and notes when it first saw each position:
// by then the event was stored. It changes the node when one stops talking.
type watch struct {
	w    *world
	mu   sync.Mutex
	seen map[uint64]int64
	last uint64
	told uint64 // the newest event that a node's view reads, too: renewals are not in it
}

// end is how far a view of FLEET has to be by now; 0 before anyone watches.
func (v *watch) end() uint64 {
	if v == nil {
		return 0
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.told
}

func (v *watch) run(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		_ = v.follow(ctx, v.w.nodes[i%nodeCount]) // the next node goes on where it ended
		pause(ctx, 300*ms)
	}
}

func (v *watch) follow(ctx context.Context, n *node) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// A node that is stopped or cut off says nothing and does not hang up. FLEET
	// has a renewal every few seconds, so silence means that.
	silence := time.AfterFunc(ttl/2, cancel)
	defer silence.Stop()
	return n.api.Follow(ctx, string(events.StreamFleet), v.last, func(m events.Message) error {
		silence.Reset(ttl / 2)
		v.mu.Lock()
		defer v.mu.Unlock()
		v.last = max(v.last, m.Seq)
		if !m.Foreign() && !strings.HasSuffix(m.Subject, ".renewal") {
			v.told = max(v.told, m.Seq)
		}
		if _, twice := v.seen[m.Seq]; !twice {
			v.seen[m.Seq] = monotonic()
		}
		return nil
	})
}
