package knowledge_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// TestOutside: people see each call once, the newest first, wherever the seat still has it.
func TestOutside(t *testing.T) {
	call := events.OutsideCall{Run: "r", Number: 1, Tool: "shop__order", Same: "s", Args: []byte(`{"what":"ink"}`), EventIDs: []string{"e"}}
	row := events.RowBody{Handle: "dev", Key: events.RowKey("r/1"), Origin: told}
	later := row
	later.Prev = 1
	begun := events.CallBegun{RowBody: row, OutsideCall: call}
	returned := events.CallReturned{RowBody: later, OutsideCall: call, Outcome: events.CallMade, Value: []byte(`7`)}
	turn := func(work string, calls ...events.CallDone) events.EpisodeRecorded {
		return events.EpisodeRecorded{
			RowBody: events.RowBody{Handle: "dev", Key: events.RowKey(work), Origin: events.Origin{By: events.ByTurn, WorkKey: work, Trust: events.TrustOwn}},
			Outcome: events.OutcomeDone, EventIDs: []string{work}, Calls: calls,
		}
	}
	old := events.CallDone{Tool: "shop__stock", Outcome: events.CallFailed, Begun: 900}
	same := events.CallDone{Tool: "shop__order", Outcome: events.CallUnknown, Begun: 1}
	for _, c := range []struct {
		name    string
		log     []events.Event
		running bool
		only    events.CallOutcome
		want    string
	}{
		{"none", []events.Event{turn("w")}, false, "", ""},
		{"it runs", []events.Event{begun}, true, "", `1 shop__order running {"what":"ink"}`},
		{"its node died", []events.Event{begun}, false, "", `1 shop__order unknown {"what":"ink"}`},
		{"it returned", []events.Event{begun, returned}, true, "", `1 shop__order made {"what":"ink"}7`},
		{"in an episode and on record", []events.Event{begun, returned, turn("w", same, old)}, false, "", `900 shop__stock failed , 1 shop__order made {"what":"ink"}7`},
		{"in two episodes", []events.Event{turn("v", old), turn("w", same)}, false, "", `900 shop__stock failed , 1 shop__order unknown `},
		{"only unknown ones", []events.Event{turn("v", old), turn("w", same)}, false, events.CallUnknown, `1 shop__order unknown `},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := &history{}
			for _, e := range c.log {
				h.add(e)
			}
			ask := knowledge.Inquiry{Want: knowledge.WantCalls, Running: map[events.RowID]bool{call.ID(): c.running}}
			if c.only != "" {
				ask.Outcomes = []events.CallOutcome{c.only}
			}
			answer, err := h.Answer(ask, h.now(), nil)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, o := range answer.Calls {
				got = append(got, strings.Join([]string{strconv.FormatUint(o.Begun, 10), o.Tool, string(o.Outcome), string(o.Args) + string(o.Value)}, " "))
			}
			if strings.Join(got, ", ") != c.want || answer.Total != len(got) || answer.Calls == nil {
				t.Errorf("got %q of %d, want %q", got, answer.Total, c.want)
			}
			ask.Limit = 1
			first, _ := h.Answer(ask, h.now(), nil)
			if len(got) < 2 {
				return
			}
			ask.Before = first.Calls[0].Begun
			second, _ := h.Answer(ask, h.now(), nil)
			if !first.More || second.More || len(second.Calls) != 1 || second.Calls[0].Begun >= ask.Before {
				t.Errorf("pages of one: %+v, then %+v", first, second)
			}
		})
	}
}

func TestTheCallsOfAConversationIncludeOpenOnesInDoubt(t *testing.T) {
	h := &history{}
	for i, thread := range []string{events.TurnToken("kim"), events.TurnToken("lee"), ""} {
		run := strconv.Itoa(i)
		h.add(events.CallBegun{
			RowBody:     events.RowBody{Handle: "dev", Key: events.RowKey(run + "/1"), Origin: told},
			OutsideCall: events.OutsideCall{Run: run, Number: 1, Tool: run, Same: "s", EventIDs: []string{run}, Thread: thread},
		})
	}

	got, err := h.Answer(knowledge.Inquiry{Want: knowledge.WantCalls, Conversation: "kim"}, h.now(), nil)
	if err != nil || len(got.Calls) != 2 || got.Calls[0].Tool+got.Calls[1].Tool != "20" {
		t.Errorf("got %+v, %v", got.Calls, err)
	}
}
