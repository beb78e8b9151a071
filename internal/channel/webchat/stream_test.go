package webchat_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

func status(state string) string { return `status {"state":"` + state + `"}` }

func TestAVisitorSeesTextButNoStepsOrErrors(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		tab := b.on(r.boot()).open()
		b.say("m1", "hi")
		r.same(tab.news(), "ready", "visitor: hi", status("working"))
		work := r.work(r.stored()[0].ID)
		for _, e := range []preview.Event{
			{Kind: preview.Waiting, Text: preview.ForQueue}, {Kind: preview.Waiting, Text: preview.ForCap}, {Kind: preview.Text, Text: "Let me"},
			{Kind: preview.Step, Text: "shop__refund"}, {Kind: preview.Reset}, {Kind: preview.Text, Text: "Done"},
		} {
			work <- e
		}
		work <- projections.Completion{Outcome: events.OutcomeDone, Reply: []byte(`{"text":"Done","margin":3}`)}
		r.same(tab.news(), status("queued"), status("delayed"), `text {"text":"Let me"}`, status("working"), "reset", `text {"text":"Done"}`)
		b.node.post(r.stored()[0], channel.KindReply, "Done")
		r.same(tab.news(), "agent: Done")

		for i, c := range []struct {
			end  projections.Completion
			want string
		}{
			{projections.Completion{Outcome: events.OutcomeFailed, Why: "the password is wrong"}, status("failed")},
			{projections.Completion{Outcome: events.OutcomeStopped}, `status {"state":"failed","stopped":true}`},
			{projections.Completion{Outcome: events.OutcomeDone, Reply: []byte(`{"state":1}`)}, status("idle")},
		} {
			b.say(fmt.Sprint("more", i), "more")
			r.work(r.stored()[i+1].ID) <- c.end
			r.same(tab.news(), "visitor: more", status("working"), c.want)
		}

		b.say("last", "more")
		last := r.stored()[4]
		r.same(tab.news(), "visitor: more", status("working"))
		b.node.post(last, channel.KindApology, "Sorry")
		r.work(last.ID) <- projections.Completion{Outcome: events.OutcomeStopped}
		r.same(tab.news(), "notice: Sorry", status("idle")) // the apology is not repeated
	})
}

func TestAReplyComesHoursLater(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		b.say("m1", "refund")
		first, tab := r.stored()[0], b.open()
		tab.news()
		job := first
		job.ID = "job-1.waiting"
		b.node.post(job, channel.KindNotice, "wait")
		r.same(tab.news(), "notice: wait")
		r.work(first.ID) <- preview.Event{Kind: preview.Waiting, Text: preview.ForPerson}
		r.same(tab.news(), status("person"))

		b.say("m2", "hello?") // its reply streams, although the first still waits
		r.work(r.stored()[1].ID) <- preview.Event{Kind: preview.Text, Text: "Soon"}
		r.same(tab.news(), "visitor: hello?", status("working"), `text {"text":"Soon"}`)
		b.node.post(r.stored()[1], channel.KindReply, "Soon")
		r.same(tab.news(), "agent: Soon")
		b.node.stop()
		r.same(tab.news(), "end")

		r.advance(9 * time.Hour)
		job.ID = "job-1.finished"
		r.boot().post(job, channel.KindReply, "refunded")
		r.same(b.on(r.boot()).open().news(), "visitor: refund", "notice: wait", "visitor: hello?", "agent: Soon", "agent: refunded", "ready")
	})
}

func TestAReplyThatOvertakesItsMessageEndsTheWait(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		b := n.user("support", "192.0.2.1", "1")
		n.post(events.Mail{Handle: "support", ID: identity.OfVisitor("web:support:user:1").MailID("m"), Baggage: events.Baggage{ReplyTo: "web:support:user:1"}}, channel.KindReply, "quick")
		b.say("m", "hi")
		r.same(b.open().news(), "agent: quick", "visitor: hi", "ready")
	})
}

func TestALostWakeUpOnlyDelays(t *testing.T) {
	withRig(t, "", func(r *rig) {
		r.deaf = true
		b := r.boot().visit("192.0.2.1")
		b.say("m", "hi")
		tab := b.open()
		tab.news()
		b.node.post(r.stored()[0], channel.KindReply, "hello")
		r.same(tab.news())
		r.advance(16 * time.Second)
		r.same(tab.news(), "agent: hello")
		r.advance(5 * time.Minute) // far beyond the listener's timeouts
		r.same(tab.news())
	})
}

func TestFewChatsKeepWatchingWorkThatWaits(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n, queued := r.boot(), preview.Event{Kind: preview.Waiting, Text: preview.ForQueue}
		var last *tab
		for i := range 101 {
			b := n.visit(fmt.Sprint("192.0.2.", i))
			b.say("m", "hi")
			last = b.open()
			r.work(r.stored()[i].ID) <- queued
			r.same(last.news(), "visitor: hi", "ready", status("working"), status("queued"))
		}
		work := r.work(r.stored()[100].ID)
		watched := func() bool {
			r.advance(time.Second)
			select {
			case work <- queued:
				return true
			default:
				return false
			}
		}
		if watched() {
			t.Error("a 101st chat watches")
		}
		r.work(r.stored()[0].ID) <- preview.Event{Kind: preview.Text, Text: "Now"} // makes room
		r.advance(15 * time.Second)
		if first, second := watched(), watched(); !first || !second {
			t.Error("the chat does not watch again")
		}
		r.same(last.news(), status("queued"), status("queued"))
	})
}

// The hooks listener has room for 1,024 connections, and closes the oldest for a new one.
func TestOpenChatsAreBoundedApartFromDeliveries(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		b := n.visit("192.0.2.1")
		first := b.open()
		for i := 1; i < 1100; i++ {
			if i%50 == 0 {
				r.advance(time.Second)
			}
			b.from = fmt.Sprint("192.0.2.", 1+i%11)
			if tab := b.open(); tab.status != 200 {
				t.Fatalf("chat %d got %d", i, tab.status)
			}
		}
		r.expect(b.call("GET /events", nil), "503") // the address has 100
		r.expect(n.visit("192.0.2.200").say("m", "hi"), "202")
		r.same(first.news(), "ready")
		first.Close()
		first.news()
		if b.from = "192.0.2.1"; b.open().status != 200 {
			t.Error("a closed chat keeps its place")
		}
	})
}
