package conversation_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

func name(s conversation.Status) string { return s.Key + s.Mail }

func in(key string, from ...string) events.TurnDetail {
	return events.TurnDetail{Conversation: key, From: from}
}

func TestStates(t *testing.T) {
	d := newDesk(t)
	fail := func(e *events.TurnCompleted) { e.Outcome = events.OutcomeFailed }
	next := func(id string) func(*events.TurnCompleted) { return func(e *events.TurnCompleted) { e.Next = id } }
	d.turn("shop", in("unsettled"))
	d.mail("unsettled", "m1", outcome.Working, 0)
	d.turn("shop", in("broke"), fail)
	d.turn("shop", in("recovered"), fail)
	d.mail("recovered", "old", outcome.Failed, 1)
	d.turn("shop", in("recovered"))
	d.turn("shop", in("asks"), next("answer"))
	d.turn("shop", in(""), next("m9"))
	d.turn("shop", in("answered"))
	d.turn("shop", in("cancelled"), next(job.FinishedID(job.Record{Key: events.RowKey("1")}.ID())))
	d.turn("shop", in("stopped"), func(e *events.TurnCompleted) { e.Outcome = events.OutcomeStopped })
	d.turn("shop", in("parked"))
	d.mail("parked", "a", outcome.Failed, 2)
	d.mail("retried", "b", outcome.Failed, 0)
	d.mail("retried", "c", outcome.Queued, 0)
	d.mail("again", "d", outcome.Failed, 3)
	d.mail("again", "e", outcome.Queued, 0)
	d.mail("runs", "f", outcome.Working, 0)
	d.mail("runs", "g", outcome.Queued, 0)
	d.mail("approval", "h", outcome.Queued, 0)
	for i, j := range [][2]string{{"approval", "waiting"}, {"sandbox", "running"}, {"stuck", "stuck"}, {"cancelled", "ended"}, {"decided", "ready"}} {
		d.open.AddJob(&job.Summary{Handle: "shop", Key: "1", State: events.JobState(j[1]), Thread: job.Thread{Conversation: j[0]}, Created: at(100 + uint64(i))})
	}
	for _, index := range []*conversation.Index{d.index, nil} {
		d.index = index
		d.want(conversation.Query{}, name, "decided stuck sandbox approval runs again retried parked stopped cancelled answered m8 asks recovered broke unsettled")
		for state, want := range map[outcome.State]string{
			outcome.Working: "sandbox runs asks", outcome.Waiting: "approval", outcome.Queued: "decided again", outcome.Stopped: "stopped",
			outcome.Failed: "stuck retried parked broke", outcome.Done: "cancelled answered m8 recovered unsettled",
		} {
			d.want(conversation.Query{State: state}, name, want)
		}
	}
}

func TestATimerNeitherWaitsForAPersonNorHidesAnApproval(t *testing.T) {
	d := newDesk(t)
	add := func(key string, kind events.JobKind, in string) {
		d.open.AddJob(&job.Summary{Handle: "shop", Key: key, Kind: kind, State: events.JobWaiting, Thread: job.Thread{Conversation: in}, Created: at(100)})
	}
	add("1", events.JobTimer, "sleeps")
	add("2", events.JobApproval, "both")
	add("3", events.JobTimer, "both")

	jobOf := func(s conversation.Status) string { return s.Job }
	d.want(conversation.Query{State: outcome.Working}, jobOf, "job-1")
	d.want(conversation.Query{State: outcome.Waiting}, jobOf, "job-2")
}

func TestWithoutAnIndexNamesAreSearchedInAllCompletions(t *testing.T) {
	d := newDesk(t)
	d.index = nil
	d.turn("shop", in("first", "chat:zelda"))
	d.turn("bank", in("hidden", "chat:zelda"))
	for range 200 { // more than one request looks at
		d.turn("shop", in("busy", "chat:boris"))
	}
	d.want(conversation.Query{Search: "Zelda", Seats: func(h string) bool { return h == "shop" }}, name, "first")
}

