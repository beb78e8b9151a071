package dialogue_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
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
		"the rest never left": {text: long, steps: []events.Event{events.ReplyPosted{More: true}}, want: dialogue.Unknown},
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

func TestLast(t *testing.T) {
	// A turn is named by how its post ends.
	steps := map[string][]events.Event{
		"posted":   {events.ReplyPosted{}},
		"given up": {events.ReplyPosted{Why: "gone"}},
		"withheld": {events.ReplyPosted{ReplyBody: events.ReplyBody{Key: "1"}, Why: channel.WhyTaken}},
	}
	for name, tc := range map[string]struct {
		channel, turns string
		earlier        bool
		want           dialogue.Delivery
		reads          int
	}{
		"it has arrived":            {"web", "given up,posted", true, dialogue.Delivered, 1},
		"it was given up":           {"web", "posted,given up", false, dialogue.Failed, 1},
		"a taking kept it back":     {"web", "posted,withheld", false, dialogue.NotSent, 1},
		"an aside does not hide it": {"api", "given up,aside", false, dialogue.Failed, 2},
		"a person's has no steps":   {"web", "posted,person", false, dialogue.Unknown, 1},
		"there is none":             {"web", "aside", false, "", 1},
		"it may be further back":    {"web", "aside", true, dialogue.Unknown, 1},
		"callers read the answers":  {"api", "aside", true, "", 1},
		"it cannot be read":         {"web", "posted,unread", false, dialogue.Unknown, 1},
	} {
		f := dialogue.Facts{Channel: tc.channel, Before: 1}
		for id := range strings.SplitSeq(tc.turns, ",") {
			c := projections.Completion{EventID: id, EventIDs: []string{id}, Position: 1, At: now, Outcome: events.OutcomeDone, Reply: []byte(`"yes"`)}
			if id == "person" {
				c.Detail = &events.TurnDetail{Type: events.PersonReplied}
			}
			f.Turns = append(f.Turns, dialogue.Turn{Completion: c})
		}
		if tc.earlier {
			f.Jobs = []dialogue.Job{{Said: map[int]events.Mail{1: {}}, Record: job.Record{Taking: &events.JobTaking{
				Messages: []events.JobMessage{{N: 1, ID: "long ago", At: now.Add(-time.Hour), Posted: true}},
			}}}}
		}
		reads := 0
		got, err := dialogue.Last(f, tc.earlier, now, func(m dialogue.Message) error {
			reads++
			if m.EventID == "unread" {
				return errors.New("no leader")
			}
			m.Post.Steps = steps[m.EventID]
			return nil
		})
		if got != tc.want || reads != tc.reads || (err != nil) != strings.HasSuffix(tc.turns, "unread") {
			t.Errorf("%s: %q after %d reads, error %v; want %q after %d", name, got, reads, err, tc.want, tc.reads)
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
		"not all mail was read":   {dialogue.Facts{Before: 1, Turns: []dialogue.Turn{answered}, Partial: true}, "CUSTOMER help ; AGENT yes UNKNOWN"},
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
