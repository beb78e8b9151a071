package dialogue_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/projections"
)

var now = time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)

func TestDelivery(t *testing.T) {
	end := func(step, why string) events.Event {
		return events.ReplyPosted{ReplyBody: events.ReplyBody{Key: step}, Why: why}
	}
	posted, long := end("2", ""), strings.Repeat("a", 20_000)
	for name, tc := range map[string]struct {
		text  string
		age   time.Duration
		post  dialogue.Post
		steps []events.Event
		want  dialogue.Delivery
	}{
		"no address":          {want: dialogue.NotSent},
		"not begun":           {post: dialogue.Post{Owed: true}, want: dialogue.Sending},
		"expired":             {age: 8 * 24 * time.Hour, want: dialogue.Unknown},
		"only a record":       {post: dialogue.Post{Lost: true}, want: dialogue.Unknown},
		"attempted":           {steps: []events.Event{events.ReplyAttempted{Since: now}}, want: dialogue.Sending},
		"abandoned":           {steps: []events.Event{events.ReplyAttempted{Since: now.Add(-25 * time.Hour)}}, want: dialogue.Unknown},
		"short, not settled":  {text: "hi", post: dialogue.Post{Owed: true}, steps: []events.Event{posted}, want: dialogue.Delivered},
		"between two parts":   {text: long, post: dialogue.Post{Owed: true}, steps: []events.Event{posted}, want: dialogue.Sending},
		"all parts":           {text: long, steps: []events.Event{posted, posted}, want: dialogue.Delivered},
		"a part failed":       {text: long, steps: []events.Event{posted, end("2", "gone")}, want: dialogue.Failed},
		"too many parts":      {text: long, steps: slices.Repeat([]events.Event{posted}, dialogue.MaxParts), want: dialogue.Unknown},
		"taken before":        {steps: []events.Event{end("1", channel.WhyTaken)}, want: dialogue.NotSent},
		"taken after a try":   {steps: []events.Event{end("2", channel.WhyTaken)}, want: dialogue.Failed},
		"taken between parts": {text: long, steps: []events.Event{posted, end("1", channel.WhyTaken)}, want: dialogue.Failed},
	} {
		tc.post.Steps = tc.steps
		m := dialogue.Message{Author: dialogue.Agent, Text: tc.text, At: now.Add(-tc.age), Post: &tc.post}
		if got := dialogue.Settle([]dialogue.Message{m}, now)[0].Delivery; got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
		m.Author = dialogue.Notice
		if shown := len(dialogue.Settle([]dialogue.Message{m}, now)) == 1; shown != (len(tc.steps) > 0 && tc.want != dialogue.NotSent) {
			t.Errorf("%s: a notice is shown: %t", name, shown)
		}
	}
}

func TestEachMessageIsListedOnce(t *testing.T) {
	mail := events.Mail{ID: "m", Type: events.TaskAssigned, Sender: "chat:mia", Data: []byte(`"help"`), Baggage: events.Baggage{ReplyTo: "callback:c"}}
	reply := events.Mail{ID: "r", Type: events.PersonReplied, Data: []byte(`{"text":"here","by":"ada"}`)}
	turn := func(m events.Mail, person, said string) dialogue.Turn {
		return dialogue.Turn{Completion: projections.Completion{
			EventID: m.ID, EventIDs: []string{m.ID}, Position: 1, At: now, Outcome: events.OutcomeDone, Reply: []byte(said),
			Detail: &events.TurnDetail{Type: m.Type, Person: person},
		}}
	}
	answered, suspended := turn(mail, "", `"yes"`), turn(mail, "", `{"job":"j"}`)
	answered.Mail, suspended.Suspended, suspended.Remembered = []events.Mail{mail}, true, "hel"
	taking := dialogue.Job{Said: map[int]events.Mail{1: mail, 2: reply}, Record: job.Record{Taking: &events.JobTaking{
		Messages: []events.JobMessage{{N: 1, ID: "m", Seq: 1, At: now, Done: true}, {N: 2, ID: "r", At: now}},
	}}}
	for name, tc := range map[string]struct {
		facts dialogue.Facts
		want  string
	}{
		"its reply is owed":       {dialogue.Facts{Before: 1, Turns: []dialogue.Turn{answered}, Open: []dialogue.OpenMail{{Mail: mail}}}, "CUSTOMER help ; AGENT yes SENDING"},
		"it has just completed":   {dialogue.Facts{Turns: []dialogue.Turn{answered}}, "CUSTOMER help ; AGENT yes SENDING"},
		"it is settled":           {dialogue.Facts{Before: 1, Turns: []dialogue.Turn{answered}}, "CUSTOMER help ; AGENT yes NOT_SENT"},
		"an old suspended turn":   {dialogue.Facts{Turns: []dialogue.Turn{suspended}}, "CUSTOMER hel "},
		"the result of a job":     {dialogue.Facts{Before: 1, Turns: []dialogue.Turn{turn(events.Mail{ID: "j", Type: events.JobFinished}, "", `"ok"`)}}, "AGENT ok NOT_SENT"},
		"only a job has the text": {dialogue.Facts{Turns: []dialogue.Turn{turn(mail, "ada", ""), turn(reply, "ada", "")}, Jobs: []dialogue.Job{taking}}, "CUSTOMER help ; PERSON here SENDING"},
	} {
		var got []string
		for _, m := range dialogue.Settle(dialogue.Compose(tc.facts, 50), now) {
			got = append(got, fmt.Sprint(m.Author, " ", m.Text, " ", m.Delivery))
		}
		if strings.Join(got, "; ") != tc.want {
			t.Errorf("%s: %q, want %s", name, got, tc.want)
		}
	}
}
