package aggregates_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

func TestATakerJudgesByTheNewestEventsTTL(t *testing.T) {
	const fleet, short = 45 * time.Second, 6 * time.Second
	after := func(e events.Event) aggregates.Lease { return aggregates.EvolveLease(aggregates.Lease{}, 7, e) }
	fenced := func(ttl time.Duration) events.Event {
		held := after(events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: events.MillisOf(ttl)})
		decided, err := aggregates.DecideLease(held, aggregates.FenceLease{Lease: dev, Epoch: 1, TTL: fleet})
		if err != nil {
			t.Fatal(err)
		}
		return decided[0]
	}
	for _, c := range []struct {
		newest events.Event
		ttl    time.Duration
	}{
		{events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: 6000}, short},
		{events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: 45000}, fleet},
		{events.LeaseRenewed{Epoch: 1, Owner: alpha, TTL: 6000}, short},
		{events.LeaseRenewed{Epoch: 1, Owner: alpha}, fleet},
		{fenced(short), short},
		{fenced(fleet), fleet},
	} {
		for _, early := range []time.Duration{0, time.Millisecond} {
			claim := aggregates.ClaimLease{
				Lease: dev, Owner: "taker:00000001", TTL: fleet, ShortTTL: 5 * time.Second, Unseen: events.LapsesAfter(c.ttl) - early, Known: true,
			}
			if _, err := aggregates.DecideLease(after(c.newest), claim); (err == nil) != (early == 0) {
				t.Errorf("%v after %+v: %v", claim.Unseen, c.newest, err)
			}
		}
	}
	if ttl := fenced(fleet).(events.LeaseFenced).TTL; ttl != 0 {
		t.Errorf("the fence of a lease with the fleet's TTL names %v", ttl)
	}
}
