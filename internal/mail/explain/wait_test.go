package explain_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

func TestWhatMailWaitsFor(t *testing.T) {
	type (
		facts = explain.WaitFacts
		cause = outcome.Cause
	)
	// inbox ends with the mail m. All of it has one conversation.
	inbox := func(open ...events.OpenMail) (all []explain.InboxMail) {
		for i, o := range open {
			o.Seq = uint64(i + 1)
			all = append(all, explain.InboxMail{Mail: events.Mail{ID: "earlier", Conversation: "c"}, Open: o})
		}
		all[len(all)-1].ID = "m"

		return all
	}
	var (
		unread  = events.OpenMail{}
		running = events.OpenMail{Attempts: 1, Running: true, RanAt: 2}
		crashed = events.OpenMail{Attempts: 1, Running: true, RanAt: 1}
		failed  = events.OpenMail{Attempts: 1, RanAt: 2}
		soon    = began.Add(time.Minute)
		pause   = cause{For: outcome.ForPause}
		call    = cause{For: outcome.ForCall, Until: soon}
	)
	inState := func(s events.JobState) *job.Record {
		return &job.Record{Key: events.RowKey("refund"), Kind: events.JobApproval, State: s, Since: began}
	}

	unattended := func(kind events.JobKind, overdue bool) *job.Record {
		return &job.Record{Kind: kind, State: events.JobWaiting, Since: began, Due: soon, Overdue: overdue}
	}

	for name, c := range map[string]struct {
		facts facts
		want  cause
	}{
		"never sent":               {facts{Seat: pause, Unserved: true}, cause{}},
		"unread":                   {facts{Inbox: inbox(unread)}, cause{For: outcome.ForQueue}},
		"running while paused":     {facts{Inbox: inbox(running), Seat: pause}, cause{For: outcome.ForTurn}},
		"running on a silent node": {facts{Inbox: inbox(running), Unserved: true, MovesAt: soon}, cause{For: outcome.ForNode, Until: soon}},
		"cut off by a crash":       {facts{Inbox: inbox(crashed)}, cause{For: outcome.ForQueue}},
		"cut off in a call":        {facts{Inbox: inbox(crashed), Holder: call}, call},
		"behind a call":            {facts{Inbox: inbox(crashed, unread), Holder: call}, cause{For: outcome.ForCall, Until: soon, Behind: true}},
		"behind a turn":            {facts{Inbox: inbox(running, unread)}, cause{For: outcome.ForConversation, Behind: true}},
		"in a batch":               {facts{Inbox: inbox(running, running)}, cause{For: outcome.ForTurn}},
		"passing failed mail":      {facts{Inbox: inbox(failed, unread)}, cause{For: outcome.ForQueue}},
		"held by a sandbox":        {facts{Inbox: inbox(events.OpenMail{Run: jobID})}, cause{For: outcome.ForJob}},
		"perhaps never sent":       {facts{More: true, Seat: pause}, cause{For: outcome.ForUnknown}},
		"far back":                 {facts{More: true, Stored: true}, cause{For: outcome.ForUnknown}},
		"far back while paused":    {facts{More: true, Stored: true, Seat: pause}, pause},
		"paused behind a turn":     {facts{Inbox: inbox(running, unread), Seat: pause}, pause},
		"holder unheard":           {facts{Inbox: inbox(crashed), Unheard: true}, cause{For: outcome.ForUnknown}},
		"unheard while paused":     {facts{Inbox: inbox(unread), Unheard: true, Seat: pause}, pause},
		"unheard behind mail":      {facts{Inbox: inbox(unread, unread), Unheard: true}, cause{For: outcome.ForConversation, Behind: true}},
		"unheard after approval":   {facts{Job: inState(events.JobReady), Unheard: true}, cause{For: outcome.ForUnknown}},
		"asked without a node":     {facts{Asked: true, Unserved: true}, cause{For: outcome.ForNode}},
		"sandbox without a node":   {facts{Job: inState(events.JobRunning), Unserved: true}, cause{For: outcome.ForNode}},
		"kept":                     {facts{Kept: true}, cause{For: outcome.ForPerson}},
		"asked":                    {facts{Asked: true}, cause{For: outcome.ForSeat}},
		"parked":                   {facts{Parked: &projections.Parked{}}, cause{For: outcome.ForOperator}},
		"parked and sent again":    {facts{Parked: &projections.Parked{}, Inbox: inbox(running)}, cause{For: outcome.ForTurn}},
		"approval":                 {facts{Job: inState(events.JobWaiting)}, cause{For: outcome.ForPerson}},
		"approval with a limit":    {facts{Job: inState(events.JobWaiting), DecideWithin: time.Minute}, cause{For: outcome.ForPerson, Until: soon}},
		"timer":                    {facts{Job: unattended(events.JobTimer, false), DecideWithin: time.Second}, cause{For: outcome.ForJob, Until: soon}},
		"timer without a node":     {facts{Job: unattended(events.JobTimer, false), Unserved: true}, cause{For: outcome.ForNode}},
		"questions":                {facts{Job: unattended(events.JobQuestions, false)}, cause{For: outcome.ForSeat, Until: soon}},
		"overdue while paused":     {facts{Job: unattended(events.JobQuestions, true), Seat: pause}, pause},
		"approved while paused":    {facts{Job: inState(events.JobReady), Seat: pause}, pause},
		"resume behind a call":     {facts{Job: inState(events.JobResuming), Holder: call}, call},
		"sandbox":                  {facts{Job: inState(events.JobRunning)}, cause{For: outcome.ForJob}},
		"stuck":                    {facts{Job: inState(events.JobStuck)}, cause{For: outcome.ForOperator}},
	} {
		c.facts.ID = "m"
		c.facts.Cursor.Epoch = 2
		got := c.facts.Cause()
		got.Detail = ""
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestEachDelayOfAHolderHasWordsWithoutItsDetail(t *testing.T) {
	for _, kind := range []string{preview.ForCall, preview.ForRetry, preview.ForProvider, preview.ForCap, preview.ForService, preview.ForFault} {
		w := outcome.Cause{For: kind, Until: began.Add(time.Millisecond), Detail: "secret"}.Wait(false)
		if strings.Contains(w.Text, "because .") || strings.Contains(w.Text, "secret") || w.Detail != nil {
			t.Errorf("%s: got %+v", kind, w)
		}
		if !strings.HasSuffix(w.Text, "by 2026-03-01T09:00:01Z.") {
			t.Errorf("%s: the end is not rounded up in %q", kind, w.Text)
		}
	}
}

func TestATurnWithoutStepsIsKnownFromTheMemory(t *testing.T) {
	turn := explain.TurnFacts{
		MailRef:    explain.MailRef{Handle: "desk", ID: "m"},
		Remembered: []explain.RememberedCall{{CallDone: events.CallDone{Tool: "refund", Epoch: 1, Outcome: events.CallUnknown}}},
	}
	x := explain.Explain(explain.WorkFacts{Turns: []explain.TurnFacts{turn}})

	attempts := x.Turns[0].Attempts
	if !turn.OnRecord() || len(attempts) != 1 || len(attempts[0].Calls) != 1 {
		t.Errorf("got %+v", x)
	}
	if x.Cost.Complete || !strings.Contains(strings.Join(x.Gaps, "\n"), "the steps of a turn") {
		t.Errorf("the lost steps count as none: %+v, %q", x.Cost, x.Gaps)
	}
}
