package jobhost_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const willAnswer = "A person will answer you here."

func TestEscalationThatIsAnswered(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.wantChat(willAnswer)
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "I am here.", Named: true}))
		finished := r.completion(r.completion("help").Next)
		if reply := r.completion(finished.Next).Reply; !strings.Contains(string(reply), "I am here.") {
			r.t.Errorf("who follows the mail gets %s", reply)
		}
		r.Advance(6 * time.Minute)
		r.chat(zelda, "thanks")
		r.wantRan("help")
		r.giveBack()
		r.wantChat(willAnswer, "I am here.", "thanks")
	})
}

func TestEscalationThatNobodyAnswers(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		button := job.Intervention{Verb: job.AskForPerson, Customer: &job.Customer{Sender: zelda, Baggage: events.Baggage{ReplyTo: zelda}}}
		r.must(r.intervene(button))
		r.must(r.intervene(button))
		if by := r.jobs()[0].By; by != "" {
			r.t.Errorf("%s has taken it up", by)
		}
		r.chat(zelda, "anybody?")
		r.Advance(4 * time.Minute)
		r.wantChat("hello", willAnswer)
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			if r.onTurn(nil); makeCall(ctx, calls, callEscalate) == nil {
				r.t.Error("the agent escalated again at once")
			}
			return nil
		})
		r.Advance(time.Minute)
		id := r.jobs()[0].ID()
		r.wantResume(id, "nobody answered within 5m", "yours again")
		r.wantRan("hello", job.FinishedID(id), "anybody?")
	})
}

// The seat is paused, so the agent has not been told yet that nobody came.
func TestReplyAfterALapseAnswersWhatTheEscalationKept(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.chat(zelda, "anybody?")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(6 * time.Minute)
		r.reply("Sorry, I am late.")
		r.giveBack()
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("help")
		r.wantChat(willAnswer, "Sorry, I am late.")
	})
}

func TestEscalationResumesAsTheCustomerWhoAsked(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.post(events.Mail{ID: "his", Sender: boris, Conversation: zelda, Data: asJSON("mine"), Baggage: events.Baggage{ReplyTo: boris}})
		r.Advance(6 * time.Minute)
		r.wantRan("help", "help+", "his")
		if got := r.requests()[1].Baggage; got.ReplyTo != zelda || got.Scope != "sender:"+zelda {
			r.t.Errorf("her work resumed with %+v", got)
		}
	})
}

func TestReplyGoesToTheNewestAddress(t *testing.T) {
	inChat(t, func(r *rig) {
		parked := &job.Customer{Sender: boris, Baggage: events.Baggage{ReplyTo: boris}, At: time.Now()}
		r.Advance(time.Second)
		r.chat(zelda, "hello")
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "For her.", ID: "1", Customer: parked}))
		r.post(events.Mail{ID: "his", Sender: boris, Conversation: zelda, Data: asJSON("mine"), Baggage: events.Baggage{ReplyTo: boris}})
		r.post(events.Mail{ID: "an operator's", Conversation: zelda, Data: asJSON("note")})
		r.reply("For him.")
		r.wantChat("hello", "For her.")
		if got := r.transcript(boris); !slices.Equal(got, []string{"For him."}) {
			r.t.Errorf("he got %q", got)
		}
	})
}

func TestEscalationsCountAsJobs(t *testing.T) {
	inChat(t, func(r *rig) {
		for i := range job.MaxOpenVisitor {
			r.chat(zelda, fmt.Sprint("ask", i), callAsk)
			r.Advance(time.Second)
		}
		_, err := r.intervene(job.Intervention{Verb: job.AskForPerson, Customer: &job.Customer{Baggage: events.Baggage{ReplyTo: zelda}}})
		if !errcode.Is(err, errcode.WrongState) {
			r.t.Errorf("the button gives %v", err)
		}
		r.chat(zelda, "help", callEscalate)
		if reply := string(r.completion("help").Reply); !strings.Contains(reply, "which is the limit") {
			r.t.Errorf("the tool gives %s", reply)
		}
		r.take() // an operator is not held to it
	})
}

func TestAnAgentThatResumesMayEscalate(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "ask", callAsk, callEscalate)
		r.must(r.decide(r.jobs()[0].ID(), job.Answer))
		r.wantRan("ask", "ask+")
		if !slices.ContainsFunc(r.jobs(), job.Taken) {
			r.t.Errorf("the visitor got %q", r.transcript(zelda))
		}
	})
}

// It could withdraw a job that it is told of. The pause has the question resume while the escalation is still open.
func TestTheAgentIsNotToldOfATakingAsAnOpenJob(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "ask", callAsk)
		question := r.jobs()[0].ID()
		r.chat(zelda, "help", callEscalate)
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.must(r.decide(question, job.Answer))
		r.Advance(time.Second)
		r.giveBack()
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("ask", "help", "ask+", "help+")
		if open := r.requests()[2].OpenJobs; len(open) > 0 {
			r.t.Errorf("it is told of %+v", open)
		}
	})
}
