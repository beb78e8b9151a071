package dialogue_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/projections"
)

// turnOnM returns a turn of which only the completion is kept.
func turnOnM(change func(*dialogue.Turn)) dialogue.Turn {
	t := dialogue.Turn{Completion: projections.Completion{EventID: "m", EventIDs: []string{"m"}, Position: 1, At: now, Outcome: events.OutcomeDone, Reply: []byte(`"yes"`)}}
	change(&t)
	return t
}

func waiting(id, replyTo string, parked bool) dialogue.OpenMail {
	return dialogue.OpenMail{Mail: events.Mail{ID: id, Type: events.TaskAssigned, Baggage: events.Baggage{ReplyTo: replyTo}}, At: now, Parked: parked}
}

func TestWhatMayHaveGoneOut(t *testing.T) {
	one := func(change func(*dialogue.Turn)) dialogue.Facts {
		return dialogue.Facts{Before: 1, Turns: []dialogue.Turn{turnOnM(change)}}
	}
	with := func(m dialogue.OpenMail, jobs ...dialogue.Job) dialogue.Facts {
		f := one(func(*dialogue.Turn) {})
		f.Open, f.Jobs = []dialogue.OpenMail{m}, jobs
		return f
	}
	for name, tc := range map[string]struct {
		facts dialogue.Facts
		want  string
	}{
		"only a record":           {one(func(t *dialogue.Turn) { t.Position, t.Mail = 0, []events.Mail{waiting("m", "", false).Mail} }), "AGENT lost"},
		"a reply that is long":    {one(func(t *dialogue.Turn) { t.Reply, t.ReplyBytes = nil, projections.MaxReply+1 }), "AGENT"},
		"a failure":               {one(func(t *dialogue.Turn) { t.Outcome = events.OutcomeFailed }), "NOTICE"},
		"a person had it":         {one(func(t *dialogue.Turn) { t.Outcome, t.Detail = events.OutcomeStopped, &events.TurnDetail{Person: "ada"} }), ""},
		"it asked a colleague":    {one(func(t *dialogue.Turn) { t.Next = "answer" }), ""},
		"it waits for a job":      {one(func(t *dialogue.Turn) { t.Next = job.FinishedID("job-" + events.RowKey("j")) }), "NOTICE; NOTICE; NOTICE"},
		"its job owes the post":   {with(waiting("other", "", false), dialogue.Job{Record: job.Record{Post: "m"}}), "AGENT owed"},
		"other mail waits":        {with(waiting("other", "chat:kim", false)), "AGENT; NOTICE"},
		"its mail has no address": {with(waiting("m", "", false)), "AGENT"},
		"its mail is parked":      {with(waiting("m", "chat:kim", true)), "AGENT; NOTICE; NOTICE; NOTICE"},
	} {
		var got []string
		for _, m := range dialogue.Compose(tc.facts, 50) {
			if p := m.Post; p != nil {
				got = append(got, fmt.Sprint(m.Author, map[bool]string{true: " owed"}[p.Owed], map[bool]string{true: " lost"}[p.Lost]))
			}
		}
		if strings.Join(got, "; ") != tc.want {
			t.Errorf("%s: %q, want %s", name, got, tc.want)
		}
	}
}

func TestNoticesDoNotCountAmongTheLastMessages(t *testing.T) {
	f := dialogue.Facts{Open: []dialogue.OpenMail{waiting("a", "", false), waiting("b", "", false), waiting("c", "chat:kim", false)}}
	f.Open[0].At = now.Add(-time.Second)
	if got := dialogue.Compose(f, 2); len(got) != 3 || got[0].EventID != "b" {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyMailThatCameByAnotherWayIsAnOperators(t *testing.T) {
	hers := events.Mail{ID: "hers", Sender: "site:kim"}
	for name, tc := range map[string]struct {
		channel       string
		earlier, mail events.Mail
		want          dialogue.Author
	}{
		"a visitor":                    {"web", hers, events.Mail{Sender: "web:kim"}, dialogue.Customer},
		"one who is known by her mail": {"web", hers, events.Mail{ID: "web:1"}, dialogue.Customer},
		"the API, into a chat":         {"web", hers, events.Mail{Sender: "site:kim"}, dialogue.Operator},
		"a token, beside a customer":   {"api", hers, events.Mail{Actor: "ops"}, dialogue.Operator},
		"a token, for a customer":      {"api", hers, events.Mail{Actor: "ops", Sender: "site:kim"}, dialogue.Customer},
		"a token alone":                {"api", events.Mail{ID: "first", Actor: "ops"}, events.Mail{Actor: "ops"}, dialogue.Customer},
		"nobody, beside a customer":    {"api", hers, events.Mail{}, dialogue.Customer},
	} {
		tc.earlier.Type, tc.mail.Type = events.TaskAssigned, events.TaskAssigned
		got := dialogue.Compose(dialogue.Facts{Channel: tc.channel, Open: []dialogue.OpenMail{{Mail: tc.earlier}, {Mail: tc.mail}}}, 50)
		if got[1].Author != tc.want {
			t.Errorf("%s: %s, want %s", name, got[1].Author, tc.want)
		}
	}
}
