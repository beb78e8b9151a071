package jobhost_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// request posts mail on which the agent makes a call, and returns the job on which its turn suspends, or "".
func (r *rig) request(m events.Mail, call string) string {
	r.t.Helper()
	m.Data = asJSON([]string{call})
	r.post(m)
	var reply struct{ Job string }
	_ = json.Unmarshal(r.completion(m.ID).Reply, &reply)
	return reply.Job
}

func (r *rig) lastTurn() runner.Request { return r.requests()[len(r.requests())-1] }

func (r *rig) wantPayments(want int) {
	r.t.Helper()
	r.Advance(r.TTL)
	if _, got := r.atBank(); len(got) != want {
		r.t.Errorf("the bank got %d mails, want %d", len(got), want)
	}
}

func TestModelJoinsTheJobThatItRepeats(t *testing.T) {
	for call, verb := range map[string]job.Verb{callPay: job.Approve, callAsk: job.Answer} {
		onOneNode(t, func(r *rig) {
			r.model.Store(true)
			id := r.suspend("q1", call)
			if again := r.suspend("q2", call); again != id || len(r.jobs()) != 1 {
				r.t.Fatalf("the repeat got %s, and there are %d jobs; want only %s", again, len(r.jobs()), id)
			}
			if open := r.lastTurn().OpenJobs; len(open) != 1 || open[0].ID != id || !strings.Contains(call, open[0].Tool) || len(open[0].Args)+len(open[0].Question) == 0 {
				r.t.Errorf("the second turn was told of %+v", open)
			}
			r.takeOver()
			r.must(r.decide(id, verb))
			r.wantResume(id, `"joined":{"events":[{"id":"q2"`)
			r.wantRan("q1", "q2", "q1+")
			if next := r.completion("q2").Next; next != job.FinishedID(id) {
				r.t.Errorf("whoever follows the second mail goes on at %q", next)
			}
			answers, calls := r.atBank()
			if want := map[job.Verb]int{job.Approve: 1}[verb]; len(answers) != 2 || len(calls) != want {
				r.t.Errorf("%d askers were answered and %d calls made, want 2 and %d", len(answers), len(calls), want)
			}
			if parts := r.count(events.StreamMemories, r.Subjects.JobPart("dev", "*", "*")); parts != 0 {
				r.t.Errorf("%d contexts outlive the job", parts)
			}
		})
	}
}

func TestWhichWorkKnowsOfAJob(t *testing.T) {
	scoped := func(scope string) events.Baggage { return events.Baggage{Scope: scope} }
	due := func(name string, n int) events.Mail {
		id := events.ScheduleMailID(name, fmt.Sprint(n))
		return events.Mail{ID: id, Baggage: scoped("mail:" + id)}
	}
	for name, c := range map[string]struct {
		first, second events.Mail
		call          string
		program       bool
		told, joins   bool
	}{
		"one conversation":     {first: events.Mail{ID: "1", Conversation: "c"}, second: events.Mail{ID: "2", Conversation: "c"}, told: true, joins: true},
		"another spelling":     {first: events.Mail{ID: "1", Conversation: "c"}, second: events.Mail{ID: "2", Conversation: "c"}, call: `send {"data":9e2,"to":"bank"}`, told: true, joins: true},
		"other arguments":      {first: events.Mail{ID: "1", Conversation: "c"}, second: events.Mail{ID: "2", Conversation: "c"}, call: `send {"to":"bank","data":901}`, told: true},
		"a program":            {first: events.Mail{ID: "1", Conversation: "c"}, second: events.Mail{ID: "2", Conversation: "c"}, program: true, told: true},
		"another conversation": {first: events.Mail{ID: "1", Conversation: "c"}, second: events.Mail{ID: "2", Conversation: "d"}},
		"no conversation":      {first: events.Mail{ID: "1"}, second: events.Mail{ID: "2"}},
		"another scope":        {first: events.Mail{ID: "1", Conversation: "c", Baggage: scoped("sender:a")}, second: events.Mail{ID: "2", Conversation: "c", Baggage: scoped("sender:b")}},
		"one sender":           {first: events.Mail{ID: "1", Baggage: scoped("sender:a")}, second: events.Mail{ID: "2", Baggage: scoped("sender:a")}, told: true, joins: true},
		"another sender":       {first: events.Mail{ID: "1", Baggage: scoped("sender:a")}, second: events.Mail{ID: "2", Baggage: scoped("sender:b")}},
		"one schedule":         {first: due("pay", 1), second: due("pay", 2), told: true, joins: true},
		"another schedule":     {first: due("pay", 1), second: due("other", 2)},
		"a stranger's id":      {first: due("pay", 1), second: events.Mail{ID: due("pay", 2).ID, Baggage: scoped("sender:b")}},
		"another reply address": {
			first:  events.Mail{ID: "1", Conversation: "c", Baggage: events.Baggage{ReplyTo: "test:a"}},
			second: events.Mail{ID: "2", Conversation: "c", Baggage: events.Baggage{ReplyTo: "test:b"}}, told: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(r *rig) {
				const pay = `send {"to":"bank","data":900}`
				if r.model.Store(!c.program); c.call == "" {
					c.call = pay
				}
				first, second := r.request(c.first, pay), r.request(c.second, c.call)
				if told := len(r.lastTurn().OpenJobs) > 0; told != c.told || second == "" || (first == second) != c.joins {
					r.t.Errorf("told: %v, jobs: %q and %q; want told: %v, one job: %v", told, first, second, c.told, c.joins)
				}
			})
		})
	}
}

