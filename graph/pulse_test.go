package graph_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

func TestAQuickTenureLapsesBeforeItsHoldersPresence(t *testing.T) {
	w := acme(t)
	w.lives[nodeC] = events.Live
	quick := claimSeat("eve", 1, nodeC)
	quick.Pulse = 1
	w.add(t, events.StreamFleet,
		companyWith(3, events.RosterSeat{Handle: "eve"}, events.RosterSeat{Handle: "fay"}),
		quick, events.SeatEstablished{Handle: "eve", Epoch: 1, Owner: nodeC},
		events.PulseRevoked{Lease: events.PulseLease("node-c"), Epoch: 1, Owner: nodeC, LastSeq: 1, TTL: 1500, Unseen: 1750})
	got := post(graph.New(w.deps(t)), request(`{ quick: seat(handle: "eve") { state } patient: seat(handle: "fay") { state } }`, nil))
	if want := `"quick":{"state":"UNOWNED"},"patient":{"state":"HELD"}`; !strings.Contains(got.Raw, want) {
		t.Errorf("got %s, want %s", got.Raw, want)
	}
}
