package jobhost_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// escalateBesideKim escalates Zelda's conversation, and has the taking keep a message from Kim.
func (r *rig) escalateBesideKim() {
	r.chat(zelda, "help", callEscalate, sayDone)
	r.wantChat(willAnswer)
	r.inThread("site:kim", "of-kim")
}

func (r *rig) giveBackPaused() {
	r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
	r.Advance(time.Second)
	r.giveBack()
}

// wantOneResume checks that the agent resumed once, that Zelda got one more post, and that her mail leads to that outcome.
func (r *rig) wantOneResume(outcome events.TurnOutcome) {
	r.t.Helper()
	r.Advance(2 * time.Minute)
	r.wantGone("site:kim")

	ran := slices.DeleteFunc(r.ran(), func(id string) bool { return id == "of-kim" })
	if got := r.transcript(zelda); len(got) != 2 || !slices.Equal(ran, []string{"help", "help+"}) {
		r.t.Fatalf("VIOLATION: the agent ran %q, and the visitor got %q", ran, got)
	}

	if last := r.transcript(zelda)[1]; strings.HasPrefix(last, "Sorry") != (outcome == events.OutcomeStopped) {
		r.t.Errorf("the visitor got %q", last)
	}

	end := r.completion("help")
	for end.Next != "" {
		end = r.completion(end.Next)
	}
	if end.Outcome != outcome || outcome == events.OutcomeDone && len(end.Reply) == 0 {
		r.t.Errorf("her mail leads to %+v", end)
	}
}

func TestAnEscalationIsAnsweredAfterTheErasureOfAnother(t *testing.T) {
	resume := func(r *rig) { r.must(r.operate(operation.ResumeSeat{Handle: "dev"})) }
	slowly := func(context.Context, runner.Request, runner.Calls) error {
		<-time.After(20 * time.Second)
		return nil
	}

	for name, c := range map[string]struct{ before, after func(*rig) }{
		"waiting":     {func(*rig) {}, (*rig).giveBack},
		"ready":       {(*rig).giveBackPaused, resume},
		"deferred":    {func(r *rig) { r.giveBackPaused(); r.take(); resume(r) }, (*rig).giveBack},
		"resuming":    {func(r *rig) { r.onTurn(slowly); r.giveBack() }, func(*rig) {}},
		"undelivered": {func(r *rig) { r.failPosts(20); r.giveBack() }, (*rig).takeOver},
	} {
		t.Run(name, func(t *testing.T) {
			inOneChat(t, func(r *rig) {
				r.escalateBesideKim()
				c.before(r)
				r.Advance(time.Second)
				r.until("Kim is erased", r.erase("site:kim"))
				c.after(r)
				r.wantOneResume(events.OutcomeDone)

				r.until("Zelda is erased", r.erase(zelda))
				r.wantGone(zelda)
			})
		})
	}
}

func TestASuccessorDoesNotRepeatAnAttemptThatBrokeOff(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.escalateBesideKim()
		r.stall()
		r.giveBack()
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.takeOver()

		r.until("Kim is erased", r.erase("site:kim"))
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantOneResume(events.OutcomeStopped)
	})
}

func TestASuccessorDoesNotRepeatTheCallOfAStoppedAttempt(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)
		r.escalateBesideKim()
		r.stall(callPay)
		r.giveBack()
		r.take()

		r.until("Kim is erased", r.erase("site:kim"))
		r.giveBack()
		r.wantOneResume(events.OutcomeStopped)
	})
}

// The holder has died after storing the successor.
func TestAnEscalationDoesNotResumeBesideItsSuccessor(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate, sayDone)
		r.giveBackPaused()
		r.node().kill()
		next := job.WithWork(r.jobs()[0])
		next.Context = events.JobData{}
		storeAt(t, r.Fleet, next.Epoch, next)

		r.takeOver()
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("help", job.FinishedID(next.ID()))
	})
}

func TestAnErasureStopsTheResumeOfHerOwnEscalation(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.stall()
		r.giveBack()
		r.until("she is erased", r.erase(zelda))
		r.wantGone(zelda)
	})
}

func TestAMovedAnswerKeepsItsPlace(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.escalateBesideKim()
		r.failPosts(20)
		r.giveBack()
		r.Advance(time.Second)
		r.chat(zelda, "later")
		r.Advance(time.Second)
		to := job.Customer{Sender: zelda, Baggage: events.Baggage{ReplyTo: zelda}, At: time.Now()}
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "A note.", ID: "note", KeepAgent: true, Customer: &to}))

		r.until("Kim is erased", r.erase("site:kim"))
		r.takeOver()
		r.Advance(2 * time.Minute)
		if got := r.transcript(zelda); !slices.Equal(got, []string{willAnswer, "Done.", "A note.", "later"}) {
			t.Errorf("VIOLATION: the visitor got %q", got)
		}
	})
}

// Kim's mail joins Zelda's approval, so the escalation that follows has it, although it is in Zelda's chain.
func TestASuccessorTakesNoWorkThatTheErasedHasJoined(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "scope: sender", "scope: conversation", 1))
		r.model.Store(true)
		r.takeOver()
		r.chat(zelda, "pay", callPay, callEscalate)
		r.post(events.Mail{ID: "of-kim", Sender: "site:kim", Conversation: zelda, Data: asJSON([]string{callPay}), Baggage: events.Baggage{ReplyTo: zelda}})
		r.Advance(r.TTL)

		r.must(r.decide(r.jobs()[0].ID(), job.Approve))
		r.Advance(r.TTL)
		if jobs := r.jobs(); len(jobs) != 2 || !slices.ContainsFunc(jobs, job.Taken) {
			t.Fatalf("the jobs are %+v", jobs)
		}

		r.until("Kim is erased", r.erase("site:kim"))
		r.wantGone("site:kim")
		if !slices.ContainsFunc(r.jobs(), func(j job.Record) bool { return job.Taken(j) && !job.HasWork(j) }) {
			t.Errorf("the visitor got %q, and the jobs are %+v", r.transcript(zelda), r.jobs())
		}
	})
}

func TestASuccessorIsErasedWithEachCustomerOfItsWork(t *testing.T) {
	for _, second := range []string{"site:lee", "site:max"} {
		inOneChat(t, func(r *rig) {
			r.inOneTurn(callEscalate, "site:lee", "site:max")
			r.inThread("site:kim", "of-kim")
			r.until("Kim is erased", r.erase("site:kim"))
			r.wantChat(willAnswer)

			r.until("the second is erased", r.erase(second))
			r.wantGone(second)
		})
	}
}

// The post has the id of a job that is gone, and its address is not the name that is erased.
func TestThePostOfASuccessorIsErasedWithItsCustomer(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.failPosts(3)
		r.post(events.Mail{ID: "help", Sender: "site:lee", Conversation: zelda, Data: asJSON([]string{callEscalate}), Baggage: events.Baggage{ReplyTo: boris}})
		r.post(events.Mail{ID: "of-kim", Sender: "site:kim", Conversation: zelda, Data: asJSON("hello")})
		r.until("Kim is erased", r.erase("site:kim"))
		r.Advance(2 * time.Minute)
		if got := strings.Join(r.transcript(boris), "|"); got != willAnswer {
			t.Fatalf("Lee got %q", got)
		}

		r.until("Lee is erased", r.erase("site:lee"))
		r.wantGone(boris)
	})
}
