package sim_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

var pulseOfAlpha = events.PulseLease(alpha.NodeID())

// quickTenure has alpha claim a pulse of 1.5 s, and dev under it.
func (c court) quickTenure(sec float64, epoch, pulse uint64) {
	c.log(sec, events.StreamFleet, events.LeaseClaimed{Lease: pulseOfAlpha, Epoch: pulse, Owner: alpha, TTL: events.MillisOf(1500 * time.Millisecond)})
	c.log(sec, events.StreamFleet, events.LeaseClaimed{Lease: events.SeatLease("dev"), Epoch: epoch, Owner: alpha, Pulse: pulse})
}

func (c court) beat(sec float64, ttl time.Duration) {
	c.log(sec, events.StreamFleet, events.LeaseRenewed{Lease: pulseOfAlpha, Epoch: 1, Owner: alpha, TTL: events.MillisOf(ttl)})
}

func (c court) revoke(sec float64) {
	c.log(sec, events.StreamFleet, events.PulseRevoked{Lease: pulseOfAlpha, Epoch: 1, Owner: alpha})
}

// In each story, alpha has dev under epoch 2 and pulse 1 from second 2 on.
func TestJudgeOfPulses(t *testing.T) {
	for name, story := range map[string]struct {
		tell func(c court)
		want string // in the first fault; "" for none
	}{
		"a deed under a fresh pulse":      {func(c court) { c.deed(3.4, 2, alpha, false) }, ""},
		"a deed before a late renewal":    {func(c court) { c.deed(3.5, 2, alpha, false); c.beat(4, 2*time.Second) }, "its pulse had lapsed"},
		"a deed after a late renewal":     {func(c court) { c.beat(4, 2*time.Second); c.deed(5.9, 2, alpha, false) }, ""},
		"a renewal after the revocation":  {func(c court) { c.revoke(4); c.beat(5, 2*time.Second) }, "not in force"},
		"a pulse that is too long":        {func(c court) { c.beat(3, ttl/2) }, "stated a pulse"},
		"a revocation within the margin":  {func(c court) { c.revoke(3.7) }, "was revoked"},
		"a revocation of a longer pulse":  {func(c court) { c.beat(3, 4*time.Second); c.revoke(6) }, "was revoked"},
		"a takeover after the revocation": {func(c court) { c.revoke(3.8); c.takeOver(4, 3) }, ""},
		"a takeover without one":          {func(c court) { c.takeOver(10, 3) }, "no revocation frees it"},
		"a takeover of a lapsed lease":    {func(c court) { c.takeOver(18, 3) }, ""},
		"a takeover under the next pulse": {func(c court) { c.revoke(4); c.quickTenure(5, 3, 2); c.takeOver(9, 4) }, "no revocation frees it"},
		"a takeover of a fenced seat": {func(c court) {
			c.log(3, events.StreamFleet, events.LeaseFenced{Lease: events.SeatLease("dev"), Epoch: 2, Owner: alpha})
			c.revoke(4)
			c.takeOver(5, 3)
		}, "no revocation frees it"},
		"a takeover in a calm": {func(c court) { c.Calm(c.at(6)); c.revoke(4); c.takeOver(5, 3) }, "was to keep its seats"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCourt()
			c.quickTenure(2, 2, 1)
			story.tell(c)

			found := c.Look()
			if (len(found) == 0) != (story.want == "") || (len(found) > 0 && !strings.Contains(found[0], story.want)) {
				t.Errorf("it found %q, want %q", found, story.want)
			}
		})
	}
}
