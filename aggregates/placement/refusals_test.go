package placement_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/placement"
)

// refuse has nodes that cannot run the seat for now.
func refuse(v *placement.View, handle string, nodes ...string) {
	if v.Refusals == nil {
		v.Refusals = map[string][]placement.Refuser{}
	}
	for _, id := range nodes {
		v.Refusals[handle] = append(v.Refusals[handle], placement.Refuser{Node: id})
	}
}

// Given three nodes with two seats each, and a seventh that only c can run: c has room for
// it once a and b have refused it, and claims nothing else with that room.
func TestARefusedSeatFitsTheNodeThatCanRunIt(t *testing.T) {
	v := viewOf(numbered("any", 6), node("a"), node("b"), node("c"))
	v.Self, v.Held = "c", []string{"any-0", "any-1"}
	v.Owner = map[string]string{"any-2": "a", "any-3": "a", "any-4": "b"}
	same(t, "claims before", placement.Sweep(v).Claim, nil)
	refuse(&v, "any-5", "a", "b")
	same(t, "claims", placement.Sweep(v).Claim, []string{"any-5"})
	v.Self, v.Held = "b", []string{"any-4"}
	if claim := placement.Sweep(v).Claim; slices.Contains(claim, "any-5") {
		t.Errorf("b refused any-5 and would claim %q", claim)
	}
}

// Given a seat that each node has refused: it is unplaceable, until one may try again.
func TestASeatThatEachNodeRefused(t *testing.T) {
	v := viewOf(numbered("any", 1), node("a"), node("b"))
	refuse(&v, "any-0", "a", "b")
	same(t, "unplaceable", placement.Sweep(v).Unplaceable, []string{"any-0"})
	v.Refusals["any-0"][0].Again = true
	same(t, "unplaceable later", placement.Sweep(v).Unplaceable, nil)
	same(t, "claims", placement.Sweep(v).Claim, []string{"any-0"})
}

// Given a node that runs a seat which it refused earlier, by an old hint: it keeps it. And a
// node with too many seats gives back those first that the others can run.
func TestARefusalTakesNoSeatAway(t *testing.T) {
	v := viewOf(numbered("any", 4), node("a"), node("b"))
	v.Held = []string{"any-0", "any-1", "any-2", "any-3"}
	refuse(&v, "any-0", "a")
	p := placement.Sweep(v)
	same(t, "moved", p.Moved, nil)
	if slices.Contains(p.Release, "any-0") {
		t.Errorf("gives back %q", p.Release)
	}
	for _, h := range []string{"any-0", "any-3"} {
		v.Refusals = map[string][]placement.Refuser{h: {{Node: "b", Again: true}}}
		if p := placement.Sweep(v); len(p.Release) != 2 || slices.Contains(p.Release, h) {
			t.Errorf("b refused %s, and a gives back %q", h, p.Release)
		}
	}
}

// Given that one of seven seats is refused for a moment: no node gives a seat back because
// the share of the other six is smaller.
func TestARefusalMovesNoOtherSeat(t *testing.T) {
	v := viewOf(numbered("any", 7), node("a"), node("b"), node("c"))
	v.Held, v.Earlier = []string{"any-0", "any-1", "any-2"}, v.Nodes
	refuse(&v, "any-6", "b")
	same(t, "gives back", placement.Sweep(v).Release, nil)
}
