package aggregates_test

import (
	"errors"
	"reflect"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// leaseAfter is a lease whose newest event is e, at position 7.
func leaseAfter(e events.Event) aggregates.Lease {
	return aggregates.EvolveLease(aggregates.Lease{}, 7, e)
}

func TestAPulseIsRevokedOnceItsStatedTTLHasLapsed(t *testing.T) {
	pulse := events.PulseLease(alpha.NodeID())
	claimed := events.LeaseClaimed{Epoch: 3, Owner: alpha, TTL: 1500}
	slow := events.LeaseRenewed{Epoch: 3, Owner: alpha, TTL: 4000}
	for name, c := range map[string]struct {
		newest events.Event
		unseen time.Duration
		known  bool
		ttl    events.Millis // in the revocation; 0 if there is none
	}{
		"lapsed":           {claimed, 1750 * time.Millisecond, true, 1500},
		"within the slack": {claimed, 1749 * time.Millisecond, true, 0},
		"of unknown age":   {claimed, time.Hour, false, 0},
		"slow, lapsed":     {slow, 4250 * time.Millisecond, true, 4000},
		"slow, alive":      {slow, 4249 * time.Millisecond, true, 0},
		"released":         {events.LeaseReleased{Epoch: 3, Owner: alpha}, time.Hour, true, 0},
		"revoked already":  {events.PulseRevoked{Epoch: 3, Owner: alpha}, time.Hour, true, 0},
	} {
		var want []events.Event
		if c.ttl != 0 {
			want = append(want, events.PulseRevoked{Lease: pulse, Epoch: 3, Owner: alpha, LastSeq: 7, TTL: c.ttl, Unseen: events.MillisOf(c.unseen)})
		}
		got, err := aggregates.DecideLease(leaseAfter(c.newest), aggregates.RevokePulse{Lease: pulse, Unseen: c.unseen, Known: c.known})
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, want)
		}
	}
}

func TestARevokedPulseGoesOnOnlyAtTheNextEpoch(t *testing.T) {
	pulse := events.PulseLease(alpha.NodeID())
	revoked := leaseAfter(events.PulseRevoked{Epoch: 3, Owner: alpha})

	_, err := aggregates.DecideLease(revoked, aggregates.RenewLease{Lease: pulse, Owner: alpha, Epoch: 3})
	if !errors.As(err, new(*aggregates.EndedError)) {
		t.Errorf("a renewal: got %v, want that it has ended", err)
	}

	got, err := aggregates.DecideLease(revoked, aggregates.ClaimLease{Lease: pulse, Owner: alpha, TTL: events.PulseTTL})
	want := []events.Event{events.LeaseClaimed{Lease: pulse, Epoch: 4, Owner: alpha, TTL: 1500}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("a claim: got %+v, %v, want %+v", got, err, want)
	}
}

func TestARevocationFreesOnlyQuickTenures(t *testing.T) {
	quick := events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: 45_000, Pulse: 3}
	then := func(cmd aggregates.LeaseCommand) events.Event {
		decided, err := aggregates.DecideLease(leaseAfter(quick), cmd)
		if err != nil {
			t.Fatal(err)
		}
		return decided[0]
	}

	for name, c := range map[string]struct {
		newest  events.Event
		revoked uint64
		free    bool
	}{
		"quick":       {quick, 9, true},
		"renewed":     {then(aggregates.RenewLease{Lease: dev, Owner: alpha, Epoch: 1}), 9, true},
		"not revoked": {quick, 0, false},
		"patient":     {events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: 45_000}, 9, false},
		"fenced":      {then(aggregates.FenceLease{Lease: dev, Epoch: 1}), 9, false},
	} {
		claim := aggregates.ClaimLease{Lease: dev, Owner: beta, TTL: 45 * time.Second, Pulse: 5, Known: true, Unseen: 2 * time.Second, Revoked: c.revoked}
		got, err := aggregates.DecideLease(leaseAfter(c.newest), claim)
		if !c.free {
			if !errors.As(err, new(*aggregates.HeldError)) {
				t.Errorf("%s: got %+v, %v, want that it is held", name, got, err)
			}
			continue
		}

		want := []events.Event{events.LeaseClaimed{
			Lease: dev, Epoch: 2, Owner: beta, TTL: 45_000, Pulse: 5, Over: &events.Over{Epoch: 1, Owner: alpha, LastSeq: 7, Revoked: 9},
		}}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, want)
		}
	}
}
