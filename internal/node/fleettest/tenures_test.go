package fleettest_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestTenuresOverlap: the checker that tests of fleets rest on finds a claim
// over a tenure that may still stand, an epoch that is left out, and an event of a
// tenure that is over; a lapse and a release are none.
func TestTenuresOverlap(t *testing.T) {
	const ttl = 3 * time.Second
	lease, start := events.SeatLease("dev"), time.Now()
	at := func(after time.Duration, e events.Event) events.Recorded {
		return events.Recorded{Stream: events.StreamFleet, At: start.Add(after), Event: e}
	}
	claim := func(after time.Duration, epoch uint64) events.Recorded {
		return at(after, events.LeaseClaimed{Lease: lease, Epoch: epoch})
	}
	renew := func(after time.Duration, epoch uint64) events.Recorded {
		return at(after, events.LeaseRenewed{Lease: lease, Epoch: epoch})
	}
	short := func(after time.Duration, epoch uint64) events.Recorded {
		return at(after, events.LeaseClaimed{Lease: lease, Epoch: epoch, TTL: 1000})
	}
	release := at(time.Second, events.LeaseReleased{Lease: lease, Epoch: 1})
	for name, c := range map[string]struct {
		history []events.Recorded
		want    int
	}{
		"lapsed":              {[]events.Recorded{claim(0, 1), renew(time.Second, 1), claim(time.Second+ttl, 2)}, 0},
		"established late":    {[]events.Recorded{claim(0, 1), at(ttl, events.SeatEstablished{Handle: "dev", Epoch: 1}), claim(ttl, 2)}, 0},
		"released":            {[]events.Recorded{claim(0, 1), release, claim(time.Second, 2)}, 0},
		"too early":           {[]events.Recorded{claim(0, 1), renew(time.Second, 1), claim(ttl, 2)}, 1},
		"short, lapsed":       {[]events.Recorded{short(0, 1), claim(time.Second, 2)}, 0},
		"short over long":     {[]events.Recorded{claim(0, 1), short(time.Second, 2)}, 1},
		"epoch left out":      {[]events.Recorded{claim(0, 1), release, claim(time.Second, 3)}, 1},
		"renewed after claim": {[]events.Recorded{claim(0, 1), claim(ttl, 2), renew(ttl, 1)}, 1},
		"renewed and free":    {[]events.Recorded{claim(0, 1), release, renew(ttl, 1)}, 1},
	} {
		if _, got := fleettest.Tenures(c.history, ttl); len(got) != c.want {
			t.Errorf("%s: found %q, want %d", name, got, c.want)
		}
	}
}

// TestTenuresAfterCrash: only the same node's next process, with the same lock, may skip the TTL.
func TestTenuresAfterCrash(t *testing.T) {
	lease := events.SeatLease("dev")
	for name, c := range map[string]struct {
		owner         events.Incarnation
		before, after string // locks
		local, ok     bool
	}{
		"restart":         {"a:2", "x", "x", true, true},
		"another lock":    {"a:2", "x", "y", true, false},
		"no lock":         {"a:2", "", "", true, false},
		"another node":    {"b:2", "x", "x", true, false},
		"same process":    {"a:1", "x", "x", true, false},
		"taken as lapsed": {"a:2", "x", "x", false, false},
	} {
		tenures, overlaps := fleettest.Tenures([]events.Recorded{
			{Event: events.LeaseClaimed{Lease: lease, Epoch: 1, Owner: "a:1", Local: c.before}},
			{Event: events.LeaseClaimed{Lease: lease, Epoch: 2, Owner: c.owner, Local: c.after, Over: &events.Over{Local: c.local}}},
		}, time.Minute)
		if crashed := tenures["dev"][0].Crashed; crashed != c.ok || (len(overlaps) == 0) != c.ok {
			t.Errorf("%s: crashed = %v, overlaps %q", name, crashed, overlaps)
		}
	}
}

// TestTenuresUnderAPulse: only the revocation of its own pulse, after that has lapsed, lets a quick tenure be taken early.
func TestTenuresUnderAPulse(t *testing.T) {
	dev := events.SeatLease("dev")
	pulse := events.PulseLease("a")
	held := func(pulse uint64) events.Event {
		return events.LeaseClaimed{Lease: dev, Epoch: 1, Owner: "a:1", Pulse: pulse}
	}
	renewed := func(ttl events.Millis) events.Event { return events.LeaseRenewed{Lease: pulse, Epoch: 1, TTL: ttl} }
	revoked := func(lastSeq uint64) events.Event {
		return events.PulseRevoked{Lease: pulse, Epoch: 1, LastSeq: lastSeq}
	}
	taken := events.LeaseClaimed{Lease: dev, Epoch: 2, Owner: "b:1"}
	for name, c := range map[string]struct {
		history []events.Event // at positions 10, 20 and so on, two seconds apart
		want    int
	}{
		"revoked":            {[]events.Event{held(1), renewed(1500), revoked(20), taken}, 0},
		"not revoked":        {[]events.Event{held(1), renewed(1500), taken}, 1},
		"patient":            {[]events.Event{held(0), renewed(1500), revoked(20), taken}, 1},
		"a later pulse":      {[]events.Event{held(2), renewed(1500), revoked(20), taken}, 1},
		"fenced":             {[]events.Event{held(1), renewed(1500), revoked(20), events.LeaseFenced{Lease: dev, Epoch: 1}, taken}, 1},
		"revoked early":      {[]events.Event{held(1), renewed(3000), revoked(20), taken}, 1},
		"its renewal pruned": {[]events.Event{held(1), renewed(3000), revoked(21), taken}, 0},
		"renewed afterwards": {[]events.Event{held(1), renewed(1500), revoked(20), renewed(1500)}, 1},
	} {
		var all []events.Recorded
		for i, e := range c.history {
			all = append(all, events.Recorded{Seq: uint64(10 * (i + 1)), At: time.Unix(int64(2*i), 0), Event: e})
		}
		if _, got := fleettest.Tenures(all, time.Minute); len(got) != c.want {
			t.Errorf("%s: found %q, want %d", name, got, c.want)
		}
	}
}
