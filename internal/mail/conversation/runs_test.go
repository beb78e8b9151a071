package conversation_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// recordRun stores a turn on an issue's mail that ends with a step.
func (d *desk) recordRun(key string, end events.TurnStep) {
	d.t.Helper()
	id := "repository:" + key + "/label/1"
	work := events.DigestAll(id)
	e := events.TurnRecorded{Handle: "shop", Thread: events.TurnToken(key), Work: events.TurnToken(work), Part: events.PartEnded, TurnAttempt: events.TurnAttempt{
		Run: work, Attempt: 1, Epoch: 1, Owner: owner, WorkKey: work, EventIDs: []string{id}, Conversation: key,
	}}
	mail := quoted(map[string]any{"id": id, "type": events.ExternalNotification, "data": map[string]string{"text": "Fix it", "issue_title": "A\nbug"}})
	end.Number = 2
	end.Kind = events.StepEnded
	end.At = time.Now()
	e.Steps = []events.TurnStep{{Number: 1, Kind: events.StepMail, Input: mail}, end}
	d.add(events.StreamTurns, e)
}

func TestARunsRecordTellsOfItWithoutItsCompletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDesk(t)
		d.recordRun("a/b#1", events.TurnStep{Outcome: "completed", Text: job.RunFailed, Output: []byte(`{"outcome":"failed","text":"No credit"}`)})
		d.recordRun("a/b#2", events.TurnStep{Outcome: "suspended", Output: job.Reply("job-1")})

		show := func(s conversation.Status) string { return s.Title + "/" + string(s.State) + "/" + s.Summary }
		for range 2 {
			d.want(conversation.Query{Search: "bug"}, show, "A bug/done/ A bug/failed/No credit")
			d.want(conversation.Query{State: outcome.Failed}, show, "A bug/failed/No credit")
			d.restart()
		}
	})
}
