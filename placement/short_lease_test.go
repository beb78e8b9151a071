package placement_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/placement"
)

// TestSilentNodeCountsOnlyForLongLeases proves that a survivor has room for a short lease as soon as that can lapse.
func TestSilentNodeCountsOnlyForLongLeases(t *testing.T) {
	const a, b events.Incarnation = "a:00000001", "b:00000002"
	const ttl = 6 * time.Second
	for unseen, want := range map[time.Duration][]string{ttl: nil, events.LapsesAfter(ttl): {"short-b"}} {
		v := placement.Hints{
			Seats:  []placement.Seat{{Handle: "long-a"}, {Handle: "long-b"}, {Handle: "short-a", LeaseTTL: ttl}, {Handle: "short-b", LeaseTTL: ttl}},
			Nodes:  map[events.Incarnation]events.NodeFacts{a: {}, b: {}},
			Unseen: map[events.Incarnation]time.Duration{b: unseen},
			Owners: maps.All(map[string]events.Incarnation{"long-a": a, "long-b": b, "short-a": a, "short-b": b}),
			Alive:  func(events.Incarnation) bool { return true },
		}.View()
		v.Self, v.Held, v.CompanyKnown, v.Limits.Claim = "a", []string{"long-a", "short-a"}, true, 4
		var got []string
		claims := placement.Sweep(v).Claims()
		for handle, ok := claims.Next(); ok; handle, ok = claims.Next() {
			got = append(got, handle)
		}
		if _, owned := v.Owner["short-b"]; !slices.Equal(got, want) || owned != (want == nil) {
			t.Errorf("after %v of silence, a claims %q and the owners are %v", unseen, got, v.Owner)
		}
	}
}
