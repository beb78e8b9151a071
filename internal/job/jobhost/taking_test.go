package jobhost_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	zelda = "web:dev:visitor:zelda"
	boris = "web:dev:visitor:boris"

	callEscalate = `escalate {"reason":"She wants a person."}`
)

// chatCompany has a web chat, whose transcripts show what customers got.
func chatCompany(keys ...string) string {
	return rigCompany + "    web: {origins: [https://shop.example]}\n    escalate_to: ada\n    escalate_within: 5m\n" +
		"    memory: {scope: sender}\n    budget: {turns: {day: 5000}}\n    " + strings.Join(keys, "\n    ") + "\n"
}

// inChat runs a test with each of the two loops that serve a seat.
func inChat(t *testing.T, test func(*rig)) {
	t.Helper()
	for _, concurrency := range []string{"concurrency: 1", "concurrency: 4"} {
		t.Run(concurrency, func(t *testing.T) {
			withRig(t, 15*time.Second, func(r *rig) {
				r.apply(chatCompany(concurrency))
				r.takeOver()
				test(r)
			})
		})
	}
}

// chat sends a visitor's message. The agent echoes a text, and makes the calls of a plan.
func (r *rig) chat(visitor, id string, plan ...string) {
	data := asJSON(map[string]string{"text": id})
	if len(plan) > 0 {
		data = asJSON(plan)
	}
	r.post(events.Mail{ID: id, Type: events.ExternalNotification, Sender: visitor, Conversation: visitor, Data: data, Baggage: events.Baggage{ReplyTo: visitor}})
}

func (r *rig) intervene(in job.Intervention) (graph.Done, error) {
	if in.Conversation == "" {
		in.Conversation = zelda
	}
	defer synctest.Wait()
	return r.operate(operation.Intervene{Handle: "dev", Intervention: in})
}

func (r *rig) take() []*model.UnderWay {
	r.t.Helper()
	done, err := r.intervene(job.Intervention{Verb: job.Take, Customer: &job.Customer{}})
	r.must(nil, err)
	return done.UnderWay
}

func (r *rig) giveBack() { r.t.Helper(); r.must(r.intervene(job.Intervention{Verb: job.GiveBack})) }

func (r *rig) reply(text string) {
	r.t.Helper()
	r.must(r.intervene(job.Intervention{Verb: job.Write, Text: text, ID: text}))
}

func (r *rig) transcript(visitor string) (texts []string) {
	v, _ := webchat.ParseVisitor(visitor)
	r.must((&webchat.Store{Broker: r.Conn}).Read(r.t.Context(), v, 0, func(e webchat.Entry) error {
		texts = append(texts, e.Text)
		return nil
	}))
	return texts
}

func (r *rig) wantChat(want ...string) {
	r.t.Helper()
	r.Advance(r.TTL)
	if got := r.transcript(zelda); !slices.Equal(got, want) {
		r.t.Fatalf("the visitor got %q, want %q", got, want)
	}
}

func (r *rig) wantUnderWay(got []*model.UnderWay, want ...string) {
	r.t.Helper()
	if !slices.EqualFunc(got, want, func(u *model.UnderWay, w string) bool { return strings.Contains(string(u.Kind)+" "+u.Text, w) }) {
		r.t.Errorf("under way: %s, want %q", asJSON(got), want)
	}
}

func TestTakeReplyAndReturn(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.wantUnderWay(r.take())
		r.chat(zelda, "anybody?")
		r.chat(boris, "other")
		r.takeOver()
		r.chat(zelda, "still there?")
		r.wantRan("hello", "other")

		r.reply("You get a voucher.")
		r.reply("You get a voucher.") // the same id
		if next := r.completion("anybody?").Next; !strings.Contains(string(r.completion(next).Reply), "voucher") {
			r.t.Errorf("who follows the mail is led to %q, which lacks the reply", next)
		}
		r.chat(zelda, "thanks")
		r.chat(zelda, "when?")
		r.takeOver()
		r.giveBack()
		r.chat(zelda, "later")
		r.wantRan("hello", "other", "thanks", "when?", "later")

		memory := string(r.requests()[2].Memory())
		for _, want := range []string{"anybody?", "still there?", "ada, a person of the company, wrote to the customer: You get a voucher."} {
			if !strings.Contains(memory, want) {
				r.t.Errorf("the agent does not know %q: %s", want, memory)
			}
		}
		if got := r.transcript(zelda); len(got) < 3 || got[1] != "You get a voucher." || got[2] != "thanks" {
			r.t.Errorf("the visitor got %q", got)
		}
	})
}