func TestSilenceIsSummedUpInWords(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("copied"), func(e *events.TurnCompleted) { e.Reply = []byte(events.SilentReply) })
	d.turn("shop", in("asked"), func(e *events.TurnCompleted) { e.Reply = []byte(`"Hello."`) })
	d.want(conversation.Query{State: outcome.Done}, func(s conversation.Status) string { return s.Summary }, "Hello. Chose to send nothing")
}

func TestCustomerAndChannel(t *testing.T) {
	d := newDesk(t)
	const thread = "email:1f"
	d.turn("shop", events.TurnDetail{Conversation: thread, From: []string{"email:jose@example.org"}, Name: "José O’Brien-Straße"})
	d.turn("store", events.TurnDetail{Conversation: thread, From: []string{"shop"}, Type: events.A2ARequest})
	d.turn("shop", events.TurnDetail{Conversation: thread, From: []string{"store"}, Type: events.A2AMessage})
	d.turn("shop", events.TurnDetail{Conversation: thread, Type: "job_finished"})
	d.turn("shop", in(thread, "operator"))
	d.turn("shop", events.TurnDetail{Conversation: "web:shop:user:7", From: []string{"web:shop:user:7"}, Name: "李明"})
	party := func(s conversation.Status) string { return s.Handle + "/" + s.Channel + "/" + s.Customer }
	const jose, li = "shop/email/email:jose@example.org", "shop/web/web:shop:user:7"
	d.want(conversation.Query{}, party, li+" "+jose+" store/seat/shop")
	d.want(conversation.Query{Channel: "email"}, party, jose)
	for _, typed := range []string{"JOSÉ", "Jose\u0301", "o'brien", " strasse\u00a0jose ", `"O’Brien-Straße, José" <Jose@Example.org>`, "ｊｏｓｅ\u200b", "se@"} {
		d.want(conversation.Query{Search: typed}, party, jose)
	}
	for typed, want := range map[string]string{"李": li, "User 7": li, "jose 7": "", "operator": "", ".*": ""} {
		d.want(conversation.Query{Search: typed}, party, want)
	}
	d.mail(thread, "other", outcome.Queued, 0)
	d.want(conversation.Query{Search: "brien"}, func(s conversation.Status) string { return party(s) + " " + s.Summary }, jose+" other")
}

func TestMailThatIsKeptForAPersonIsSearched(t *testing.T) {
	d := newDesk(t)
	d.talk("shop", in("c", "chat:mia"), "my wedding", "")
	d.open.AddJob(&job.Summary{Handle: "shop", Key: "1", State: events.JobWaiting, Thread: job.Thread{Conversation: "c"}})
	d.open.AddKept(events.Mail{Handle: "shop", ID: "k", Type: events.TaskAssigned, Conversation: "c", Sender: "chat:mia", Data: quoted("Anybody there?")})
	d.want(conversation.Query{Search: "wedding anybody", State: outcome.Waiting}, func(s conversation.Status) string { return s.Question }, "Anybody there?")
}

func TestMailThatAPersonAnsweredIsDone(t *testing.T) {
	d := newDesk(t)
	reply := job.Record{Key: events.RowKey("1")}.ID() + ".2.reply"
	d.turn("shop", events.TurnDetail{Conversation: "c", Type: "person_replied"}, func(e *events.TurnCompleted) {
		e.EventID, e.EventIDs, e.Reply = reply, []string{reply}, []byte(`{"text":"I will call you.","by":"ada"}`)
	})
	d.turn("shop", in("c", "chat:mia"), func(e *events.TurnCompleted) { e.Next, e.Reply = reply, nil })
	d.want(conversation.Query{State: outcome.Done}, func(s conversation.Status) string { return s.Summary }, "I will call you.")
}

func TestSummaryEndsWithAWholeCharacter(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("wide"), func(e *events.TurnCompleted) { e.Reply = []byte(`"a` + strings.Repeat(" ", 1276) + `ééé"`) })
	d.want(conversation.Query{}, func(s conversation.Status) string { return s.Summary }, "a é")
}
