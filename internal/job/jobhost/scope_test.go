package jobhost_test

import (
	"strings"
	"testing"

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
