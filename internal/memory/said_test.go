package memory_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

func TestEpisodeKeepsKeysNumbersAndBooleans(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.visit("1", "ada", "c", `{"text":"Rebook me","booking":58213,"fare":99.95,"flexible":false}`).end(`{"seat":14}`)
		next := a.visit("2", "ada", "c", `"What did it cost?"`)
		contains(t, next.Memory(), "booking: 58213", "fare: 99.95", "flexible: false", "seat: 14")
		contains(t, next.call("recall", `{"query":"58213"}`), "Rebook me")
	})
}

func TestEpisodeKeepsAnAnswerOnce(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		for id, answer := range map[string]string{"short": "Rebooked.", "long": "Rebooked." + strings.Repeat(" Sorry.", 400)} {
			v := a.visit(id, "ada", id, `"Please"`)
			v.Did.Account = answer
			v.end(args(`{"text":%q}`, answer))
			if got := v.call("conversation", `{}`); strings.Count(got, "Rebooked.") != 1 {
				t.Errorf("want the %s answer once in %s", id, got)
			}
		}
	})
}

func TestFactThatReturnsIsNewest(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		const first, second = "Olga parks in the yard behind the old mill", "Olga parks outside"
		a := deskOf(t, f, "a").up()
		for _, step := range [][2]string{{first, `"state":"stored"`}, {second, `"state":"stored"`}, {first, `"state":"known"`}} {
			f.Advance(time.Second)
			a.says("remember", args(`{"text":%q}`, step[0]), step[1])
			a.says("person", args(`{"handle":"ops","learned":%q}`, step[0]), step[1])
		}
		a.down(component.Voluntary)
		var o knowledge.Opening
		if err := json.Unmarshal([]byte(deskOf(t, f, "b").up().opening("Where does Olga park?")), &o); err != nil {
			t.Fatal(err)
		}
		if len(o.Notes) != 2 || o.Notes[0].Text != first || !o.Notes[0].At.After(o.Notes[1].At) {
			t.Errorf("notes: %+v", o.Notes)
		}
		if got := strings.Join(o.People[0].Known, "|"); got != second+"|"+first {
			t.Errorf("facts about the person: %s", got)
		}
	})
}

// The question comes behind more text than an episode keeps, and its answer is the oldest note.
func TestOpeningOfALongMail(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		a.says("remember", `{"text":"The crane lifts nine tons."}`, `"stored"`)
		for i := range 60 {
			a.says("remember", args(`{"text":"Berth %d is free on the weekend."}`, i), `"stored"`)
		}
		contains(t, a.opening(strings.Repeat("We spent a lovely weekend hiking with my sister. ", 60)+"What can the crane lift? Regards, Rui"), "nine tons")
		a.says("recall", `{"query":"cranes, storks and herons"}`, "nine tons", `"weak":true`)
		a.says("recall", `{"query":"crane"}`, "nine tons", `!"weak"`)
	})
}