// A schedule that nobody attends to joins its job for days.
func TestJoinsAreBounded(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.model.Store(true)
		var id string
		for i := range 30 {
			id = r.request(events.Mail{ID: events.ScheduleMailID("pay", fmt.Sprint(i))}, callPay)
		}
		r.Advance(r.TTL)
		if j := r.job(id); len(j.Mail) > 22 || len(job.Owed(j)) > 0 {
			r.t.Errorf("the job names %d mails, and owes %v", len(j.Mail), job.Owed(j))
		}
		r.must(r.decide(id, job.Approve))
		r.wantResume(id, `"outcome":"made"`)
		r.wantPayments(1)
	})
}

func TestResumeJoinsAnotherJob(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.model.Store(true)
		payment, question := r.suspend("q1", callPay), r.suspend("q2", callAsk, callPay)
		r.must(r.decide(question, job.Answer))
		if j := r.reaches(question, events.JobEnded); j.Next != payment {
			r.t.Fatalf("the work goes on at %q, want %s", j.Next, payment)
		}
		r.must(r.decide(payment, job.Approve))
		r.wantPayments(1)
		if answers, _ := r.atBank(); len(answers) != 2 {
			r.t.Errorf("%d askers were answered, want both", len(answers))
		}
	})
}

func TestAgentWithdrawsItsRequest(t *testing.T) {
	withSharedRig(t, func(r *rig) {
		r.takeOver()
		id, foreign := r.suspend("q", callPay), r.request(events.Mail{ID: "other", Conversation: "d"}, callPay)
		withdraw := func(mail, id string) string {
			r.request(events.Mail{ID: mail, Conversation: "c"}, fmt.Sprintf(`withdraw {"job":%q,"why":"she keeps it"}`, id))
			return string(r.completion(mail).Reply)
		}
		if got := withdraw("m1", foreign); !strings.Contains(got, "not a job of this conversation") || !job.Open(r.job(foreign)) {
			r.t.Errorf("withdrawing another conversation's job: %s", got)
		}
		for _, mail := range []string{"m2", "m3"} { // as a turn that runs again does
			if got := withdraw(mail, id); got != "[]" {
				r.t.Errorf("withdraw: %s", got)
			}
		}
		if j := r.job(id); j.End != events.JobCancelled || !strings.Contains(j.Failure, "she keeps it") {
			r.t.Errorf("the job ended as %q: %s", j.End, j.Failure)
		}
		if _, err := r.decide(id, job.Approve); !errcode.Is(err, errcode.WrongState) {
			r.t.Errorf("approving it afterwards: %v", err)
		}
		r.wantPayments(0)
		made := r.suspend("q2", callPay)
		r.must(r.decide(made, job.Approve))
		r.reaches(made, events.JobEnded)
		if got := withdraw("m4", made); !strings.Contains(got, "too late") {
			r.t.Errorf("withdrawing a call that was made: %s", got)
		}
	})
}

func TestCurrentSupervisorDecides(t *testing.T) {
	onOneNode(t, func(r *rig) {
		payment, question := r.suspend("q1", callPay), r.suspend("q2", callAsk)
		r.apply(strings.NewReplacer("supervisor: ada", "supervisor: bob", "  - {handle: ada, kind: human}\n", "").Replace(rigCompany))
		r.Advance(r.TTL)
		for id, verb := range map[string]job.Verb{payment: job.Approve, question: job.Answer} {
			if _, err := r.decide(id, verb); !errcode.Is(err, errcode.NotYours) {
				r.t.Errorf("the removed supervisor may %s: %v", verb, err)
			}
			r.must(r.node().Up().Operator().Operate(r.t.Context(), operation.Act{Actor: "bob", Reason: "test"}, operation.DecideJob{ID: id, Verb: string(verb), Text: "Monday"}))
			r.wantResume(id, `"by":"bob"`)
		}
	})
}

