package sim_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/test/sim"
)

// What became of requests, as outcome.granted counts it.
const (
	teamReplied  sim.Verb = "request with its reply"
	teamStopped  sim.Verb = "request that was stopped"
	teamPaid     sim.Verb = "payment"
	teamAnswered sim.Verb = "question with a reply"
	teamFailed   sim.Verb = "question without a reply"
)

// Leads fan out, pay, wait and reply while their fleet breaks, and an operator cancels half of the requests. Beside what the
// Judge asks of every fleet, checkRequests judges each request, and the agents and tools judge each call.
func TestSeedsWorkAsATeam(t *testing.T) {
	total := sum{granted: map[sim.Verb]int{}}
	for n := *seed; n < *seed+uint64(*seeds); n++ {
		t.Run(fmt.Sprint("seed=", n), func(t *testing.T) { total.add(playOrMinimise(t, sim.DrawTeam(n))) })
	}

	t.Log(total.granted)
	for _, what := range []sim.Verb{teamReplied, teamStopped, teamPaid, teamAnswered, teamFailed} {
		if !t.Failed() && total.seeds > 1 && total.granted[what] == 0 {
			t.Errorf("these seeds prove little: they had no %s", what)
		}
	}
}

// checkRequests judges the requests of a fleet at rest, which has no open job.
func (w *world) checkRequests() {
	for _, r := range w.team.all() {
		cancelled := w.isCancelled(r)
		w.team.locked(func() {
			w.checkLastReply(r, cancelled)
			w.checkTeamJobs(r, cancelled)
			w.checkQuestions(r)
		})
	}
}

// completionOf also reports whether the mail was parked.
func (s *service) completionOf(seat, id string) (c completion, parked bool) {
	s.locked(func() {
		c = s.completed[mailKey{seat, id}]
		parked = s.parked[mailKey{seat, id}]
	})

	return c, parked
}

// checkLastReply follows the completions as the first sender does.
func (w *world) checkLastReply(r *teamRequest, cancelled bool) {
	last, _ := w.service.completionOf(r.seat, r.id)
	for last.Next != "" {
		last, _ = w.service.completionOf(r.seat, last.Next)
	}

	switch {
	case cancelled && r.cancelAt.IsZero():
		w.fault("%s is cancelled, although nobody had asked for that", r.id)
	case cancelled && last.Outcome == events.OutcomeStopped:
		w.answered(teamStopped, nil)
	case r.replied && last.Outcome == events.OutcomeDone && strings.Contains(string(last.Reply), r.report()):
		w.answered(teamReplied, nil)
	default:
		w.fault("%s (cancelled: %t) ends with %q: %s %s", r.id, cancelled, last.Outcome, last.Reply, last.Why)
	}
}

func (w *world) checkTeamJobs(r *teamRequest, cancelled bool) {
	for _, kind := range []events.JobKind{events.JobQuestions, events.JobApproval, events.JobTimer} {
		if jobs := r.jobsOf(kind); len(jobs) > 1 || (len(jobs) == 0 && !cancelled) {
			w.fault("%s had %d jobs of the kind %s", r.id, len(jobs), kind)
		}
	}
	for id, j := range r.jobs {
		if j.End == events.JobCancelled && !cancelled {
			w.fault("%s of %s was cancelled: %s", id, r.id, j.Failure)
		}
	}

	var approval events.JobRecorded
	if jobs := r.jobsOf(events.JobApproval); len(jobs) > 0 {
		approval = jobs[0]
	}
	switch {
	case r.payments > 1, r.payments == 1 && (r.denied || !approval.Approved):
		w.fault("%s has paid %d times; its approval is %+v", r.id, r.payments, approval)
	case r.payments == 0 && (r.receipt || approval.Outcome == events.JobMade):
		w.fault("%s has a receipt, and has not paid", r.id)
	case r.payments == 1:
		w.answered(teamPaid, nil)
	}
}

func (r *teamRequest) jobsOf(kind events.JobKind) []events.JobRecorded {
	return slices.DeleteFunc(slices.Collect(maps.Values(r.jobs)), func(j events.JobRecorded) bool { return j.Kind != kind })
}

// checkQuestions checks that each question has one id, and its own answer. The Judge sees to it that each id is completed once.
func (w *world) checkQuestions(r *teamRequest) {
	for text, ids := range r.asked {
		if len(ids) > 1 {
			w.fault("%s was asked under %d ids", text, len(ids))
		}
	}
	if len(r.answers) == 0 {
		return
	}

	answers := r.answers[0]
	for _, again := range r.answers[1:] {
		if !reflect.DeepEqual(again, answers) {
			w.fault("%s has read the answers %s, and then %s", r.id, answers, again)
		}
	}
	if !slices.EqualFunc(answers, r.asks.Questions, func(a teamAnswer, q teamQuestion) bool { return a.teamQuestion == q }) {
		w.fault("%s has asked %s, and has read the answers %s", r.id, r.asks.Questions, answers)
		return
	}

	for _, j := range r.jobsOf(events.JobQuestions) {
		for _, a := range answers {
			w.checkAnswer(r, a, j.Due)
		}
	}
}

// checkAnswer compares an answer with what the colleague did. due is zero if the lead waits for as long as that takes.
func (w *world) checkAnswer(r *teamRequest, a teamAnswer, due time.Time) {
	var c completion
	var parked bool
	for id := range r.asked[a.Question] {
		c, parked = w.service.completionOf(a.To, id)
	}

	inTime := due.IsZero() || (c.at.Before(due) && !c.Unanswered)
	switch {
	case a.Failed == "" && strings.Contains(string(a.Reply), finding(a.To, a.Question)):
		w.answered(teamAnswered, nil)
	case a.Failed == "":
		w.fault("%s to %s has got the reply %s", a.Question, a.To, a.Reply)
	case c.Outcome == events.OutcomeDone && inTime && !parked:
		w.fault("%s has replied to %s at %s, and the lead was told: %s", a.To, a.Question, clock(c.at), a.Failed)
	default:
		w.answered(teamFailed, nil)
	}
}
