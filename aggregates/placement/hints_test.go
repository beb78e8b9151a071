package placement_test

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
)

// TestHints proves what follows from what the log says: nodes are what they say of
// themselves, a dead process holds nothing, and only the company's seats count as held.
func TestHints(t *testing.T) {
	const a, b, dead events.Incarnation = "a:00000001", "b:00000002", "c:00000003"
	owners := map[string]events.Incarnation{"dev": a, "ops": a, "removed": a, "pm": b, "qa": dead}
	v := placement.Hints{
		Seats: []placement.Seat{{Handle: "dev"}, {Handle: "ops"}, {Handle: "pm"}, {Handle: "qa"}, {Handle: "free"}},
		Nodes: map[events.Incarnation]events.NodeFacts{
			a: {Cordoned: true, Labels: map[string]string{"zone": "x"}}, b: {Roles: []string{"workers"}},
		},
		Failing: map[events.Incarnation]bool{b: true},
		Owners:  maps.All(owners),
		Alive:   func(o events.Incarnation) bool { return o != dead },
	}.View()
	slices.SortFunc(v.Nodes, func(x, y placement.Node) int { return strings.Compare(x.ID, y.ID) })
	want := []placement.Node{
		{ID: "a", Labels: map[string]string{"zone": "x"}, Seats: true, Draining: true, SeatsHeld: 2},
		{ID: "b", Withdrawn: true, SeatsHeld: 1},
	}
	if !reflect.DeepEqual(v.Nodes, want) {
		t.Errorf("nodes %+v, want %+v", v.Nodes, want)
	}
	if want := map[string]string{"dev": "a", "ops": "a", "removed": "a", "pm": "b"}; !maps.Equal(v.Owner, want) || !v.RosterKnown || v.CompanyKnown {
		t.Errorf("owners %v, want %v; view %+v", v.Owner, want, v)
	}
}