var unguarded = strings.Replace(rigCompany, "    approve: [send]\n", "", 1)

func TestRevisionReachesARunningTurn(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.apply(unguarded)
		r.Advance(r.TTL)
		revised := make(chan struct{})
		r.onTurn(func(context.Context, runner.Request, runner.Calls) error { <-revised; return nil })
		r.ask("q", callPay)
		r.apply(rigCompany)
		r.Advance(r.TTL)
		close(revised)
		if r.wantPayments(0); len(r.jobs()) != 1 {
			r.t.Errorf("%d approvals wait, want 1", len(r.jobs()))
		}
	})
}

func TestWaitingCallIsNotMadeBesideItsJob(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.model.Store(true)
		id := r.suspend("q1", callPay)
		r.apply(unguarded)
		r.Advance(r.TTL)
		r.suspend("q2", callPay)
		r.request(events.Mail{ID: "elsewhere", Conversation: "d"}, callPay)
		r.must(r.decide(id, job.Approve))
		r.wantPayments(1)
	})
}

// A call was made, or may have been, and only then did its tool need approval.
func TestRecordAnswersBeforeAnApproval(t *testing.T) {
	for killedAfter, wantJobs := range map[string]int{"call-returned": 0, "task_assigned": 1} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(unguarded)
			r.holds(r.boot(func(n *rigNode, w events.Write, store func()) {
				if store(); w.Header.Get(events.HeaderType) == killedAfter {
					n.kill()
				}
			}))
			r.ask("q", `send {"to":"bank","type":"task_assigned"}`)
			r.until("the node dies", r.node().dead.Load)
			r.apply(rigCompany)
			r.takeOver()
			r.completion("q")
			r.wantPayments(1)
			if jobs := r.jobs(); len(jobs) != wantJobs || wantJobs > 0 && !strings.Contains(jobs[0].Why, "has tried the same call") {
				r.t.Errorf("killed after %s: got the jobs %+v, want %d with a warning", killedAfter, jobs, wantJobs)
			}
		})
	}
}

func TestSendCoversEveryWayToWakeAnAgent(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.apply(rigCompany + "estate: {}\n")
		r.Advance(r.TTL)
		for i, c := range []struct {
			call  string
			waits bool
		}{
			{`ask {"to":"bank","question":"Pay?"}`, true},
			{`add_task {"title":"Pay","owner":"bank"}`, true},
			{`add_task {"title":"Pay","Owner":"bank"}`, true},
			{`update_task {"id":"t-1","owner":"bank"}`, true},
			{`add_task {"title":"Pay"}`, false},
			{`add_task {"title":"Pay","owner":"ada"}`, false},
		} {
			if id := r.request(events.Mail{ID: fmt.Sprint(i)}, c.call); (id != "") != c.waits {
				r.t.Errorf("%s: job %q, reply %s", c.call, id, r.completion(fmt.Sprint(i)).Reply)
			}
		}
		r.wantPayments(0)
	})
}

func TestApprovedQuestionIsAnsweredToItsWork(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.request(events.Mail{ID: "m", Conversation: "d"}, `ask {"to":"bank","question":"Pay?"}`)
		r.must(r.decide(id, job.Approve))
		next := r.completion(job.FinishedID(id)).Next
		r.wantRan("m")
		_, sent := r.atBank()
		if len(sent) != 1 {
			r.t.Fatalf("the bank got %d questions", len(sent))
		}
		answer := sent[0].Answers().Owed[0].Answer("bank", 1, []byte(`"yes"`), "")
		r.post(answer)
		r.wantRan("m", "m+")
		if resume := r.lastTurn().Resume; answer.ID != next || string(resume.State) != "[]" || !slices.ContainsFunc(resume.Events, func(e runner.TriggerEvent) bool { return e.ID == "m" }) {
			r.t.Errorf("the work goes on at %s, the answer is %s, and its turn resumes from %+v", next, answer.ID, resume)
		}
	})
}

// slowPart keeps its seat from being established for three seconds.
type slowPart struct{ began *atomic.Bool }

func (slowPart) Name() string                                       { return "slow" }
func (slowPart) Warm(context.Context, string) error                 { return nil }
func (slowPart) Down(context.Context, string, component.Mode) error { return nil }

func (p slowPart) Up(context.Context, component.Held) error {
	p.began.Store(true)
	<-time.After(3 * time.Second)
	return nil
}

func TestDecisionOutlastsAHandoff(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callPay)
		var began atomic.Bool
		r.parts = []component.Part{slowPart{&began}}
		r.node().kill()
		r.boot(nil)
		r.until("the successor brings the seat up", began.Load)
		r.must(r.decide(id, job.Approve))
		r.wantPayments(1)
	})
}
