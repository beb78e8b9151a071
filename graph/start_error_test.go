package graph_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// TestStartError: a seat that its node could not start says why, is listed with those that fail,
// and is explained by that first.
func TestStartError(t *testing.T) {
	t.Parallel()
	w := acme(t)
	const why = "servers: the server shop did not answer"
	w.add(t, events.StreamFleet, events.LeaseReleased{
		Lease: events.SeatLease("ada"), Epoch: 2, Owner: nodeA, Reason: events.ReasonAcquireFailed + ": " + why,
	})
	const query = `{ seats(filter: {failing: true}) { edges { node { handle startError } } } }`
	if got, want := string(w.askInbox(t, mailroom{}, query).Data), `{"seats":{"edges":[{"node":{"handle":"ada","startError":"`+why+`"}}]}}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := ask(t, w, `{ explainPlacement(handle: "ada") { why } }`, nil); !strings.Contains(got.Raw, `"why":"node node-a could not start it: `+why+`; `) {
		t.Errorf("got %s", got.Raw)
	}
	w.add(t, events.StreamFleet, claimSeat("ada", 3, nodeA))
	if got := string(w.askInbox(t, mailroom{}, query).Data); !strings.Contains(got, why) {
		t.Errorf("during the retry: got %s", got)
	}
	w.add(t, events.StreamFleet, events.SeatEstablished{Handle: "ada", Epoch: 3, Owner: nodeA})
	if got := string(w.askInbox(t, mailroom{}, query).Data); got != `{"seats":{"edges":[]}}` {
		t.Errorf("started: got %s", got)
	}
}
