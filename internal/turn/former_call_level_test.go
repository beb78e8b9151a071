package turn_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// A restart proves a node dead at any level. But a holder of 0.6.0 would take an early approval.
func TestNobodyIsAskedEarlyBelowLevelSeven(t *testing.T) {
	t.Parallel()
	for at, early := range map[int]bool{level.Seven - 1: false, level.Seven: true} {
		synctest.Test(t, func(t *testing.T) {
			s := &till{Fleet: seattest.New(t, deskTTL), t: t, paid: make(chan struct{}), concurrency: 1}
			s.model = modeltest.New(llm.ChatCompletions, s.answer)
			leveltest.Found(t, s.Conn, at)
			s.apply("")
			s.first = s.boot("a")
			sayIn(t, s.Fleet, "ines", "order")
			s.Until(func() bool { return s.made() == "under way" })

			s.insists()
			s.first.Kill()
			<-s.first.Ended()
			s.boot("a")
			s.Advance(5 * time.Second)
			if asked := s.done("order"); asked != early {
				t.Errorf("at level %d, asked early is %v", at, asked)
			}
			s.Until(func() bool { return s.done("order") })
		})
	}
}
