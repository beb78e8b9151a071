package dialogue_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/dialogue"
	"github.com/seat-tenure/tenure/projections"
)

func mailSaying(text string, sent time.Time) events.Mail {
	m := events.Mail{ID: "m", Type: events.TaskAssigned, Time: sent}
	if text != "" {
		m.Data = fmt.Appendf(nil, "%q", text)
	}
	return m
}

func unansweredTurn(person string, recorded ...events.Mail) []dialogue.Turn {
	return []dialogue.Turn{{Mail: recorded, Completion: projections.Completion{
		EventID: "m", EventIDs: []string{"m"}, Position: 1, At: now, Outcome: events.OutcomeDone,
		Detail: &events.TurnDetail{Type: events.TaskAssigned, Person: person},
	}}}
}

func takingWith(state events.JobState, kept events.JobMessage, said map[int]events.Mail) []dialogue.Job {
	kept.N, kept.ID, kept.At = 1, "m", now
	return []dialogue.Job{{Said: said, Record: job.Record{Kind: events.JobConversation, State: state, Taking: &events.JobTaking{Messages: []events.JobMessage{kept}}}}}
}

func TestWhatIsShownOfOneMail(t *testing.T) {
	open := func(text string) []dialogue.OpenMail {
		return []dialogue.OpenMail{{Mail: mailSaying(text, now), At: now}}
	}
	said, waits := map[int]events.Mail{1: mailSaying("kept", now)}, events.JobMessage{Seq: 1}
	remembered, silent := unansweredTurn(""), unansweredTurn("", mailSaying("hi", now))
	remembered[0].Remembered, silent[0].Reply = "text: hi", []byte(`{"silent":true}`)
	for name, c := range map[string]struct {
		facts dialogue.Facts
		want  string // text, why, age, and whether it waits for a person
	}{
		"nothing has its text":       {dialogue.Facts{Turns: unansweredTurn("")}, "|its text is not kept|0s|false"},
		"the inbox has it":           {dialogue.Facts{Turns: unansweredTurn(""), Open: open("hi")}, "hi||0s|false"},
		"the record has it too":      {dialogue.Facts{Turns: unansweredTurn("", mailSaying("hi", now)), Open: open("a repeat")}, "hi||0s|false"},
		"only the memory has it":     {dialogue.Facts{Turns: remembered, Open: open("")}, "hi||0s|false"},
		"the agent said nothing":     {dialogue.Facts{Turns: silent}, "hi||0s|false"},
		"it waited":                  {dialogue.Facts{Turns: unansweredTurn("", mailSaying("hi", now.Add(-time.Hour)))}, "hi||1h0m0s|false"},
		"it has no time":             {dialogue.Facts{Turns: unansweredTurn("", mailSaying("hi", time.Time{}))}, "hi||0s|false"},
		"its sender's clock is fast": {dialogue.Facts{Turns: unansweredTurn("", mailSaying("hi", now.Add(time.Hour)))}, "hi||0s|false"},
		"a person answered it":       {dialogue.Facts{Turns: unansweredTurn("ada", mailSaying("hi", now.Add(-time.Hour)))}, "hi||0s|false"},
		"it is kept":                 {dialogue.Facts{Jobs: takingWith(events.JobWaiting, waits, said)}, "kept||0s|true"},
		"it is kept and answered":    {dialogue.Facts{Jobs: takingWith(events.JobWaiting, events.JobMessage{Seq: 1, AnsweredBy: "r"}, said)}, "kept||0s|false"},
		"it is on its way back":      {dialogue.Facts{Jobs: takingWith(events.JobEnded, waits, said)}, "kept||0s|false"},
		"a reply was not read":       {dialogue.Facts{Open: open("hi"), Jobs: takingWith(events.JobWaiting, events.JobMessage{}, nil)}, "hi||0s|false"},
	} {
		var got []string
		for _, m := range dialogue.Settle(dialogue.Compose(c.facts, 50), now) {
			got = append(got, fmt.Sprintf("%s|%s|%v|%t", m.Text, m.Why, now.Sub(m.At), m.WaitsForPerson))
		}
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}

func TestAColleaguesNameMakesNobodyAnOperator(t *testing.T) {
	asked := events.Mail{ID: "q", Type: events.A2ARequest, Sender: "sales"}
	f := dialogue.Facts{Open: []dialogue.OpenMail{{Mail: events.Mail{ID: "m", Type: events.TaskAssigned, Actor: "app"}}, {Mail: asked}}}
	if got := dialogue.Compose(f, 50)[0].Author; got != dialogue.Customer {
		t.Errorf("its author is %s", got)
	}
}

func TestWhichNoticesMayHaveGoneOut(t *testing.T) {
	parked := dialogue.OpenMail{Mail: mailSaying("hi", now), Parked: true}
	parked.Baggage.ReplyTo = "web:c"
	for _, escalated := range []bool{false, true} {
		taking := dialogue.Job{Record: job.Record{Taking: &events.JobTaking{Escalated: escalated}}}
		var got []string
		for _, m := range dialogue.Compose(dialogue.Facts{Open: []dialogue.OpenMail{parked}, Jobs: []dialogue.Job{taking}}, 50) {
			if m.Author == dialogue.Notice {
				got = append(got, m.Post.Kind+" "+m.EventID)
			}
		}
		want := []string{channel.KindEscalated + " ", channel.KindDelayed + " m", channel.KindApology + " m", channel.KindTooMany + " "}
		if !escalated {
			want = want[1:]
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWhyAMessageHasNotArrived(t *testing.T) {
	failed := events.ReplyPosted{ReplyBody: events.ReplyBody{Key: "1"}, Why: "gone"}
	for want, post := range map[string]dialogue.Post{
		"FAILED gone": {Steps: []events.Event{failed}},
		"FAILED only its beginning was delivered: gone": {Steps: []events.Event{events.ReplyPosted{}, failed}},
		"SENDING ": {Owed: true, Steps: []events.Event{events.ReplyAttempted{}}}, // however long ago it began
	} {
		m := dialogue.Settle([]dialogue.Message{{Author: dialogue.Agent, Post: &post}}, now)[0]
		if got := fmt.Sprint(m.Delivery, " ", m.Why); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if !(dialogue.Message{}).MayHaveParts() {
		t.Error("a message whose text is too long to be read has only one part")
	}
}

func TestLastPassesOverMailAndNeedsNoTurn(t *testing.T) {
	f := dialogue.Facts{
		Jobs: takingWith(events.JobEnded, events.JobMessage{}, map[int]events.Mail{1: {}}),
		Open: []dialogue.OpenMail{{Mail: mailSaying("hi", now), At: now.Add(time.Second)}},
	}
	if got, err := dialogue.Last(f, false, now, func(dialogue.Message) error { return nil }); got != dialogue.Sending || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
}
