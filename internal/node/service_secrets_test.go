package node_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
)

// TestAnAttestedVersionHasNoSecret uses a former token, because the connection already removes the current one from each
// line. The approved call takes its version from the job, and the other call from the turn.
func TestAnAttestedVersionHasNoSecret(t *testing.T) {
	long := strings.Repeat("v", 110) // so that the token spans the cut
	agent := func(t *servicetest.Turn) {
		if t.Resume == nil && t.Text() == "pay" {
			t.Write(`"type":"reset","about":{"version":"` + long + serviceToken + `"}`)
			t.Call("shop__refund", "{}")
			t.Call("shop__waive", "{}")
		}
		echoes(t)
	}

	atServiceDesk(t, agent, func(t *testing.T, d *serviceDesk) {
		d.say("hello")
		d.setToken("the-renewed-token")
		d.Advance(6 * time.Minute) // past keep_alive

		d.write("pay")
		next := d.completion("pay").Next
		d.decide(`approveJob(id: %q, reason: "fine")`)
		d.completion(next)

		var got []string
		for _, r := range d.History(events.StreamFleet) {
			if e, is := r.Event.(events.CallAttested); is {
				got = append(got, e.Tool+" "+e.Version)
			}
		}
		if want := []string{"shop__refund " + long + "[secret]", "shop__waive " + long + "[secret]"}; !slices.Equal(got, want) {
			t.Errorf("attested %q, want %q", got, want)
		}
	})
}
