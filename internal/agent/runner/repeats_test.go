package runner_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

func TestWhichMailRepeatsARecordedOne(t *testing.T) {
	mail := func() runner.TriggerEvent {
		return runner.TriggerEvent{ID: "m", Sender: "ann", Attachments: []events.Attachment{{Name: "a.txt", Bytes: 3, Digest: "1"}}}
	}
	recorded, _ := json.Marshal(mail())
	for name, c := range map[string]struct {
		change func(*runner.TriggerEvent)
		want   bool
	}{
		"time":    {func(e *runner.TriggerEvent) { e.Time = time.Now() }, true},
		"token":   {func(e *runner.TriggerEvent) { e.Actor = "shop" }, true},
		"id":      {func(e *runner.TriggerEvent) { e.ID = "n" }, false},
		"sender":  {func(e *runner.TriggerEvent) { e.Sender = "bob" }, false},
		"source":  {func(e *runner.TriggerEvent) { e.Source = "shop" }, false},
		"data":    {func(e *runner.TriggerEvent) { e.Data = []byte("{}") }, false},
		"content": {func(e *runner.TriggerEvent) { e.Attachments[0].Digest = "2" }, false},
	} {
		e := mail()
		c.change(&e)
		if e.Repeats(recorded) != c.want || e.Repeats(nil) {
			t.Errorf("another %s: it repeats the mail: %t", name, !c.want)
		}
	}
}
