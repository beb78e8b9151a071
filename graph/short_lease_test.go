package graph_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// missing is a host that has not seen nodeC for ten seconds.
type missing struct{ *world }

func (missing) Unseen() map[events.Incarnation]time.Duration {
	return map[events.Incarnation]time.Duration{nodeC: 10 * time.Second}
}

func TestAShortLeaseLapsesBeforeItsHoldersPresence(t *testing.T) {
	w := acme(t)
	w.lives[nodeC] = events.Live
	short := claimSeat("eve", 1, nodeC)
	short.TTL = 6000
	w.add(t, events.StreamFleet,
		companyWith(3, events.RosterSeat{Handle: "eve", LeaseTTL: 6000}, events.RosterSeat{Handle: "fay"}),
		short, events.SeatEstablished{Handle: "eve", Epoch: 1, Owner: nodeC})
	deps := w.deps(t)
	deps.Host = missing{w}
	got := post(graph.New(deps), request(`{
		short: seat(handle: "eve") { state } long: seat(handle: "fay") { state }
		explainPlacement(handle: "eve") { verdict group eligible } }`, nil))
	for _, want := range []string{
		`"short":{"state":"UNOWNED"}`, `"long":{"state":"HELD"}`, `"verdict":"waiting","group":"anywhere, silent node-c","eligible":["node-a"]`,
	} {
		if !strings.Contains(got.Raw, want) {
			t.Errorf("got %s, want %s", got.Raw, want)
		}
	}
}

func TestExplanationNamesATTLThatTheRoleNoLongerHas(t *testing.T) {
	for role, want := range map[events.Millis]bool{6000: false, 10_000: true, 0: true} {
		w := acme(t)
		claim := claimSeat("eve", 1, nodeA)
		claim.TTL = 6000
		w.add(t, events.StreamFleet, companyWith(3, events.RosterSeat{Handle: "eve", LeaseTTL: role}), claim)
		got := post(graph.New(w.deps(t)), request(`{ explainPlacement(handle: "eve") { why } }`, nil))
		if strings.Contains(got.Raw, "its present tenure has a lease TTL of 6s") != want {
			t.Errorf("with a lease_ttl of %v: %s", role.Duration(), got.Raw)
		}
	}
}
