package jobhost_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

func TestATakingNamesTheCallsOfMailThatWaits(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)
		r.chat(zelda, "done", callPay)
		r.wantUnderWay(r.take())
		r.giveBack()

		r.stall(callPay)
		r.chat(zelda, "pay", callPay)
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.takeOver()
		r.wantUnderWay(r.take(), "COLLEAGUE The agent has written to bank")

		elsewhere, err := r.intervene(job.Intervention{Verb: job.Take, Conversation: boris, Customer: &job.Customer{}})
		r.must(nil, err)
		r.wantUnderWay(elsewhere.UnderWay)
	})
}

func TestAResultGoesBeforeKeptMail(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "pay", callPay)
		r.Advance(time.Second)
		id := r.jobs()[0].ID()
		r.take()
		r.must(r.decide(id, job.Approve))
		r.chat(zelda, "news")
		r.wantRan("pay")

		r.node().Conn.Faults.Slow(events.StreamMail, r.Subjects.Mail("dev", events.Control), 2, time.Second)
		r.giveBack()
		r.wantRan("pay", "pay+", "news")
	})
}

func TestAnUnknownKindOfJobIsNoApproval(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		suspending, resuming := h.SuspendAndResume(h.t.Context(), job.Record{Handle: "dev", Key: events.RowKey("new"), Kind: "unheard_of"})
		if suspending == nil || resuming == nil || h.writes.Load() > 0 {
			h.t.Errorf("got %v and %v, after %d writes", suspending, resuming, h.writes.Load())
		}
	})
}

func TestALaterTurnKnowsTheCallsOfParkedMail(t *testing.T) {
	const key = `"calls_for_unfinished_mail":[{"tool":"send"`

	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)
		r.stall(callPay)
		r.chat(zelda, "pay", callPay)
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.takeOver()

		waiting, err := r.Conn.Stream(events.StreamMail).Last(t.Context(), r.Subjects.Mail("dev", events.Inbox))
		r.must(nil, err)
		r.must(r.operate(operation.DropWaiting{Handle: "dev", Positions: []uint64{waiting.Seq}}))
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))

		r.chat(zelda, "news")
		r.wantRan("pay", "news")
		r.wantKnown(key, true)

		r.inThread("site:lee", "of-lee") // in another scope
		r.wantRan("pay", "news", "of-lee")
		r.wantKnown(key, false)
	})
}

func TestATakingNamesTheCallsOfAnEscalationWhoseReplyIsUndelivered(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)
		r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
			return makeCall(ctx, calls, callPay)
		})
		r.chat(zelda, "help", callEscalate)
		r.wantChat(willAnswer)

		r.failPosts(20)
		r.reply("One moment.")
		r.must(r.decide(r.jobs()[0].ID(), job.Cancel))
		r.wantUnderWay(r.take(), "written to bank", "not delivered yet")
	})
}
