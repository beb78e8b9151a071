package graph_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

var pulseOfC = events.PulseLease("node-c")

// pulsing is a fleet in which node-c has the quick seat ada and the patient seats bob and pin, and last renewed its pulse at
// 03:04:20. A position is a second after 03:04:05.
func pulsing(t *testing.T) *world {
	t.Helper()
	w := newWorld()
	w.lives[nodeC] = events.Live
	quick := claimSeat("ada", 1, nodeC)
	quick.Pulse = 1
	w.add(t, events.StreamFleet,
		companyWith(1, events.RosterSeat{Handle: "ada"}, events.RosterSeat{Handle: "bob"}, events.RosterSeat{Handle: "pin", Node: "node-c"}),
		claim(events.NodeLease("node-a"), 1, nodeA, nil), claim(events.NodeLease("node-c"), 1, nodeC, nil), claim(pulseOfC, 1, nodeC, nil),
		quick, claimSeat("bob", 1, nodeC), claimSeat("pin", 1, nodeC), events.SeatEstablished{Handle: "bob", Epoch: 1, Owner: nodeC})
	w.seq[events.StreamFleet] = 14
	w.add(t, events.StreamFleet, events.LeaseRenewed{Lease: pulseOfC, Epoch: 1, Owner: nodeC, TTL: 1500})

	return w
}

// revoke revokes a pulse of node-c at 03:04:22.
func (w *world) revoke(t *testing.T, epoch uint64) {
	t.Helper()
	w.seq[events.StreamFleet] = 16
	w.add(t, events.StreamFleet, events.PulseRevoked{Lease: pulseOfC, Epoch: epoch, Owner: nodeC, LastSeq: 15, TTL: 1500, Unseen: 1800})
}

// takeRevoked has node-a take ada at 03:04:25.
func (w *world) takeRevoked(t *testing.T) {
	t.Helper()
	taken := claimSeat("ada", 2, nodeA)
	taken.Over = &events.Over{Epoch: 1, Owner: nodeC, LastSeq: 5, Revoked: 17}
	w.seq[events.StreamFleet] = 19
	w.add(t, events.StreamFleet, taken)
}

// answers checks that each query's answer has that text, at a time after the start.
func (w *world) answers(t *testing.T, after time.Duration, all map[string]string) {
	t.Helper()
	deps := w.deps(t)
	deps.Now = func() time.Time { return start.Add(after) }
	for query, want := range all {
		if got := post(graph.New(deps), request("{"+query+"}", nil)); !strings.Contains(got.Raw, want) {
			t.Errorf("%s: got %s, want %s", query, got.Raw, want)
		}
	}
}

const (
	silenceOfC  = `node(id: "node-c") { silence { since seatsMoveAt } }`
	silentSince = `{"since":"2030-01-02T03:04:20.2Z","seatsMoveAt":`
)

func TestARevokedPulseShowsAtOnce(t *testing.T) {
	w := pulsing(t)
	w.answers(t, 16*time.Second, map[string]string{
		silenceOfC: `"silence":null`,
		`explainPlacement(handle: "ada") { why }`: "its tenure is quick",
	})

	w.revoke(t, 1)
	w.answers(t, 18*time.Second, map[string]string{
		silenceOfC: silentSince + `"2030-01-02T03:04:50.2Z"}`,
		`seat(handle: "ada") { state silence { since } }`:             `{"state":"UNOWNED","silence":null}`,
		`seat(handle: "bob") { state silence { since seatsMoveAt } }`: `"HELD","silence":` + silentSince + `"2030-01-02T03:04:50.2Z"}`,
		`holding(handle: "ada") { certainty why }`:                    `"LAPSED","why":"the lease of node-c had lapsed by 2030-01-02T03:04:21Z`,
		`explainPlacement(handle: "ada") { verdict holder eligible }`: `"free","holder":null,"eligible":["node-a"]`,
		`explainPlacement(handle: "ada") { why }`:                     "its last holder node-c fell silent",
		`explainPlacement(handle: "bob") { verdict why }`:             `"waiting","why":"node-c is silent; the seat is claimed when its lease lapses`,
		`explainPlacement(handle: "bob") { why }`:                     "with failover: quick it would have moved",
		`explainPlacement(handle: "pin") { why }`:                     `): node-c is silent"`, // and no advice, since no other node may take it
	})

	w.add(t, events.StreamFleet, claim(pulseOfC, 2, nodeC, nil))
	w.answers(t, 19*time.Second, map[string]string{
		silenceOfC:                      `"silence":null`,
		`seat(handle: "ada") { state }`: "UNOWNED",
		`explainPlacement(handle: "pin") { verdict }`: "placed",
	})
}

func TestASilenceEndsWithThePresence(t *testing.T) {
	w := pulsing(t)
	w.quiet = map[events.Incarnation]events.Silence{nodeC: {For: 40 * time.Second, Lapses: 5 * time.Second}}
	w.answers(t, 50*time.Second, map[string]string{`seat(handle: "ada") { silence { seatsMoveAt } }`: "03:05:00Z"})

	w.revoke(t, 1)
	w.answers(t, 50*time.Second, map[string]string{silenceOfC: silentSince + `"2030-01-02T03:05:00Z"}`})

	w.quiet = nil
	w.lives[nodeC] = events.Lapsed
	w.answers(t, time.Minute, map[string]string{silenceOfC: `"silence":null`})
}

func TestATenureLapsedWithItsPulse(t *testing.T) {
	for name, c := range map[string]struct {
		revoked uint64
		pruned  bool
		want    string
	}{
		"its last renewal is kept": {1, false, `"heldUntil":"2030-01-02T03:04:20Z","lapsedBy":"2030-01-02T03:04:21.5Z"`},
		"that is pruned":           {1, true, `"heldUntil":"2030-01-02T03:04:19.2Z","lapsedBy":"2030-01-02T03:04:21.7Z"`},
		"a later pulse is revoked": {2, false, `"heldUntil":"2030-01-02T03:04:10Z","lapsedBy":"2030-01-02T03:04:22Z"`},
	} {
		t.Run(name, func(t *testing.T) {
			w := pulsing(t)
			if c.pruned {
				w.log = w.log[:len(w.log)-1]
			}
			w.revoke(t, c.revoked)
			w.takeRevoked(t)
			w.answers(t, time.Hour, map[string]string{
				`tenures(handle: "ada") { edges { node { end reason lapse { heldUntil lapsedBy } } } }`: `"LAPSED","reason":"pulse_lost","lapse":{` + c.want,
			})
		})
	}
}

// The node never came back. Its presence and its patient seats outlasted the takeover.
func TestFleetThenOfANodeWhosePulseWasRevoked(t *testing.T) {
	w := pulsing(t)
	w.revoke(t, 1)
	w.takeRevoked(t)
	w.lives[nodeC] = events.Lapsed
	for at, want := range map[string]string{"04:19": "READY", "04:23": "UNKNOWN", "04:30": "UNKNOWN", "05:15": "LAPSED"} {
		w.answers(t, time.Hour, map[string]string{`fleet(at: {time: "2030-01-02T03:` + at + `Z"}) { nodes { id state } }`: `"node-c","state":"` + want})
	}
}
