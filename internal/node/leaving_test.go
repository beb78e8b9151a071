package node_test

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestShutdownIsNoStall: the watchdog does not end a node that shuts down, even when a seat's
// teardown takes longer than the watchdog would allow a running node (X2).
func TestShutdownIsNoStall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var stderr bytes.Buffer
		var code atomic.Int64
		slow := seattest.Part{Called: "slow", OnDown: func(context.Context, string, component.Mode) error {
			f.Advance(time.Minute + 2*f.TTL) // a teardown may take a minute, and a loop may stall for a TTL
			return nil
		}}
		a := boot(t, f, "a", onNodes("a"), func(g *node.Given) {
			g.Parts = []component.Part{slow}
			g.Watchdog = watchdog.New(f.TTL, g.Now, &stderr, func(c int) { code.Store(int64(c)) })
		})
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		began := time.Now()
		a.stop()
		if took := time.Since(began); took < time.Minute+2*f.TTL || code.Load() != 0 {
			t.Errorf("after %v of shutdown the watchdog ended the node with %d: %s", took, code.Load(), &stderr)
		}
	})
}
