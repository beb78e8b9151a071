package jobhost_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// Earlier releases stored no scope with a customer's job, as sharedCompany does.
func TestWhoKnowsOfAJobFromTheSharedMemory(t *testing.T) {
	for name, c := range map[string]struct {
		first, second string // senders
		knows         bool
	}{
		"its customer":     {"chat:ann", "chat:ann", true},
		"its conversation": {"", "", true},
		"its role":         {"bob", "bob", true},
		"another customer": {"chat:ann", "chat:ben", false},
		"a nameless one":   {"chat:ann", "", false},
		"not the role":     {"bob", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			withSharedRig(t, func(r *rig) {
				r.model.Store(true)
				r.takeOver()
				first := r.request(events.Mail{ID: "1", Sender: c.first, Conversation: "c"}, callPay)
				r.apply(rigCompany)
				r.takeOver()

				second := r.request(events.Mail{ID: "2", Sender: c.second, Conversation: "c"}, callPay)
				if told := len(r.lastTurn().OpenJobs) > 0; told != c.knows || second == "" || (first == second) != c.knows {
					t.Errorf("told: %v, jobs: %q and %q; want that it knows: %v", told, first, second, c.knows)
				}
			})
		})
	}
}

func TestMessagesFromTheSharedMemoryReachNoCustomersTurn(t *testing.T) {
	for _, c := range []struct {
		before, sender string
		kept           bool
	}{{sharedCompany, "chat:ann", false}, {sharedCompany, "bob", true}, {rigCompany, "chat:ann", true}} {
		withSharedRig(t, func(r *rig) {
			r.apply(c.before)
			r.takeOver()
			id := r.request(events.Mail{ID: "1", Sender: c.sender, Conversation: "c"}, callPay)
			r.apply(rigCompany)
			r.takeOver()

			r.must(r.decide(id, job.Approve))
			r.completion(job.FinishedID(id))
			if resume := r.lastTurn().Resume; len(resume.Events) != 1 || (len(resume.Messages) > 0) != c.kept {
				r.t.Errorf("%s resumed with %+v; want the mail, and messages: %v", c.sender, resume, c.kept)
			}
		})
	}
}

func TestAnAnswerContinuesWorkThatBeganInTheSharedMemory(t *testing.T) {
	for _, memory := range []string{"", "    memory: {scope: conversation}\n"} {
		withSharedRig(t, func(r *rig) {
			r.apply(strings.Replace(sharedCompany, "approve: [send]", "approve: []", 1))
			r.takeOver()
			r.request(events.Mail{ID: "1", Sender: "chat:ann", Conversation: "c"}, callAskBank)
			r.apply(rigCompany + memory)
			r.takeOver()

			_, questions := r.atBank()
			owed := questions[0].Answers().Owed[0]
			answer := owed.Answer("bank", 1, asJSON("It is."), "")
			answer.Baggage = questions[0].Baggage.Answer(owed)
			r.post(answer)
			r.completion(answer.ID)
			if resume := r.lastTurn().Resume; resume == nil || resume.Events[0].ID != "1" {
				r.t.Errorf("with %q, the answer's turn resumed %+v", memory, resume)
			}
		})
	}
}

// asRelease060 lets a node hold dev that, like release 0.6.0, gives no work a scope and calls none shared.
func (r *rig) asRelease060() {
	r.apply(strings.Replace(sharedCompany, "approve: [send]", "approve: []", 1))
	r.holds(r.boot(func(_ *rigNode, w events.Write, store func()) {
		delete(w.Header, events.HeaderShared)
		copy(w.Data, bytes.ReplaceAll(w.Data, []byte(`"shared":true`), []byte(`"shared":null`)))
		store()
	}))
}

// wantResumeIn checks the scope of the turn that has resumed mail 1. Only one in the shared memory gets the model's messages.
func (r *rig) wantResumeIn(scope string) {
	r.t.Helper()
	got := r.lastTurn()
	if got.Scope != scope || got.Resume == nil || got.Resume.Events[0].ID != "1" || (len(got.Resume.Messages) > 0) != (scope == "") {
		r.t.Errorf("the turn in %q resumed %+v, want mail 1 in %q", got.Scope, got.Resume, scope)
	}
}

