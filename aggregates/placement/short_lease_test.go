package placement_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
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

func TestSharesDoNotDependOnTTLs(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := drawView(t)
		want := placement.Sweep(v)

		for i := range v.Seats {
			v.Seats[i].LeaseTTL = rapid.SampledFrom([]time.Duration{0, 5, 6, 13}).Draw(t, "ttl") * time.Second
		}
		for i := range v.Nodes {
			v.Nodes[i].Unseen = time.Duration(rapid.IntRange(0, 5).Draw(t, "unseen")) * time.Second
		}

		if got := placement.Sweep(v); !reflect.DeepEqual(got, want) {
			t.Errorf("with TTLs the plan is\n%+v\nand without\n%+v", got, want)
		}
	})
}

func TestSilenceMovesOnlyLapsedSeats(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 90))
		seats := make([]placement.Seat, 1+rng.IntN(12))
		for i := range seats {
			seats[i] = placement.Seat{Handle: fmt.Sprint("s", i), LeaseTTL: time.Duration(rng.IntN(4)) * 6 * time.Second}
		}

		f := newFleet(t, seed, 0, seats)
		for _, id := range []string{"a", "b", "c"} {
			f.join(placement.Node{ID: id, Seats: true})
		}
		f.rest(5)
		before := maps.Clone(f.owner)

		lost := f.nodes["c"]
		for _, unseen := range []time.Duration{8 * time.Second, 14 * time.Second, 20 * time.Second} {
			lapsed := func(s placement.Seat) bool { return before[s.Handle] == "c" && s.LeaseTTL > 0 && s.LeaseTTL < unseen }
			lost.Unseen = unseen
			for _, s := range seats {
				if lapsed(s) && f.owner[s.Handle] == "c" {
					delete(f.owner, s.Handle)
					lost.SeatsHeld--
					lost.held = slices.DeleteFunc(lost.held, func(h string) bool { return h == s.Handle })
				}
			}

			for range 3 {
				f.pass("a")
				f.pass("b")
				for _, s := range seats {
					if now := f.owner[s.Handle]; now == "" || (now != before[s.Handle]) != lapsed(s) {
						t.Fatalf("seed %d: after %v, %+v has gone from %q to %q", seed, unseen, s, before[s.Handle], now)
					}
				}
			}
		}

		lost.Unseen = 0 // as it seems to a node whose own renewal is late
		f.acted = false
		if f.pass("a"); f.acted {
			t.Fatalf("seed %d: one reading without the silence moves a seat", seed)
		}
		f.rest(5)
	}
}
