package audit_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/audit"
)

var due = time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)

// waiting returns a job of that kind that waits until due.
func (s *shop) waiting(kind events.JobKind) job {
	j := s.request()
	return job{Handle: j.Handle, Key: j.Key, Change: j.Change, Epoch: j.Epoch, Owner: j.Owner, Mail: j.Mail, Kind: kind, State: events.JobWaiting, Due: due}
}

func (s *shop) fired(at time.Time) job {
	return with(s.waiting(events.JobTimer), func(j *job) { j.State, j.Round, j.Outcome, j.Since = events.JobReady, 1, events.JobDone, at })
}

// asked returns three questions: one with a reply, one that has failed, and one that is open.
func (s *shop) asked() job {
	why := events.JobData{Bytes: []byte("why?")}
	return with(s.waiting(events.JobQuestions), func(j *job) {
		j.Asks = []events.JobAsk{{To: "a", Question: why, Reply: events.JobData{Bytes: []byte("1")}}, {To: "b", Question: why, Failed: "no"}, {To: "c", Question: why}}
	})
}

func reasks(change func(*job)) func(*shop) {
	return func(s *shop) { s.add(s.asked(), with(s.asked(), change)) }
}

var waitForgeries = []forgery{
	{audit.RuleMemory, "before its time", func(s *shop) { s.add(s.waiting(events.JobTimer), s.fired(due.Add(-1))) }},
	{audit.RuleMemory, "before its time", func(s *shop) { s.add(s.fired(due.Add(-10*time.Minute - 1))) }},
	{audit.RuleMemory, "changed the due time", func(s *shop) {
		s.add(s.waiting(events.JobTimer), with(s.fired(due.Add(-time.Hour)), func(j *job) { j.Due = j.Since }))
	}},
	{audit.RuleMemory, "changed the due time", reasks(func(j *job) { j.Due = time.Time{} })},
	{audit.RuleMemory, "changed the questions", reasks(func(j *job) { j.Asks[2].To = "d" })},
	{audit.RuleMemory, "changed the questions", reasks(func(j *job) { j.Asks[2].Question.Bytes = []byte("how?") })},
	{audit.RuleMemory, "changed the questions", reasks(func(j *job) { j.Asks = j.Asks[:2] })},
	{audit.RuleMemory, "changed an answer", reasks(func(j *job) { j.Asks[0].Reply.Bytes = []byte("2") })},
	{audit.RuleMemory, "changed an answer", reasks(func(j *job) { j.Asks[0].Reply = events.JobData{} })},
	{audit.RuleMemory, "changed an answer", reasks(func(j *job) { j.Asks[1].Failed, j.Asks[1].Reply = "", j.Asks[0].Reply })},
}

func TestLegalWaitsPass(t *testing.T) {
	for name, build := range map[string]func(*shop){
		"a timer fires": func(s *shop) { s.add(s.waiting(events.JobTimer), s.fired(due)) },
		"a slower clock resumes it": func(s *shop) {
			s.add(s.fired(due), with(s.fired(due.Add(-time.Second)), func(j *job) { j.State = events.JobResuming }))
		},
		"a person ends it early": func(s *shop) {
			s.add(s.waiting(events.JobTimer), with(s.fired(due.Add(-time.Hour)), func(j *job) { j.Outcome = events.JobAnswered }))
		},
		"an answer comes": reasks(func(j *job) { j.Asks[2].Reply = j.Asks[0].Reply }),
		"the seat is removed": reasks(func(j *job) {
			*j = job{Handle: j.Handle, Key: j.Key, Change: j.Change, Epoch: j.Epoch, Owner: j.Owner, Kind: j.Kind, State: events.JobEnded, End: events.JobSeatRemoved}
		}),
	} {
		s := newShop()
		build(s)
		if r := s.check(); !r.OK() {
			t.Errorf("%s: found %q", name, r.Violations)
		}
	}
}
