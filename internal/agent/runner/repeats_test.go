package runner_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

func TestWhichMailRepeatsARecordedOne(t *testing.T) {
	mail := func() runner.TriggerEvent {
		return runner.TriggerEvent{ID: "m", Sender: "ann", Source: "shop", Attachments: []events.Attachment{{Name: "a.txt", Bytes: 3, Digest: "1"}}}
	}
	recorded, _ := json.Marshal(mail())
	for name, c := range map[string]struct {
		change func(*runner.TriggerEvent)
		want   bool
	}{
		"time":         {func(e *runner.TriggerEvent) { e.Time = time.Now() }, true},
		"token":        {func(e *runner.TriggerEvent) { e.Actor = "shop" }, true},
		"id":           {func(e *runner.TriggerEvent) { e.ID = "n" }, false},
		"sender":       {func(e *runner.TriggerEvent) { e.Sender = "bob" }, false},
		"source":       {func(e *runner.TriggerEvent) { e.Source = "till" }, true},
		"name":         {func(e *runner.TriggerEvent) { e.Attachments[0].Name = "b.txt" }, true},
		"conversation": {func(e *runner.TriggerEvent) { e.Conversation = "c" }, false},
		"data":         {func(e *runner.TriggerEvent) { e.Data = []byte("{}") }, false},
		"content":      {func(e *runner.TriggerEvent) { e.Attachments[0].Digest = "2" }, false},
	} {
		e := mail()
		c.change(&e)
		if e.Repeats(recorded) != c.want || e.Repeats(nil) {
			t.Errorf("another %s: it repeats the mail: %t", name, !c.want)
		}
	}
}

func TestTheSourceStandsForAMissingSender(t *testing.T) {
	for source, want := range map[string]bool{"/shop": true, "": true, "/till": false} {
		if got := (runner.TriggerEvent{ID: "m", Source: source}).Repeats([]byte(`{"id":"m","data":null,"source":"/shop"}`)); got != want {
			t.Errorf("from %q: got %t", source, got)
		}
	}
}

func TestMailRepeatsItsOwnRecord(t *testing.T) {
	for _, data := range []string{`null`, `{ "b": "<é>", "a": 1.0 }`, `{"a": "<", "a": 2}`, "\"\u2028\xff\""} {
		e := runner.TriggerEvent{ID: "m", Data: []byte(data)}
		for _, marshal := range []func(any) ([]byte, error){json.Marshal, plainjson.Marshal} {
			if recorded, err := marshal(e); err != nil || !e.Repeats(recorded) {
				t.Errorf("%s does not repeat %s: %v", data, recorded, err)
			}
		}
	}
}
