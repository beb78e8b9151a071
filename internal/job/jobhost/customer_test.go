package jobhost_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestUnreadMailGivesATakingItsFirstAddress(t *testing.T) {
	inChat(t, func(r *rig) {
		r.take()
		parked := &job.Customer{Sender: zelda, Baggage: events.Baggage{ReplyTo: zelda}}
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "Here I am.", Customer: parked}))
		r.wantChat("Here I am.")
		j := r.jobs()[0]
		if m, err := (jobstore.Reader{Store: r.Conn}).Said(r.t.Context(), j, job.Messages(j)[0]); err != nil || m.Baggage.Scope != "sender:"+zelda {
			r.t.Errorf("the reply is remembered in the scope %q, %v", m.Baggage.Scope, err)
		}
	})
}

func TestOthersHearThatASharedEscalationIsErased(t *testing.T) {
	for answered, apologies := range map[bool]int{false: 1, true: 0} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(strings.Replace(chatCompany(), "    memory: {scope: sender}\n", "    memory: {scope: conversation}\n", 1))
			for _, who := range []string{"chat:fay", "chat:lee"} { // they wait together, and so share a turn
				r.post(events.Mail{ID: who, Sender: who, Conversation: zelda, Data: asJSON([]string{callEscalate}), Baggage: events.Baggage{ReplyTo: zelda}})
			}
			r.takeOver()
			r.wantChat(willAnswer)
			if answered {
				r.reply("Here I am.")
			}
			before := len(r.transcript(zelda))
			r.until("she is erased", r.erase("chat:fay"))
			if got := r.transcript(zelda)[before:]; len(got) != apologies {
				r.t.Errorf("answered is %t, and they are told %q", answered, got)
			}
		})
	}
}

func TestOnlyAKnownConversationIsReturned(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.giveBack()
		if _, err := r.intervene(job.Intervention{Verb: job.GiveBack, Conversation: "typo"}); !errcode.Is(err, errcode.UnknownConversation) {
			r.t.Errorf("got %v", err)
		}
	})
}
