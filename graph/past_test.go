package graph_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

const fleetThen = `{ seatCount heldCount nodes { id incarnation roles labels { key value } protocol since seatsHeld seatsWithdrawn companyRevision
	seats { totalCount edges { node { handle agentId title owner epoch since paused holder { id } } } } } }`

// TestFleetThen proves that the fleet as it was at each position is what a node answered that had
// read the log up to there.
func TestFleetThen(t *testing.T) {
	now := acme(t)
	now.add(t, events.StreamFleet,
		events.SeatPaused{Handle: "ada", By: "ops", Reason: "review"},
		events.NodeReported{Lease: events.NodeLease("node-a"), Epoch: 1, Owner: nodeA, Node: events.NodeFacts{Roles: []string{"api"}, Withdrawn: true, CompanyRevision: 2}},
		events.SeatResumed{Handle: "ada", By: "ops", Reason: "fine"},
		events.LeaseFenced{Lease: events.NodeLease("node-b"), Epoch: 3, Owner: nodeB, Reason: "stuck", By: "ops"},
	)
	then := newWorld()
	for _, m := range now.log {
		r, err := events.Decode(crewlet, m)
		if err != nil {
			t.Fatal(err)
		}
		then.add(t, events.StreamFleet, r.Event)
		want := ask(t, then, `{ fleet `+fleetThen+` }`, nil)
		got := ask(t, now, fmt.Sprintf(`{ fleet(at: {position: "%d"}) %s }`, m.Seq, fleetThen), nil)
		if diff := cmp.Diff(indented(t, want.Raw), indented(t, got.Raw)); diff != "" {
			t.Fatalf("at position %d (-want +got):\n%s", m.Seq, diff)
		}
	}
}

// TestFleetThenStates proves what is said of nodes and seats whose process may have been dead, and
// that the present stays what it is beside the past.
func TestFleetThenStates(t *testing.T) {
	const states = `{ asOf { position } nodes { id state seats { edges { node { handle state } } } } }`
	w := acme(t)
	got := ask(t, w, `{ then: fleet(at: {position: "11"}) `+states+` later: fleet(at: {time: "2030-01-02T03:04:17Z"}) `+states+` fleet { asOf { position } } }`, nil)
	golden(t, "testdata/fleet_then.json", indented(t, got.Raw))
	for query, want := range map[string]string{
		`{ fleet(at: {position: "11"}) { nodes { presenceExpiresAt } } }`:                              "presenceExpiresAt of a node is known for the present only",
		`{ fleet(at: {position: "11"}) { nodes { seats { edges { node { lastError { why } } } } } } }`: "lastError of a seat is known for the present only",
		`{ fleet(at: {position: "99"}) { heldCount } }`:                                                "UNAVAILABLE",
		`{ fleet(at: {time: "2020-01-01T00:00:00Z"}) { heldCount } }`:                                  "BEFORE_HISTORY",
		// node-b lost bob at 12 and claimed others after that.
		`{ fleet(at: {position: "19"}) { nodes { state } } }`: `[{"state":"READY"},{"state":"UNKNOWN"},{"state":"UNKNOWN"}]`,
	} {
		if got := ask(t, w, query, nil); !strings.Contains(got.Raw, want) {
			t.Errorf("%s: got %s, want %s", query, got.Raw, want)
		}
	}
}

// TestCopyAnswersForWhatItHasRead proves that a copy which may lack events does not answer for a time
// after its newest one, and answers for earlier times.
func TestCopyAnswersForWhatItHasRead(t *testing.T) {
	for _, state := range []projections.CopyState{projections.CopyBehind, projections.CopyUnknown, projections.CopyCurrent} {
		w := acme(t)
		c := w.copies[events.StreamFleet]
		c.State = state
		w.copies[events.StreamFleet] = c
		for _, query := range []string{
			`{ holderAt(handle: "ada", at: {time: "%s"}) { owner } }`,
			`{ fleet(at: {time: "%s"}) { heldCount } }`,
			`{ events(filter: {from: {time: "%s"}}) { totalCount } }`,
			`{ events(filter: {to: {time: "%s"}}) { totalCount } }`,
		} {
			for at, want := range map[string]bool{
				"2030-01-02T03:04:26Z": true, // the newest event's
				"2030-01-02T03:30:00Z": state == projections.CopyCurrent,
			} {
				got := ask(t, w, fmt.Sprintf(query, at), nil)
				if answered := got.code() == ""; answered != want || !want && got.code() != "UNAVAILABLE" {
					t.Errorf("%s at %s: "+query+" answers %s", state, at, at, got.Raw)
				}
			}
		}
	}
}

// The node lives now, and was frozen then.
func TestFleetThenOfANodeThatCameBack(t *testing.T) {
	w := newWorld()
	taken := claimSeat("ada", 2, nodeB)
	taken.Over = &events.Over{Epoch: 1, Owner: nodeA, LastSeq: 4, Unseen: 56_000}
	w.add(t, events.StreamFleet,
		companyWith(1, events.RosterSeat{Handle: "ada"}), claim(events.NodeLease("node-a"), 1, nodeA, nil),
		claimSeat("ada", 1, nodeA), events.LeaseRenewed{Lease: events.SeatLease("ada"), Epoch: 1, Owner: nodeA},
	)
	w.seq[events.StreamFleet] = 59 // a position is a second
	w.add(t, events.StreamFleet, taken, claim(events.NodeLease("node-a"), 2, nodeA, nil))

	for at, want := range map[string]string{"04:09": "READY", "04:30": "UNKNOWN", "05:00": "LAPSED", "05:10": "READY"} {
		if got := ask(t, w, `{ fleet(at: {time: "2030-01-02T03:`+at+`Z"}) { nodes { state } } }`, nil); !strings.Contains(got.Raw, want) {
			t.Errorf("at %s: got %s, want %s", at, got.Raw, want)
		}
	}
}

func TestHoldingNowNeedsACurrentCopy(t *testing.T) {
	w := acme(t)
	w.copies[events.StreamFleet] = projections.Copy{Stream: events.StreamFleet, State: projections.CopyBehind}
	got := ask(t, w, `{ held: holding(handle: "ada") { certainty } free: holding(handle: "eve") { certainty } }`, nil)
	if strings.Count(got.Raw, "UNKNOWN") != 2 {
		t.Errorf("got %s, want both unknown", got.Raw)
	}
}
