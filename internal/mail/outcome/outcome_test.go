package outcome_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
)

func TestTheStateAfterATurn(t *testing.T) {
	for _, c := range []struct {
		recorded  events.TurnOutcome
		why, next string
		state     outcome.State
		reported  events.TurnOutcome
	}{
		{"done", "", "", outcome.Done, "done"},
		{"done", "", "answer", outcome.Suspended, "done"},
		{"done", "an attempt failed before", "answer", outcome.Suspended, "done"},
		{"done", "its reply is not kept", "", outcome.Failed, "failed"},
		{"stopped", "stopped by a person", "", outcome.Stopped, "stopped"},
		{"failed", "", "", outcome.Failed, "failed"},
	} {
		completion := projections.Completion{Outcome: c.recorded, Why: c.why, Next: c.next}
		if state, reported := outcome.Of(completion), outcome.Reported(completion); state != c.state || reported != c.reported {
			t.Errorf("%+v is %s, and reported as %s", c, state, reported)
		}
	}
	for end, want := range map[string]outcome.State{"completed": outcome.Done, "panicked": outcome.Failed, "stopped": outcome.Stopped, "failed": "", "": ""} {
		if got := outcome.OfAttempt(events.TurnStep{Outcome: end}); got != want {
			t.Errorf("an attempt that has %s leaves its work %q", end, got)
		}
	}
}

func TestTheStateOfAJob(t *testing.T) {
	for state, want := range map[events.JobState]outcome.State{
		events.JobWaiting: outcome.Waiting, events.JobReady: outcome.Queued, events.JobStuck: outcome.Failed, events.JobRunning: outcome.Working,
	} {
		if got := outcome.OfJob(events.JobApproval, state); got != want {
			t.Errorf("work whose job is %s is %s", state, got)
		}
		if state == events.JobWaiting {
			want = outcome.Working
		}
		if got := outcome.OfJob(events.JobTimer, state); got != want {
			t.Errorf("work whose timer is %s is %s", state, got)
		}
	}
	id := job.Record{Key: events.RowKey("a")}.ID()
	for mail, want := range map[string]string{job.FinishedID(id): id, id: "", job.FinishedID("job-of-a-caller"): ""} {
		if got := outcome.JobResumedBy(mail); got != want {
			t.Errorf("%s resumes %q", mail, got)
		}
	}
}

func TestTextAndWords(t *testing.T) {
	for reply, want := range map[string]string{
		`"a"`: "a", `{"text":"a","n":1}`: "a", `" "`: "", `{"text": ""}`: "", `{"text":null}`: "", `null`: "", ``: "", events.SilentReply: "",
	} {
		if text, readable := outcome.Text([]byte(reply)); text != want || !readable || outcome.Words([]byte(reply)) != want {
			t.Errorf("%s has the text %q, and is readable: %t", reply, text, readable)
		}
	}
	for _, reply := range []string{`{"text":1}`, `{"Text":"a"}`, `{"text":null,"n":1}`, `{"subject":"a"}`, `[1]`} {
		if text, readable := outcome.Text([]byte(reply)); text != "" || readable || outcome.Words([]byte(reply)) != reply {
			t.Errorf("%s has the text %q, and is readable: %t", reply, text, readable)
		}
	}
	for data, want := range map[string]string{`{"text":"a","subject":"b"}`: "a", `{"text":"","subject":"b"}`: "b", `{"subject":"b"}`: "b"} {
		if got := outcome.Words([]byte(data), "question", "subject"); got != want {
			t.Errorf("%s says %q", data, got)
		}
	}
}

func TestMailOfAnAttempt(t *testing.T) {
	a := steps.Attempt{Steps: []events.TurnStep{
		{Kind: events.StepMail, Input: []byte(`{"id":"m","sender_name":"Mia","data":"hi"}`)}, {Kind: events.StepCall, Input: []byte(`{"id":"c"}`)},
	}}
	a.Handle = "desk"
	if mail, whole := outcome.MailOf(a); !whole || len(mail) != 1 || mail[0].Handle != "desk" || mail[0].SenderName != "Mia" || string(mail[0].Data) != `"hi"` {
		t.Errorf("got %+v, %t", mail, whole)
	}
	a.Steps = append(a.Steps, events.TurnStep{Kind: events.StepMail, Input: []byte(`"cut short"`)})
	if mail, whole := outcome.MailOf(a); whole || len(mail) != 1 {
		t.Errorf("with a step that was cut: %+v, %t", mail, whole)
	}
}

// ledger has the completions and the parked mail of one seat.
type ledger struct {
	projections.Reader
	turns  []projections.Completion
	parked []projections.Parked
}

func (l ledger) Completion(_, id string) (projections.Completion, bool, error) {
	if strings.HasPrefix(id, "unreadable") {
		return projections.Completion{}, false, events.ErrUnavailable
	}
	for _, c := range l.turns {
		if c.EventID == id {
			return c, true, nil
		}
	}
	return projections.Completion{}, false, nil
}

func (l ledger) Parked(string, bool, uint64, int) (projections.Page[projections.Parked], error) {
	return projections.Page[projections.Parked]{Items: l.parked}, nil
}

func TestSettlement(t *testing.T) {
	l := ledger{turns: []projections.Completion{{EventID: "completed"}}, parked: []projections.Parked{
		{EventID: "completed"}, {EventID: "parked"}, {EventID: "unreadable"},
		{EventID: "dropped", Decided: &projections.Decided{How: projections.DecidedDropped}},
		{EventID: "replayed", Decided: &projections.Decided{How: projections.DecidedReturned}},
	}}
	for id, want := range map[string]struct {
		completed, parked bool
		err               error
	}{"completed": {completed: true}, "parked": {parked: true}, "dropped": {parked: true}, "replayed": {}, "open": {}, "unreadable": {err: events.ErrUnavailable}} {
		c, p, err := outcome.Settlement(l, "desk", id, 10)
		if (c != nil) != want.completed || (p != nil) != want.parked || !errors.Is(err, want.err) {
			t.Errorf("%s: %+v, %+v, %v", id, c, p, err)
		}
	}
}