var workOfRelease060 = map[string]struct {
	mail  events.Mail
	scope string
}{
	"a customer":                  {events.Mail{ID: "1", Sender: "chat:ann", Conversation: "c"}, "sender:chat:ann"},
	"a program's conversation":    {events.Mail{ID: "1", Source: "webshop", Conversation: "c"}, "conversation:c"},
	"a program named like a role": {events.Mail{ID: "1", Source: "bank", Conversation: "c"}, "mail:1"},
	"a colleague":                 {events.Mail{ID: "1", Source: "bank", Conversation: "c", Baggage: events.Baggage{Chain: "x", Hops: 1}}, "mail:1"},
}

// answerDev answers dev's question as a node of release 0.6.0 does.
func (r *rig) answerDev() {
	_, questions := r.atBank()
	owed := questions[0].Answers().Owed[0]
	answer := owed.Answer("bank", 1, asJSON("It is."), "")
	answer.Baggage = questions[0].Baggage.Answer(owed)
	answer.Baggage.Shared = false
	r.post(answer)
	r.completion(answer.ID)
}

func TestAQuestionFromBeforeTheUpgradeEndsInItsCustomersScope(t *testing.T) {
	for name, c := range workOfRelease060 {
		t.Run(name, func(t *testing.T) {
			withSharedRig(t, func(r *rig) {
				r.asRelease060()
				r.request(c.mail, callAskBank)
				r.apply(rigCompany)
				r.takeOver()

				r.answerDev()
				r.wantResumeIn(c.scope)
			})
		})
	}
}

func TestAJobFromBeforeTheUpgradeEndsInItsCustomersScope(t *testing.T) {
	for name, c := range workOfRelease060 {
		t.Run(name, func(t *testing.T) {
			withSharedRig(t, func(r *rig) {
				r.asRelease060()
				id := r.request(c.mail, callAsk)
				r.apply(rigCompany)
				r.takeOver()

				r.must(r.decide(id, job.Answer))
				r.completion(job.FinishedID(id))
				r.wantResumeIn(c.scope)
			})
		})
	}
}

func TestTheCompanysWorkStaysSharedIfRelease060AnswersIt(t *testing.T) {
	withSharedRig(t, func(r *rig) {
		r.apply(unguarded)
		r.takeOver()
		r.request(events.Mail{ID: "1"}, callAskBank)

		r.answerDev()
		r.wantResumeIn("")
	})
}

func TestAPersonWhoTakesAProgramsConversationFromBeforeTheUpgradeKeepsItApart(t *testing.T) {
	for _, plan := range []string{sayDone, callAsk} {
		withSharedRig(t, func(r *rig) {
			r.asRelease060()
			r.request(events.Mail{ID: "1", Source: "webshop", Conversation: "c"}, plan)
			r.apply(rigCompany)
			r.takeOver()

			r.must(r.intervene(job.Intervention{Verb: job.Take, Conversation: "c", Customer: &job.Customer{}}))
			for _, j := range r.jobs() {
				if j.Taking != nil && j.Baggage.Scope == "conversation:c" {
					return
				}
			}
			r.t.Errorf("after %s, no taking has the conversation's scope: %+v", plan, r.jobs())
		})
	}
}

func TestAPersonWhoTakesAConversationSharesItOnlyIfARoleBeganIt(t *testing.T) {
	for name, c := range map[string]struct {
		mail  events.Mail
		scope string
	}{
		"a customer":                  {events.Mail{Sender: "chat:ann"}, "sender:chat:ann"},
		"a program":                   {events.Mail{Source: "webshop"}, "conversation:c"},
		"a program named like a role": {events.Mail{Source: "bank"}, "mail:1"},
		"a person of the company":     {events.Mail{Sender: "bob"}, ""},
	} {
		for lastTurn, plan := range map[string]string{"its mail": sayDone, "a colleague's answer": callAskBank} {
			t.Run(name+"/"+lastTurn, func(t *testing.T) {
				withSharedRig(t, func(r *rig) {
					c.mail.ID, c.mail.Conversation = "1", "c"
					r.asRelease060()
					r.request(c.mail, plan)
					if plan == callAskBank {
						r.Advance(time.Second) // turns are ordered by time
						r.answerDev()
					}
					r.apply(rigCompany)
					r.takeOver()

					r.must(r.intervene(job.Intervention{Verb: job.Take, Conversation: "c", Customer: &job.Customer{}}))
					jobs := r.jobs()
					if at := slices.IndexFunc(jobs, job.Taken); at < 0 || jobs[at].Baggage.Scope != c.scope {
						t.Errorf("no taking has the scope %q: %+v", c.scope, jobs)
					}
				})
			})
		}
	}
}