// stall has the next turn make calls, and then wait until it is ended.
func (r *rig) stall(plan ...string) {
	r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
		r.onTurn(nil)
		for _, call := range plan {
			r.must(nil, makeCall(ctx, calls, call))
		}
		<-ctx.Done()
		if err := makeCall(context.WithoutCancel(ctx), calls, `send {"to":"bank","data":"late"}`); err == nil {
			r.t.Error("a stopped turn made a call")
		}
		return context.Cause(ctx)
	})
}

func TestStoppedTurnRunsAgainKnowingItsCalls(t *testing.T) {
	inChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)
		r.stall(callPay)
		r.chat(zelda, "pay", callPay)
		r.wantUnderWay(r.take(), "COLLEAGUE The agent has written to bank")
		r.chat(boris, "other")
		r.wantChat()
		r.takeOver()
		r.giveBack()
		r.wantRan("pay", "other", "pay")
		_, payments := r.atBank()
		payments = slices.CompactFunc(payments, func(a, b events.Mail) bool { return a.ID == b.ID }) // the ledger stops a copy
		if len(payments) != 1 || len(r.requests()[2].Before) != 1 {
			r.t.Errorf("%d calls were made, and the second turn knew of %v", len(payments), r.requests()[2].Before)
		}
	})
}

func TestStoppedTurnThatMayHaveActedDoesNotRunAgain(t *testing.T) {
	inChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "[scripted]", "[scripted], acts_outside: true", 1))
		r.Advance(r.TTL)
		r.stall()
		r.chat(zelda, "act")
		r.take()
		r.giveBack()
		r.wantRan("act")
		r.wantChat()
		if c := r.completion("act"); c.Outcome != events.OutcomeStopped {
			r.t.Errorf("it ended as %s", c.Outcome)
		}
	})
}

// A seat that is paused reads the mail only after the conversation has returned.
func TestMailThatWasAnsweredInTheInboxDoesNotRun(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.chat(zelda, "before")
		r.reply("Here I am.")
		r.chat(zelda, "after")
		r.giveBack()
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("hello", "after")
		if c := r.completion("before"); c.Detail.Person != "ada" {
			r.t.Errorf("it was completed as %+v", c)
		}
	})
}

func TestReplyThatKeepsTheAgent(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "A note.", KeepAgent: true}))
		r.chat(zelda, "more")
		r.wantChat("hello", "A note.", "more")
		if memory := string(r.requests()[1].Memory()); !strings.Contains(memory, "A note.") {
			r.t.Errorf("the agent knows %s", memory)
		}
	})
}

func TestInterventionsThatAreRefused(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.post(events.Mail{ID: "api", Conversation: "plain", Data: asJSON("hi")})
		r.post(events.Mail{ID: "odd", Conversation: "odd", Data: asJSON("hi"), Baggage: events.Baggage{ReplyTo: "nats:elsewhere"}})
		r.must(r.intervene(job.Intervention{Verb: job.Take, For: "bob", DryRun: true}))
		r.must(r.intervene(job.Intervention{Verb: job.Take, For: "bob"}))
		for _, c := range []struct {
			in   job.Intervention
			want errcode.Code
		}{
			{job.Intervention{Verb: job.Take, Conversation: "typo"}, errcode.UnknownConversation},
			{job.Intervention{Verb: job.Write, Text: "x", Conversation: "plain"}, errcode.NoReplyAddress},
			{job.Intervention{Verb: job.Write, Text: "x", Conversation: "odd"}, errcode.NoReplyAddress},
			{job.Intervention{Verb: job.Write, Text: "x", Named: true}, errcode.NotYours},
			{job.Intervention{Verb: job.Write, Text: "x", Named: true, Conversation: "plain"}, errcode.NotYours},
		} {
			if _, err := r.intervene(c.in); !errcode.Is(err, c.want) {
				r.t.Errorf("%+v: got %v, want %s", c.in, err, c.want)
			}
		}
		if jobs := r.jobs(); len(jobs) != 1 || jobs[0].Taking.Count != 0 {
			r.t.Errorf("refusals have left %+v", jobs)
		}
		if _, err := r.decide(r.jobs()[0].ID(), job.Answer); err == nil {
			r.t.Error("a conversation was answered as a question is")
		}
	})
}

