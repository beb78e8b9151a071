package webchat_test

import (
	"context"
	"errors"
	"path"
	"reflect"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

func (b browser) askForPerson(id string) string {
	return b.call("POST /person", nil, "Idempotency-Key", id)
}

// escalating gives support a person. The mail that asks for her is kept in the result, and each id in fails gets its error.
func (r *rig) escalating(fails map[string]error) chan events.Mail {
	asked := make(chan events.Mail, 9)
	r.company.Roles[0].EscalateTo = "ada"
	r.escalate = func(_ context.Context, m events.Mail) error {
		asked <- m
		return fails[path.Base(m.ID)]
	}
	return asked
}

func TestAVisitorAsksForAPerson(t *testing.T) {
	withRig(t, "limits: {visitor: 2}", func(r *rig) {
		asked := r.escalating(nil)
		n := r.boot()
		b := n.user("support", "192.0.2.1", "42")
		r.expect(b.call("GET /settings", nil), "200", `"escalates":true`)
		b.say("m1", "hi")
		r.spent = map[allowance.Kind]*allowance.Refusal{allowance.User: {}} // a person costs none of the budget
		r.expect(b.askForPerson("p1"), "202")
		r.expect(b.askForPerson("p2"), "429", "more messages today")
		if len(asked) != 1 || len(r.stored()) != 1 {
			t.Errorf("a person was asked %d times, and %d mails were sent", len(asked), len(r.stored()))
			return
		}
		if got, her := <-asked, r.stored()[0]; got.Sender != her.Sender || got.Conversation != her.Conversation || !reflect.DeepEqual(got.Baggage, her.Baggage) {
			t.Errorf("asked with %+v, but her message is %+v", got, her)
		}
	})
}

func TestNoPersonIsAsked(t *testing.T) {
	withRig(t, "", func(r *rig) {
		asked := r.escalating(map[string]error{"full": errcode.New(errcode.OverBudget, "inner"), "lost": errors.New("inner")})
		n := r.boot()
		b, other := n.visit("192.0.2.1"), n.user("sales", "192.0.2.1", "42")
		r.expect(other.call("GET /settings", nil), "200", `"escalates":false`)
		r.expect(other.askForPerson("p1"), "404", "cannot get a person")
		r.expect(browser{n, "support", "192.0.2.1", ""}.askForPerson("p1"), "401")
		r.expect(b.askForPerson(""), "400", "Idempotency-Key")
		if len(asked) > 0 {
			t.Errorf("asked with %+v", <-asked)
		}
		r.expect(b.askForPerson("full"), "429", "cannot get a person")
		r.expect(b.askForPerson("lost"), "503", "not available")
	})
}

func TestARequestForAPersonCountsOnlyOnceItIsAnswered(t *testing.T) {
	withRig(t, "limits: {visitor: 1}", func(r *rig) {
		fails := map[string]error{"p1": errors.New("the seat moves")}
		r.escalating(fails)
		b := r.boot().visit("192.0.2.1")
		r.expect(b.askForPerson("p1"), "503")
		clear(fails)
		r.expect(b.askForPerson("p1"), "202")
	})
}

func TestABlockedVisitorCostsNothing(t *testing.T) {
	withRig(t, "limits: {day: 1}", func(r *rig) {
		asked := r.escalating(nil)
		r.blocked = func(_ context.Context, sender string) (bool, error) {
			return sender == "web:support:user:spam", map[string]error{"web:support:user:unknown": errors.New("no broker")}[sender]
		}
		n := r.boot()
		for user, want := range map[string][2]string{"spam": {"202", "429"}, "unknown": {"503", "503"}} {
			b := n.user("support", "192.0.2.1", user)
			r.expect(b.say("m1", "hi"), want[0])
			r.expect(b.upload("m2", "hi", "a.txt", "a"), want[0])
			r.expect(b.askForPerson("p1"), want[1])
			r.same(b.transcript())
		}
		if len(asked) > 0 || len(r.stored()) > 0 {
			t.Errorf("a person was asked %d times, and %d mails were sent", len(asked), len(r.stored()))
		}
		r.expect(n.user("support", "192.0.2.1", "ada").say("m3", "hi"), "202")
	})
}

func TestAPersonsReplyEndsTheWaitButNotTheAgentsWork(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		tab := b.open()
		b.say("m1", "hi")
		m := r.stored()[0]
		reply := func(id string) {
			p := channel.Post{Seat: m.Handle, Kind: channel.KindPerson, ID: id, To: m.Baggage.ReplyTo, By: "Ada", Text: "Hello"}
			must(webchat.Channel{Store: b.node.chats}.Send(b.node.ctx, p))
		}
		r.work(m.ID) <- preview.Event{Kind: preview.Waiting, Text: preview.ForPerson}
		r.same(tab.news(), "ready", "visitor: hi", status("working"), status("person"))
		reply("r1")
		r.same(tab.news(), "agent Ada: Hello")
		reply("r2")
		r.same(tab.news(), "agent Ada: Hello")
		r.work(m.ID) <- preview.Event{Kind: preview.Text, Text: "And"}
		r.work(m.ID) <- projections.Completion{Outcome: events.OutcomeDone}
		r.same(tab.news(), `text {"text":"And"}`, status("idle"))
	})
}
