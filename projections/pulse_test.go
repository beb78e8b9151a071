package projections_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

var (
	pulseOfA  = events.PulseLease("node-a")
	revokingA = events.PulseRevoked{Lease: pulseOfA, Epoch: 3, Owner: nodeA, LastSeq: 1, TTL: 1500, Unseen: 1800}
)

func TestARevocationFreesItsPulseAndEarlierOnes(t *testing.T) {
	next := events.LeaseClaimed{Lease: pulseOfA, Epoch: 4, Owner: nodeA}
	log := fleet(company(1, "dev"), revokingA, next)
	n, _, err := given(t, log...).Node("node-a")
	if err != nil || n.Revoked.Position != 2 || log[1].At.Sub(n.Revoked.Heard) != 1800*time.Millisecond {
		t.Fatalf("got %+v, %v", n, err)
	}
	for pulse, want := range map[uint64]bool{0: false, 1: true, 3: true, 4: false} {
		if got := n.Revoked.Frees(pulse); got != want {
			t.Errorf("pulse %d: got %v, want %v", pulse, got, want)
		}
	}
}

func TestANodeIsSilentUntilItsNextPulseOrProcess(t *testing.T) {
	present := func(epoch uint64, owner events.Incarnation) events.Event {
		return events.LeaseClaimed{Lease: events.NodeLease("node-a"), Epoch: epoch, Owner: owner}
	}
	for name, c := range map[string]struct {
		after events.Event
		want  bool
	}{
		"revoked":            {revokingA, true},
		"a new presence":     {present(2, nodeA), true},
		"a new process":      {present(2, "node-a:000000ff"), false},
		"a new pulse":        {events.LeaseClaimed{Lease: pulseOfA, Epoch: 4, Owner: nodeA}, false},
		"another's pulse":    {events.LeaseClaimed{Lease: events.PulseLease("node-b"), Epoch: 4, Owner: nodeB}, true},
		"it has taken leave": {events.LeaseReleased{Lease: events.NodeLease("node-a"), Epoch: 1, Owner: nodeA}, false},
	} {
		if n, _, err := given(t, fleet(present(1, nodeA), revokingA, c.after)...).Node("node-a"); err != nil || n.Silent() != c.want {
			t.Errorf("%s: got %+v, %v, want silent = %v", name, n, err, c.want)
		}
	}
}

func TestAReleasedPulseIsNoSilence(t *testing.T) {
	n, _, err := given(t, fleet(
		events.LeaseClaimed{Lease: events.NodeLease("node-a"), Epoch: 1, Owner: nodeA},
		events.LeaseClaimed{Lease: pulseOfA, Epoch: 1, Owner: nodeA},
		events.LeaseReleased{Lease: pulseOfA, Epoch: 1, Owner: nodeA, Reason: events.ReasonDrain},
	)...).Node("node-a")
	if err != nil || n.Holder == nil || n.Silent() {
		t.Errorf("got %+v, %v", n, err)
	}
}

// Either way a turn may have been cut off, so the next tenure must not begin asleep.
func TestATenureThatLostItsPulseSaysSoAndWakesTheNext(t *testing.T) {
	quick, taken := claim("dev", 1, nodeA), claim("dev", 2, nodeB)
	quick.Pulse = 3
	taken.Over = &events.Over{Epoch: 1, Owner: nodeA, LastSeq: 2, Revoked: 3}
	givenUp := release("dev", 1, nodeA)
	givenUp.Reason = events.ReasonPulseLost

	held, _, err := given(t, fleet(company(1, "dev"), quick, revokingA)...).Seat("dev")
	if err != nil || held.Holder == nil || held.Holder.Pulse != 3 {
		t.Fatalf("before the takeover: got %+v, %v", held, err)
	}

	for end, ending := range map[projections.End][]events.Event{projections.EndLapsed: {taken}, projections.EndReleased: {givenUp, claim("dev", 2, nodeB)}} {
		v := given(t, fleet(append([]events.Event{company(1, "dev"), quick, revokingA}, ending...)...)...)
		if got := must(v.Tenures(projections.TenureFilter{Handle: "dev"}, 0, 2)).Items[1].Ended; got.End != end || got.Reason != "pulse_lost" {
			t.Errorf("%s: the tenure ended as %+v", end, got)
		}
		if s, _, _ := v.Seat("dev"); !s.MustWake {
			t.Errorf("%s: the next tenure may sleep", end)
		}
	}
}