func TestOnlyTheApprovedCallIsMade(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "pay", callPay)
		r.Advance(time.Second)
		id := r.jobs()[0].ID()
		r.wantUnderWay(r.take(), "APPROVAL A call of send waits")
		r.must(r.decide(id, job.Approve))
		r.wantRan("pay")
		if _, payments := r.atBank(); len(payments) != 1 {
			r.t.Fatalf("%d calls were made", len(payments))
		}
		r.takeOver()
		r.wantRan("pay")
		r.giveBack()
		r.wantResume(id, `"outcome":"made"`)
		if _, payments := r.atBank(); len(payments) != 1 {
			r.t.Errorf("%d calls were made", len(payments))
		}
	})
}

func TestSandboxWaitsForTheReturnAndHoldsNobody(t *testing.T) {
	inChat(t, func(r *rig) {
		r.boxes.Run = func(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
			return time.Minute, sandbox.Status{Stdout: "built", Question: map[int]string{1: "Which branch?"}[l.Launch]}
		}
		r.chat(zelda, "build", callSandbox)
		id := r.jobs()[0].ID()
		r.wantUnderWay(r.take(), "SANDBOX")
		r.reaches(id, events.JobWaiting)
		r.must(r.decide(id, job.Answer))
		if r.Advance(5 * time.Minute); len(r.boxes.Launches()) != 1 {
			r.t.Fatalf("it was launched %d times", len(r.boxes.Launches()))
		}
		r.giveBack()
		r.reaches(id, events.JobRunning)
		r.take()
		r.until("the result waits", func() bool { return r.job(id).Deferred })
		r.chat(boris, "other")
		r.wantRan("build", "other")
		r.wantChat()
		r.giveBack()
		r.wantResume(id, "built")
	})
}

// A seat keeps only its newest ended jobs.
func TestAnswerOutlastsOtherJobsWhileItsMailWaits(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(chatCompany())
		r.takeOver()
		r.chat(zelda, "hello")
		r.chat(boris, "hi")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.chat(zelda, "answered")
		r.reply("Yes.")
		r.giveBack()
		for i := range 101 {
			r.Advance(time.Millisecond)
			r.must(r.intervene(job.Intervention{Verb: job.Write, Conversation: boris, Text: "Note.", ID: fmt.Sprint(i), KeepAgent: true}))
		}
		r.Advance(r.TTL)
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("hello", "hi")
		r.until("it has expired", func() bool { return len(r.jobs()) == 100 })
	})
}

func TestMailBeyondTheBoundIsParked(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.take()
		large := asJSON(map[string]string{"text": strings.Repeat("x", job.MaxKeptBytes/2)})
		for _, id := range []string{"fits", "too much"} {
			r.post(events.Mail{ID: id, Conversation: zelda, Data: large, Baggage: events.Baggage{ReplyTo: zelda}})
		}
		r.chat(boris, "other")
		r.wantRan("hello", "other")
		r.wantChat("hello") // without an apology
		if kept, parked := r.jobs()[0].Taking.Count, r.count(events.StreamDead, r.Subjects.Prefix()+".dead.dev.>"); kept != 1 || parked != 1 {
			r.t.Errorf("%d messages are kept, and %d parked", kept, parked)
		}
	})
}

func TestKeptMailKeepsItsRequesterAndFiles(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.take()
		file := events.Attachment{Name: "bill.pdf", Type: "application/pdf", Bytes: 3, Digest: events.Digest("pdf")}
		who := events.Requester{Sender: zelda, Channel: "web"}
		r.post(events.Mail{ID: "bill", Conversation: zelda, Data: json.RawMessage(`{"a": "<b>"}`), Attachments: []events.Attachment{file}, Baggage: events.Baggage{Requester: who}})
		r.takeOver()
		r.giveBack()
		r.wantRan("hello", "bill")
		got := r.requests()[1]
		if e := got.Events[0]; got.Baggage.Requester != who || len(e.Attachments) != 1 || e.Attachments[0].Digest != file.Digest || string(e.Data) != `{"a": "<b>"}` {
			r.t.Errorf("it ran as %+v", got)
		}
	})
}

