package replay_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

// withoutRenewals returns the history of the killed node as an archive has it, up to a position of FLEET.
func withoutRenewals(t *testing.T, upTo uint64) []byte {
	t.Helper()
	return archived(t, histories(t)["killed-node"], upTo)
}

// archived is withoutRenewals for any history.
func archived(t *testing.T, history []byte, upTo uint64) []byte {
	t.Helper()
	reader, err := audit.NewReader(bytes.NewReader(history))
	if err != nil {
		t.Fatal(err)
	}
	subjects, _ := events.NewSubjects(reader.Header().Prefix)
	tally := audit.NewTally(subjects)

	var kept []events.Message
	for entry, err := reader.Next(); err == nil && entry.Message.Stream == events.StreamFleet; entry, err = reader.Next() {
		if m := entry.Message; m.Seq <= upTo && !strings.HasSuffix(m.Subject, ".renewal") {
			tally.Add(m)
			kept = append(kept, m)
		}
	}

	var out bytes.Buffer
	w, err := audit.NewWriter(&out, tally.Header(map[events.Stream]string{events.StreamFleet: reader.Header().Streams[0].CreatedAt}))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range kept {
		err = errors.Join(err, w.Add(m))
	}
	if _, unclosed := w.Close(); err != nil || unclosed != nil {
		t.Fatal(err, unclosed)
	}

	return out.Bytes()
}

// node-3 last renewed the seat lead at 07.6, for 15 seconds, and was killed. node-2 took the seat over at 23.2.
func TestHoldingOfAKilledNode(t *testing.T) {
	for name, history := range map[string][]byte{"an export": histories(t)["killed-node"], "an archive": withoutRenewals(t, 100)} {
		url := serve(t, history)
		for second, want := range map[string]string{"06.9": "HELD", "07.7": "UNKNOWN", "22.6": "UNKNOWN", "23": "LAPSED"} {
			got := ask(t, url, fmt.Sprintf(`{ holding(handle: "lead", at: {time: "2026-12-23T19:40:%sZ"}) { certainty tenure { nodeId } why } }`, second))
			if !strings.Contains(got, `"`+want+`","tenure":{"nodeId":"node-3"}`) {
				t.Errorf("%s at %s: got %s, want %s", name, second, got, want)
			}
		}
	}
}

// Up to that takeover, node-1 lives and writes nothing but renewals. Without them, it looks like the dead node-3,
// which still has the seat writer.
func TestNoRenewalsAreNoLapse(t *testing.T) {
	got := ask(t, serve(t, withoutRenewals(t, 76)), `{ node(id: "node-1") { state } tenures(handle: "writer") { edges { node { end lapse { lapsedBy } } } } }`)
	if !strings.Contains(got, `"state":"UNKNOWN"`) || !strings.Contains(got, `{"end":null,"lapse":{"lapsedBy":null}}`) {
		t.Errorf("got %s", got)
	}
}

// The history ends with the proof that the designer's node has ended, before any takeover, and has no renewals.
func TestAnEndedNodeHasLapsed(t *testing.T) {
	shop := histories(t)["shop"]
	reader, err := audit.NewReader(bytes.NewReader(shop))
	if err != nil {
		t.Fatal(err)
	}
	var end events.Message
	for end.Header.Get(events.HeaderType) != "node-ended" {
		entry, err := reader.Next()
		if err != nil {
			t.Fatal(err)
		}
		end = entry.Message
	}

	query := fmt.Sprintf(`{ node(id: %q) { state } holding(handle: "designer") { certainty } }`, events.NodeIn(end.Subject))
	got := ask(t, serve(t, archived(t, shop, end.Seq)), query)
	if !strings.Contains(got, `"state":"LAPSED"`) || !strings.Contains(got, `"certainty":"LAPSED"`) {
		t.Errorf("got %s", got)
	}
}
