package records_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
)

const wakeUpData = `{"task":"` + someTask + `","title":"Old"}`

func wakeUp(id, data string) events.Mail {
	return events.Mail{Handle: "ann", ID: id, Type: events.TaskAssigned, Data: []byte(data)}
}

func TestWakeUpIsRefreshed(t *testing.T) {
	task := func(state, owner string, version, assigned int) records.Result {
		r := openTask()
		r.Version, r.Task = version, events.TaskFields{Title: "New", State: state, Owner: owner, Assigned: assigned}
		return records.Show(r, true)
	}
	for name, c := range map[string]struct {
		read           records.Result
		data, outdated string
	}{
		"renamed":         {task(records.Open, "ann", 3, 2), `{"task":"T","title":"New"}`, ""},
		"claimed":         {task(records.Doing, "ann", 3, 2), `{"task":"T","title":"New"}`, ""},
		"dropped":         {task(records.Dropped, "ann", 3, 2), `{"owner":"ann","state":"dropped","task":"T","title":"New"}`, "is dropped"},
		"reopened":        {task(records.Open, "", 3, 2), `{"owner":null,"state":"open","task":"T","title":"New"}`, "nobody"},
		"handed over":     {task(records.Open, "ben", 3, 3), `{"owner":"ben","state":"open","task":"T","title":"New"}`, "ben"},
		"handed back":     {task(records.Open, "ann", 4, 4), `{"owner":"ann","state":"open","task":"T","title":"New"}`, "again"},
		"deleted":         {records.Result{Lag: new(int64(0))}, `{"state":"deleted","task":"T","title":"Old"}`, "deleted"},
		"an old version":  {task(records.Open, "ben", 1, 1), `{"task":"T","title":"Old"}`, ""},
		"not in the copy": {records.Result{Lag: new(int64(1))}, `{"task":"T","title":"Old"}`, ""},
		"lag unknown":     {records.Result{}, `{"task":"T","title":"Old"}`, ""},
	} {
		for _, kind := range []string{".assigned.2", ".reminder.2"} {
			w, ok := records.WakeUpOf(wakeUp(someTask+kind, wakeUpData))
			data, why := w.Refresh(c.read)
			if got := strings.Replace(string(data), someTask, "T", 1); !ok || got != c.data || (why == "") != (c.outdated == "") || !strings.Contains(why, c.outdated) {
				t.Errorf("%s: got %s, %q; want %s, %q", name, got, why, c.data, c.outdated)
			}
		}
	}
}

func TestOtherMailIsNoWakeUp(t *testing.T) {
	for _, m := range []events.Mail{
		wakeUp("order.assigned.1", `{"task":"order"}`), wakeUp(someTask, wakeUpData), wakeUp(someTask+".review.1", wakeUpData),
		wakeUp(someTask+".assigned.x", wakeUpData), wakeUp(someTask+".assigned.1", `{"text":"hello"}`), wakeUp(someTask+".assigned.1", `null`),
		{ID: someTask + ".assigned.1", Type: events.A2ARequest, Data: []byte(wakeUpData)},
	} {
		if _, ok := records.WakeUpOf(m); ok {
			t.Errorf("%s %s with %s was taken for a wake-up", m.Type, m.ID, m.Data)
		}
	}
}

func FuzzWakeUp(f *testing.F) {
	f.Add(someTask+".assigned.1", wakeUpData)
	f.Add(someTask+".reminder.-1", `{"task":"`+someTask+`","n":1e999}`)
	f.Fuzz(func(t *testing.T, id, data string) {
		if w, ok := records.WakeUpOf(wakeUp(id, data)); ok {
			if fresh, _ := w.Refresh(records.Show(openTask(), true)); !json.Valid(fresh) {
				t.Fatalf("%q became %q", data, fresh)
			}
		}
	})
}
