package job_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestUnsay(t *testing.T) {
	said := func(by, answer string) events.JobExchange {
		return events.JobExchange{Question: job.Text("why?"), Answer: job.Text(answer), By: by}
	}
	answered := func(to, by string, all ...events.JobExchange) job.Record {
		return job.Record{To: to, By: by, Exchanges: all}
	}
	denied := func(by, why string) job.Record { return job.Record{Outcome: events.JobDenied, By: by, Why: why} }
	cancelled := func(why string) job.Record { return job.Record{End: events.JobCancelled, By: "bob", Failure: why} }
	withFiles := func(j job.Record, files ...events.Attachment) job.Record {
		j.Mail = []events.JobMail{{Attachments: files}}
		return j
	}
	open := events.JobExchange{Question: job.Text("and?")}
	long := events.JobExchange{Question: job.Text("why?"), Answer: events.JobData{Parts: []string{"digest"}}, By: "ada"}

	for name, c := range map[string]struct{ before, after job.Record }{
		"hers among others": {
			answered("ada", "", said("ada", "a"), said("bob", "b"), open), answered("ada", "", said("ada", job.Unsaid), said("bob", "b"), open),
		},
		"in parts":              {answered("", "ada", long), answered("", "ada", said("ada", job.Unsaid))},
		"an old record, by her": {answered("", "ada", said("", "a")), answered("", "ada", said("", job.Unsaid))},
		"an old record, to her": {answered("ada", "", said("", "a")), answered("ada", "", said("", job.Unsaid))},
		"another's old record":  {answered("bob", "bob", said("", "b")), answered("bob", "bob", said("", "b"))},
		"her files": {
			withFiles(answered("", "ada", said("ada", "a")), events.Attachment{}), withFiles(answered("", "ada", said("ada", job.Unsaid))),
		},
		"her denial":             {denied("ada", "no"), denied("ada", job.Unsaid)},
		"another's denial":       {denied("bob", "no"), denied("bob", "no")},
		"her cancellation":       {cancelled("cancelled by ada: a: b"), cancelled("cancelled by ada: " + job.Unsaid)},
		"one without a reason":   {cancelled("cancelled by ada"), cancelled("cancelled by ada")},
		"another's cancellation": {cancelled("cancelled by bob: ada: no"), cancelled("cancelled by bob: ada: no")},
	} {
		hers := func(name string) bool { return name == "ada" }
		original, _ := json.Marshal(c.before)

		got, changed := job.Unsay(c.before, hers)
		if !reflect.DeepEqual(got, c.after) || changed == reflect.DeepEqual(c.before, c.after) {
			t.Errorf("%s: got %+v and %t, want %+v", name, got, changed, c.after)
		}
		if _, again := job.Unsay(got, hers); again {
			t.Errorf("%s: it changes a second time", name)
		}
		if now, _ := json.Marshal(c.before); string(now) != string(original) {
			t.Errorf("%s: the argument has changed", name)
		}
	}
}
