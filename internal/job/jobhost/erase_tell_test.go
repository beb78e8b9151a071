package jobhost_test

import (
	"context"
	"crypto/rand"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wholeConversation is the erasure of a conversation, which has all mail.
type wholeConversation struct{ turn.Erasures }

func (wholeConversation) HasMail(string, string) bool { return true }

func TestOthersHearThatASharedJobIsErased(t *testing.T) {
	from := func(senders ...string) events.JobData {
		var kept runner.Resume
		for _, sender := range senders {
			kept.Events = append(kept.Events, runner.TriggerEvent{Sender: sender})
		}
		return events.JobData{Bytes: asJSON(kept)}
	}
	acme, err := company.Parse("company.yaml", []byte("company: {name: Acme}\nroles: [{handle: sales, runner: {echo: {}}}, {handle: ada, kind: human}]"))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		turn, joined events.JobData
		address      string
		erasures     turn.Erasures
		down, told   bool
		ended        bool
	}{
		"one turn":             {turn: from("slack:U1", "slack:U2"), address: "slack:C1/1", told: true},
		"a turn that joined":   {turn: from("slack:U1"), joined: from("slack:U2"), address: "slack:C1/1", told: true},
		"the channel is down":  {turn: from("slack:U1", "slack:U2"), address: "slack:C1/1", down: true, told: true},
		"it has ended":         {turn: from("slack:U1", "slack:U2"), address: "slack:C1/1", ended: true},
		"she and a seat":       {turn: from("slack:U1", "sales"), address: "slack:C1/1"},
		"she and a person":     {turn: from("slack:U1", "ada"), address: "slack:C1/1", told: true},
		"their mail stays":     {turn: from("slack:U1", "slack:U2"), address: "slack:C1/1", erasures: erasedNames{"hers"}, told: true},
		"no address":           {turn: from("slack:U1", "slack:U2")},
		"she is alone":         {turn: from("slack:U1", "", "slack:U1"), address: "slack:C1/1"},
		"her own address":      {turn: from("email:a@example.org"), joined: from("app:b"), address: "mailto:a@example.org"},
		"all of them are gone": {turn: from("slack:U1", "slack:U2"), address: "slack:C1/1", erasures: wholeConversation{}},
	} {
		synctest.Test(t, func(t *testing.T) {
			told := false
			d := jobhost.Deps{Company: func() company.Company { return acme }, Worker: &turn.Worker{Erasures: c.erasures}}
			f := seattest.New(t, 15*time.Second)
			d.Shell = f.Op
			d.Worker.Deliver = func(_ context.Context, p turn.Delivery) (again time.Time, _ error) {
				told = !c.down
				if p.ReplyTo != c.address || p.Chain != "" || p.Completion.Outcome != events.OutcomeStopped {
					t.Errorf("%s: it posts %+v", name, p)
				}
				if c.down {
					again = time.Now().Add(time.Second)
				}
				return again, nil
			}
			j := job.Record{
				Handle: "dev", Kind: events.JobApproval, State: events.JobWaiting, Baggage: events.Baggage{ReplyTo: c.address, Chain: "chain"},
				Context: c.turn, Mail: []events.JobMail{{Context: c.joined}},
			}
			if c.ended {
				j.State = events.JobEnded
			}
			err := jobhost.TellOthers(&d, t.Context(), commands.Tenure{}, j, job.Record{})
			if c.down {
				stored, _ := broker.FactsOf(f.Conn, events.StreamMail).Last(t.Context(), f.Subjects.Mail("dev", events.Inbox))
				m, _ := events.DecodeMail(f.Subjects, stored)
				told = m.Baggage.ReplyTo == c.address
			}
			if err != nil || told != c.told {
				t.Errorf("%s: told is %t, with %v", name, told, err)
			}
			stopped, stop := context.WithCancel(t.Context())
			stop()
			if err := jobhost.TellOthers(&d, stopped, commands.Tenure{}, j, job.Record{}); c.told && err == nil {
				t.Errorf("%s: a stopped erasure goes on, though the post may not be in the outbox", name)
			}
		})
	}
}

// storeAt appends an event to the stream of memories, as the tenure with that epoch would.
func storeAt(t *testing.T, f *seattest.Fleet, epoch uint64, e events.Event) {
	t.Helper()
	w, err := events.Encode(f.Subjects, events.Meta{ID: rand.Text(), Time: time.Now(), Epoch: epoch}, e)
	if err == nil {
		_, err = f.Conn.Stream(events.StreamMemories).Append(t.Context(), w)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestWhichQuestionsOfAnErasedJobAreAnswered(t *testing.T) {
	for name, c := range map[string]struct {
		question, chain  string
		erasures         turn.Erasures
		closed, answered bool
	}{
		"another customer's": {question: "his", chain: "his", erasures: erasedNames{"hers"}, answered: true},
		"answered already":   {question: "his", chain: "his", erasures: erasedNames{"hers"}, closed: true},
		"her mail":           {question: "hers", chain: "his", erasures: erasedNames{"hers"}},
		"in her chain":       {question: "his", chain: "hers", erasures: erasedNames{"hers"}},
		"nobody knows whose": {question: "his", chain: "his"},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, q, answered := seattest.New(t, 15*time.Second), events.OpenQuestion{ID: c.question, From: "dev"}, false
			leveltest.Raise(t, f.Conn)
			storeAt(t, f, 1, job.Record{
				Handle: "dev", Key: events.RowKey(q.Answer("back", 0, nil, "").ID), Change: "1", Epoch: 1, Owner: "a:00000000",
				Kind: events.JobContinuation, State: events.JobWaiting, Baggage: events.Baggage{Chain: c.chain},
			})
			d := jobhost.Deps{Store: f.Conn, Worker: &turn.Worker{Erasures: c.erasures}}
			d.Worker.Send = func(context.Context, events.Mail) error { answered = true; return nil }
			j := job.Record{Handle: "back", Closed: c.closed, Questions: events.Questions{Owed: []events.OpenQuestion{q}}}
			if err := jobhost.TellOthers(&d, t.Context(), commands.Tenure{}, j, job.Record{}); err != nil || answered != c.answered {
				t.Errorf("%s: answered is %t, with %v", name, answered, err)
			}
		})
	}
}

func TestALostContextKeepsNoJobFromItsErasure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, 15*time.Second)
		leveltest.Raise(t, f.Conn)
		conn := f.Conn.Peer()
		defer conn.Close()
		d := jobhost.Deps{Store: conn, Company: func() company.Company { return company.Company{} }, Worker: &turn.Worker{}}
		j := job.Record{
			Handle: "dev", Key: events.RowKey("j"), Kind: events.JobApproval, State: events.JobWaiting,
			Baggage: events.Baggage{ReplyTo: "slack:C1/1"}, Context: events.JobData{Parts: []string{events.Digest("lost")}},
		}
		for _, cutOff := range []bool{false, true} { // one that is only out of reach may name others who wait
			conn.Faults.CutOff(cutOff)
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			if err := jobhost.TellOthers(&d, ctx, commands.Tenure{}, j, job.Record{}); (err != nil) != cutOff {
				t.Errorf("cut off is %t, and the error %v", cutOff, err)
			}
			cancel()
		}
	})
}
