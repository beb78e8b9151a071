package knowledge_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// TestFinishedCallsOfABusyTurn: a turn made more calls than its episode has room for. The records of the first ones
// are not needed either.
func TestFinishedCallsOfABusyTurn(t *testing.T) {
	t.Parallel()
	h := &history{}
	for i := range 3 {
		call := events.OutsideCall{Run: "r", Number: i + 1, Tool: "shop__order", Same: fmt.Sprint(i), EventIDs: []string{"m"}, Began: h.now()}
		e := events.CallBegun{RowBody: events.RowBody{Handle: "dev", Origin: told}, OutsideCall: call}
		_, e.Key, _ = call.ID().Split()
		h.add(e)
	}
	if n := len(h.Finished()); n != 0 {
		t.Errorf("during the turn %d calls are finished", n)
	}
	e := events.EpisodeRecorded{EventIDs: []string{"m"}, Ended: h.now()}
	e.Handle, e.Key, e.Origin = "dev", events.RowKey(told.WorkKey), told
	for _, c := range h.Calls("m")[1:] {
		e.Calls = append(e.Calls, c.Done())
	}
	h.add(e)
	if n := len(h.Finished()); n != 3 {
		t.Errorf("after it %d calls are finished, want 3", n)
	}
}

func TestCallsInAThread(t *testing.T) {
	t.Parallel()
	h := &history{}
	for i, thread := range []string{"ines", "", "otto", "ines"} {
		call := events.OutsideCall{Run: "r", Number: i + 1, Tool: "shop__order", Same: fmt.Sprint(i), EventIDs: []string{fmt.Sprint("m", i)}, Thread: thread}
		e := events.CallBegun{RowBody: events.RowBody{Handle: "dev", Origin: told}, OutsideCall: call}
		_, e.Key, _ = call.ID().Split()
		h.add(e)
		h.Calls("m0") // so the later ones join a lookup that exists
	}
	for thread, want := range map[string]string{"ines": "023", "": "2"} {
		got := ""
		for _, c := range h.CallsIn(thread, []string{"m2"}) {
			got += c.Same
		}
		if got != want {
			t.Errorf("%q has the calls %s, want %s", thread, got, want)
		}
	}
}

// An erasure changes neither whether a call is known to be made, nor that its record goes once the work is done.
func TestBlankedCalls(t *testing.T) {
	t.Parallel()
	for _, want := range []events.CallOutcome{events.CallUnknown, events.CallMade} {
		h := &history{}
		call := events.OutsideCall{Run: "r", Number: 1, Tool: "shop__order", Same: "s", EventIDs: []string{"m"}, Began: h.now()}
		blank, _ := erasure.Blank(events.CallBegun{RowBody: events.RowBody{Handle: "dev", Origin: told}, OutsideCall: call}, 0)
		_, blank.Key, _ = call.ID().Split()
		if want == events.CallMade {
			blank.Ended = h.now()
		}
		h.add(blank)
		if got := h.Calls("m"); len(got) != 1 || got[0].Outcome != want {
			t.Errorf("got %+v, want %s", got, want)
		}
		e := events.EpisodeRecorded{EventIDs: []string{"m"}, Ended: h.now()}
		e.Handle, e.Key, e.Origin = "dev", events.RowKey(told.WorkKey), told
		h.add(e)
		if n := len(h.Finished()); n != 1 {
			t.Errorf("%d calls are finished", n)
		}
	}
}
