package learning_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// TestRefusedFactsStay: what people had a seat forget about somebody is not learned again after years, also if the
// agent itself has forgotten the rest since.
func TestRefusedFactsStay(t *testing.T) {
	t.Parallel()
	m := newMemory()
	refusing, forgotten := person("ops"), person("eve")
	refusing.Refused = []string{events.RowKey("is ill")}
	refusing.Known = []events.KnownFact{{Text: "likes tea", At: m.now, Origin: refusing.Origin}}
	m.write(refusing)
	m.write(events.RowForgotten{RowBody: forgotten.RowBody, Kind: events.KindPerson, Why: "left", Refused: refusing.Refused})
	m.write(person("ada"))
	m.now = m.now.Add(2 * 365 * day)
	m.learn(t)
	for who, stays := range map[string]bool{"ops": true, "eve": true, "ada": false} {
		if there := m.seat.At(events.NewRowID(events.KindPerson, who)) > 0; there != stays {
			t.Errorf("after two years the row of %s is there: %v", who, there)
		}
	}
	if _, _, known := m.seat.Person("ops"); known {
		t.Error("after two years the seat still knows ops")
	}
	for _, fact := range []string{"is ill", "has a cat"} {
		for _, who := range []string{"ops", "eve"} {
			if _, _, err := m.seat.LearnPerson("ada", who, "", fact, m.now, person(who).Origin); (err == nil) != (fact == "has a cat") {
				t.Errorf("the agent learns that %s %s: %v", who, fact, err)
			}
		}
	}
}
