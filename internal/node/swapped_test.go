package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// TestMemoriesRecreated: somebody recreates the stream of memories under a running seat. The node logs that, and
// the seat can learn again.
func TestMemoriesRecreated(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", onNodes("a"), nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		const fact = `{"handle":"ada","learned":"has a cat"}`
		mustCall(t, a, "of-a", "person", fact)
		f.Conn.Recreate(events.StreamMemories)
		_ = agentCalls(t, a, "of-a", "person", `{"handle":"ada","learned":"has a dog"}`)
		f.Until(func() bool { return a.logs.Count("memory_stream_swapped") == 1 })
		f.Until(func() bool { return agentCalls(t, a, "of-a", "person", fact) == nil })
	})
}
