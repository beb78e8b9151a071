package jobhost_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// inOneChat is inChat for what does not depend on the seat's loop.
func inOneChat(t *testing.T, test func(*rig)) {
	t.Helper()
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(chatCompany())
		r.takeOver()
		test(r)
	})
}

// asVisitor intervenes in the conversation of the nth visitor.
func (r *rig) asVisitor(n int, in job.Intervention) error {
	in.Conversation = fmt.Sprint("web:dev:visitor:v", n)
	in.Customer = &job.Customer{Sender: in.Conversation, Baggage: events.Baggage{ReplyTo: in.Conversation}}
	_, err := r.intervene(in)
	return err
}

func (r *rig) wantFull(err error, words string) {
	r.t.Helper()
	if !errcode.Is(err, errcode.WrongState) || !strings.Contains(err.Error(), words) {
		r.t.Errorf("got %v, want %q", err, words)
	}
}

func TestPeopleHaveABoundedNumberOfConversations(t *testing.T) {
	inOneChat(t, func(r *rig) {
		take := job.Intervention{Verb: job.Take}
		for n := range job.MaxOpen {
			r.must(nil, r.asVisitor(n, take))
		}
		r.wantFull(r.asVisitor(job.MaxOpen, take), "give some back")
		r.must(nil, r.asVisitor(0, job.Intervention{Verb: job.Write, Text: "She has this one."}))
		r.must(nil, r.asVisitor(job.MaxOpen, job.Intervention{Verb: job.Write, Text: "This takes none.", KeepAgent: true}))

		r.chat(zelda, "help", callEscalate)
		if reply := string(r.completion("help").Reply); !strings.Contains(reply, "too many conversations") {
			r.t.Errorf("the tool gives %s", reply)
		}
		r.chat(boris, "pay", callPay)
		if c := r.completion("pay"); c.Next == "" {
			r.t.Errorf("takings have left no room for an approval: %s", c.Reply)
		}
		r.must(nil, r.asVisitor(0, job.Intervention{Verb: job.GiveBack}))
		r.must(nil, r.asVisitor(job.MaxOpen, take))
	})
}

func TestTheButtonLeavesRoomForOtherVisitors(t *testing.T) {
	inOneChat(t, func(r *rig) {
		button := job.Intervention{Verb: job.AskForPerson}
		for n := range job.MaxAskedByButton {
			r.must(nil, r.asVisitor(n, button))
		}
		r.wantFull(r.asVisitor(job.MaxAskedByButton, button), "wait for a person already")
		r.must(nil, r.asVisitor(0, button)) // she waits already
		r.chat(zelda, "help", callEscalate)
		r.wantChat(willAnswer)
		r.must(nil, r.asVisitor(0, job.Intervention{Verb: job.Write, Text: "Here."}))
		r.must(nil, r.asVisitor(job.MaxAskedByButton, button))
	})
}

func TestTheButtonNeedsEscalateTo(t *testing.T) {
	onOneNode(t, func(r *rig) { r.wantFull(r.asVisitor(0, job.Intervention{Verb: job.AskForPerson}), "no escalate_to") })
}

func TestTheIndexKnowsWhatWaitsForAPerson(t *testing.T) {
	inOneChat(t, func(r *rig) {
		index := jobstore.NewIndex(jobstore.Reader{Store: r.Conn})
		want := func(taken, kept bool) {
			r.t.Helper()
			r.Advance(time.Second)
			ctx := r.t.Context()
			isTaken, err1 := index.Taken(ctx, "dev", zelda)
			isKept, err2 := index.Keeps(ctx, "dev", "waits")
			his, err3 := index.Taken(ctx, "dev", boris)
			elsewhere, err4 := index.Keeps(ctx, "bank", "waits")
			if err := errors.Join(err1, err2, err3, err4); err != nil || isTaken != taken || isKept != kept || his || elsewhere {
				r.t.Errorf("taken: %t, kept: %t, another conversation: %t, another seat: %t; %v", isTaken, isKept, his, elsewhere, err)
			}
		}
		r.chat(zelda, "hello")
		r.chat(boris, "pay", callPay)
		want(false, false)
		r.take()
		r.chat(zelda, "waits")
		want(true, true)
		r.reply("Yes.")
		want(true, false)
		r.giveBack()
		want(false, false)
	})
}

func TestRetirementEndsTheMailThatWasKept(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.take()
		r.chat(zelda, "kept")
		id := r.jobs()[0].ID()
		r.removeDev()
		r.must(r.operate(retireDev))
		if c := r.completion("kept"); c.Outcome != events.OutcomeFailed || c.Why != events.NoAnswerFrom("dev") {
			r.t.Errorf("whoever waits for the mail gets %+v", c)
		}
		if j := r.job(id); j.End != events.JobSeatRemoved || strings.Contains(string(asJSON(j)), "zelda") {
			r.t.Errorf("it leaves %s", asJSON(j))
		}
		r.apply(chatCompany())
		r.holds(r.node())
		r.chat(zelda, "back")
		r.wantRan("hello", "back")
	})
}

func TestASeatWhoseQuestionWasKeptHearsOfTheRetirement(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.must(r.intervene(job.Intervention{Verb: job.Take, Conversation: "c", Customer: &job.Customer{}}))
		r.ask("q")
		r.removeDev()
		r.must(r.operate(retireDev))

		if answers, _ := r.atBank(); len(answers) == 0 || strings.Contains(string(answers[0].Data), "a person") {
			r.t.Errorf("bank got %+v", answers)
		}
	})
}
