package turn_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestBriefing(t *testing.T) {
	t.Parallel()
	type mail = []runner.TriggerEvent
	var (
		caller   = runner.TriggerEvent{ID: "1", Sender: "shop:ann"}
		schedule = runner.TriggerEvent{ID: "schedule:report:2026-12-26T12:00:00Z"}
		hook     = runner.TriggerEvent{ID: "hook:github:1"}
		seat     = runner.TriggerEvent{ID: "2", Sender: "cto"}
		result   = runner.TriggerEvent{ID: "3", Type: "job_finished"}
		owed     = func(seats ...string) (q events.Questions) {
			for _, s := range seats {
				q.Owed = append(q.Owed, events.OpenQuestion{From: s})
			}
			return q
		}
	)
	const nobody, mayWait = "Nobody waits", "may be waiting"
	for name, c := range map[string]struct {
		events, began mail
		questions     events.Questions
		postedIn      string
		want          string
	}{
		"a caller":                 {events: mail{caller}, want: mayWait},
		"a caller in a batch":      {events: mail{schedule, caller}, want: mayWait},
		"a token, as a seat":       {events: mail{{Sender: "cto", Actor: "ops"}}, want: mayWait},
		"the company's own mail":   {events: mail{schedule, hook, seat}, want: nobody},
		"post_to":                  {events: mail{schedule}, postedIn: "a Slack channel", want: "goes to a Slack channel. It"},
		"a visitor":                {events: mail{caller}, postedIn: "a visitor in the web chat", want: "Your answer goes to a visitor in the web chat. It"},
		"a question":               {events: mail{seat}, questions: owed("cto"), want: "the seat that asked: cto."},
		"questions":                {events: mail{seat}, questions: owed("cto", "ceo", "cto"), want: "seats that asked: ceo, cto."},
		"a post and a question":    {events: mail{seat}, questions: owed("cto"), postedIn: "a thread", want: "yourself. Your answer is sent"},
		"a caller's work resumes":  {events: mail{seat}, began: mail{caller}, want: mayWait},
		"a schedule's job resumes": {events: mail{result}, began: mail{schedule}, want: nobody},
		"an answer on its own":     {events: mail{seat}, questions: events.Questions{Asked: 1}, want: mayWait},
	} {
		tn := turn.Turn{Request: runner.Request{Events: c.events}, Questions: c.questions}
		if c.began != nil {
			tn.Resume = &runner.Resume{Events: c.began}
		}
		noon := time.Date(2026, 12, 26, 12, 0, 0, 0, time.UTC)
		tn.Brief(noon.In(time.FixedZone("Pacific/Auckland", 13*3600)), c.postedIn, func(handle string) bool { return handle == "cto" })
		b := tn.Briefing
		if !strings.Contains(b.Readers, c.want) || b.Now != "2026-12-27T01:00:00+13:00" || b.Weekday != "Sunday" || b.Timezone != "Pacific/Auckland" {
			t.Errorf("%s: got %+v, want %q", name, b, c.want)
		}
	}
}
