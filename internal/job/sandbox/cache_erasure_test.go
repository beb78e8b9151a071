package sandbox_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func TestErasureGivesItsRolesNewCaches(t *testing.T) {
	var erasure atomic.Uint64
	var unknown atomic.Bool
	n := startErasingNode(t, t.TempDir(), true, func(_ context.Context, seat string) (uint64, error) {
		if unknown.Load() {
			return 0, errors.New("no leader")
		}
		if seat != "help-desk" {
			return 0, nil
		}
		return erasure.Load(), nil
	})
	run := func(seat, script string) string {
		ref := cached(script)
		ref.Seat = seat
		return output(t, n, ref)
	}
	const write = `touch "$JOB_CACHE/file"; echo "$JOB_CACHE"`

	hers, other := run("help-desk", write), run("help", write)
	erasure.Store(7)
	if left := run("help-desk", `ls -A "$JOB_CACHE"`); left != "" { // as on a node that was down, and has not swept yet
		t.Errorf("after an erasure, a launch finds %q", left)
	}

	second := run("help-desk", write)
	if err := n.DropErasedCaches(t.Context()); err != nil || isGone(second+"/file") {
		t.Errorf("the new cache is not kept: %v", err)
	}

	erasure.Store(9)
	poll.Until(t, time.Minute, 10*time.Millisecond, "the old caches are gone", func() bool { // a keeper that is exiting still has its cache
		return n.DropErasedCaches(t.Context()) == nil && isGone(hers) && isGone(second)
	})
	if isGone(other + "/file") {
		t.Error("another role has lost its cache")
	}

	unknown.Store(true)
	if err := n.Start(t.Context(), cached("true"), sandbox.Input{}); err == nil {
		t.Error("a launch has a cache of which nothing is known")
	}
}
