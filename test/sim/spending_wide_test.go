package sim_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
)

// TestCapsBindAWideSeat: sixty conversations wait for a seat that may run sixteen turns, and that moves while it
// spends. Turns bind exactly, and tokens are overshot by two steps at most (V3).
func TestCapsBindAWideSeat(t *testing.T) {
	const mails, steps = 60, 3
	for name, c := range map[string]struct {
		unit        string
		limit       int
		least, most int64 // requests
	}{
		"turns":  {"turns", 37, 37 * steps, 37 * steps},
		"tokens": {"tokens", 70 * requestTokens, 70, 72},
	} {
		t.Run(name, func(t *testing.T) {
			limit := fmt.Sprintf("day: %d", c.limit)
			document := strings.Replace(modelCompany("timezone: UTC", 1), "s0,", fmt.Sprintf("s0, concurrency: 16, budget: {%s: {%s}},", c.unit, limit), 1)
			spend(t, "ab", document, takesRequests(steps), func(t *testing.T, s *spenders) {
				for i := range mails {
					s.send("s0", fmt.Sprint(i))
				}
				s.Advance(time.Second)
				if serial := int64(5 * requestTokens); s.tally() <= serial {
					t.Errorf("%d tokens in a second, which one turn at a time can spend", s.tally())
				}
				to := "a"
				if len(s.nodes[to].Held()) > 0 {
					to = "b"
				}
				s.Until(func() bool { return s.operate(s.nodes[to], operation.MoveSeat{Handle: "s0", To: to}) == nil })
				s.Advance(2 * s.TTL)
				if got := s.tally() / requestTokens; got < c.least || got > c.most {
					t.Errorf("%d requests under the cap, want %d to %d", got, c.least, c.most)
				}
				if len(recordsOf[events.ChargesGrouped](s, events.StreamUsage)) == 0 {
					t.Error("no charges were grouped, so that form went untried")
				}
				s.revise(limit, "day: 1000000")
				s.Advance(2 * s.TTL)
				for i := range mails {
					if n := s.attempts("s0", fmt.Sprint(i)); n != 1 {
						t.Errorf("after the cap rose, mail %d is done with %d attempts, want 1", i, n)
					}
				}
			})
		})
	}
}