// The holder is killed after each of its writes in turn.
func TestTakingSurvivesACrashAfterEveryWrite(t *testing.T) {
	t.Parallel()
	for writes, killed := 1, true; killed && !t.Failed(); writes++ {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(chatCompany())
			r.holds(r.boot(killAfter(writes)))
			revive := func() {
				if r.Advance(time.Second); r.node().dead.Load() {
					r.takeOver()
				}
			}
			insist := func(in job.Intervention) {
				r.until(string(in.Verb), func() bool { revive(); _, err := r.intervene(in); return err == nil })
			}
			r.chat(zelda, "hello")
			r.until("it is answered", func() bool { revive(); return len(r.transcript(zelda)) > 0 })
			insist(job.Intervention{Verb: job.Take})
			r.chat(zelda, "answered")
			insist(job.Intervention{Verb: job.Write, Text: "Yes.", ID: "1"})
			r.chat(zelda, "one")
			r.chat(zelda, "two")
			insist(job.Intervention{Verb: job.GiveBack})
			r.until("all has run", func() bool { revive(); _, done, _ := r.Op.Completed(t.Context(), "dev", "two"); return done })
			revive()
			r.Advance(r.TTL)
			ran, got := r.ran(), strings.Join(r.transcript(zelda), " ")
			if slices.Contains(ran, "answered") || slices.Index(ran, "two") < slices.Index(ran, "one") || !strings.HasPrefix(got, "hello Yes. one") {
				t.Errorf("killed after %d writes: the agent ran %q, and the visitor got %q", writes, ran, got)
			}
			killed = r.nodes[0].dead.Load()
		})
	}
}

func TestTakingAgainChangesThePersonAndNothingElse(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.wantChat(willAnswer)
		for _, step := range []struct {
			in job.Intervention
			to string
		}{
			{job.Intervention{Verb: job.Take}, "ada"}, // she takes up her escalation
			{job.Intervention{Verb: job.Take, For: "bob"}, "bob"},
			{job.Intervention{Verb: job.Write, Text: "From a deputy."}, "bob"},
		} {
			r.must(r.intervene(step.in))
			if jobs := r.jobs(); len(jobs) != 1 || jobs[0].To != step.to || jobs[0].By != "ada" {
				r.t.Errorf("after %+v the jobs are %+v", step.in, jobs)
			}
		}
	})
}

func TestASecondReturnDoesNotResumeAnEscalationAgain(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		for range 2 {
			r.giveBack()
			r.wantRan("help", "help+")
			if j := r.jobs()[0]; j.Round != 1 || job.Open(j) {
				r.t.Errorf("it is %s, in round %d", j.State, j.Round)
			}
		}
	})
}

func TestOnlyATakingStopsTheTurn(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.onTurn(func(ctx context.Context, _ runner.Request, _ runner.Calls) error {
			select {
			case <-ctx.Done():
			case <-time.After(5 * time.Second):
			}
			return context.Cause(ctx)
		})
		r.chat(zelda, "slow")
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "A note.", KeepAgent: true}))
		r.giveBack()
		r.wantRan("hello", "slow")
		r.wantChat("hello", "A note.", "slow")
	})
}

func TestMailGoesToTheNewestTaking(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		for range 2 {
			r.take()
			r.giveBack()
			r.Advance(time.Second)
		}
		r.stall()
		r.chat(zelda, "stopped")
		r.take()
		r.wantRan("hello", "stopped")
		for _, j := range r.jobs() {
			if job.Taken(j) != (j.Taking.Count == 1) {
				r.t.Errorf("a taking that is %s has kept %d messages", j.State, j.Taking.Count)
			}
		}
	})
}

func TestASeatWhoseQuestionAPersonHasTakenOverGetsAnAnswer(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.post(events.Mail{ID: "hello", Conversation: "c", Data: asJSON("hi"), Baggage: events.Baggage{ReplyTo: zelda}})
		r.must(r.intervene(job.Intervention{Verb: job.Take, Conversation: "c"}))
		r.ask("q")
		r.must(r.intervene(job.Intervention{Verb: job.Write, Conversation: "c", Text: "Mine."}))
		r.wantRan("hello")
		if answers, _ := r.atBank(); len(answers) != 1 || !strings.Contains(string(answers[0].Data), "ada, a person, has taken") {
			r.t.Errorf("bank got %+v", answers)
		}
	})
}

func TestATokenWithoutANameWritesAsTheCompany(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		reply := operation.Intervene{Handle: "dev", Intervention: job.Intervention{Verb: job.Write, Conversation: zelda, Text: "From us."}}
		r.must(r.node().Up().Operator().Operate(r.t.Context(), operation.Act{Actor: "local"}, reply))
		r.wantChat("hello", "From us.")
		v, _ := webchat.ParseVisitor(zelda)
		r.must((&webchat.Store{Broker: r.Conn}).Read(r.t.Context(), v, 0, func(e webchat.Entry) error {
			if got := string(asJSON(e)); e.Text == "From us." && !strings.Contains(got, `"Acme"`) {
				r.t.Errorf("the visitor got %s", got)
			}
			return nil
		}))
	})
}
