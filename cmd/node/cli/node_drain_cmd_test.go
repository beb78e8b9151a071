package cli

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// TestDrainOfANodeThatClaimsItsPresenceAgain: a node that was cut off for longer than a TTL claims its presence
// again, and its drain goes on. One that was restarted is not cordoned any more.
func TestDrainOfANodeThatClaimsItsPresenceAgain(t *testing.T) {
	claim := func(d *draining, said events.NodeFacts) error {
		_, err := d.event(events.Recorded{Seq: 9, Event: events.LeaseClaimed{Lease: events.NodeLease("a"), Owner: "a:0000000a", Node: &said}})
		return err
	}
	d := &draining{node: "a", from: 5, left: map[string]bool{"dev": true}, show: func([]string) {}}
	if err := claim(d, events.NodeFacts{Cordoned: true, Draining: true}); err != nil {
		t.Errorf("after an outage: %v", err)
	}
	if err := claim(d, events.NodeFacts{}); err == nil || !strings.Contains(err.Error(), "was started again") {
		t.Errorf("after a restart: %v", err)
	}
}
