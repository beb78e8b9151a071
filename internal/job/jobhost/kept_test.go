package jobhost_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestMailThatNoTakingKeeps(t *testing.T) {
	erased, _ := job.Erase(takenBy("ada"), time.Now())
	for name, meanwhile := range map[string]func(*floorHost){
		"its taking was just erased":  func(h *floorHost) { h.put(erased) },
		"its taking has just expired": func(h *floorHost) { h.JobDropped("dev", erased.Key) },
	} {
		withJobs(t, name, func(h *floorHost) {
			h.afterFirstRead(func() { meanwhile(h) })
			if kept, err := h.Keep(h.t.Context(), arrival("m", 1)); kept || err != nil || h.writes.Load() > 0 || h.WasTaken("dev", "") {
				h.t.Errorf("kept is %t; %v", kept, err)
			}
		}, takenBy("ada"))
	}
	withJobs(t, "it cannot be encoded", func(h *floorHost) {
		odd := arrival("", 1)
		if _, err := h.Keep(h.t.Context(), odd); err != nil || h.WasTaken("dev", "c") {
			h.t.Errorf("without a taking it gives %v", err)
		}
		h.put(takenBy("ada"))
		if _, err := h.Keep(h.t.Context(), odd); !errors.Is(err, job.ErrFull) || !h.WasTaken("dev", "c") {
			h.t.Errorf("with one it gives %v", err)
		}
	})
	withJobs(t, "the write fails", func(h *floorHost) {
		h.refuses = events.ErrUnavailable
		if kept, err := h.Keep(h.t.Context(), arrival("m", 1)); kept || err == nil {
			h.t.Errorf("kept is %t; %v", kept, err)
		}
	}, takenBy("ada"))
}

func TestAStoppedTurnsMailGoesToTheNewestTakingThatHasEnded(t *testing.T) {
	newer, older := returned(takenBy("ada")), returned(takenBy("ada"))
	older.Key, older.Created = events.RowKey("older"), newer.Created.Add(-time.Second)
	for name, jobs := range map[string][]job.Record{"it is listed first": {newer, older}, "it is listed last": {older, newer}} {
		withJobs(t, name, func(h *floorHost) {
			a := arrival("m", 1)
			a.Stopped = true
			kept, err := h.Keep(h.t.Context(), a)
			synctest.Wait()
			if !kept || h.stored.Load().Key != newer.Key {
				h.t.Errorf("it is kept in %+v; %v", h.stored.Load(), err)
			}
		}, jobs...)
	}
}

func TestAnAnswerCountsOnlyInTheMAILThatItMeant(t *testing.T) {
	upTo := func(mailEnd uint64) job.Record { return returned(answeredUpTo(takenBy("ada"), mailEnd)) }
	for name, c := range map[string]struct {
		mailEnd   uint64
		meanwhile func(*floorHost) error
		kept      bool
		left      uint64
	}{
		"the same stream":       {1, func(*floorHost) error { return nil }, true, 1},
		"a new one":             {50, func(*floorHost) error { return nil }, false, 0},
		"its end is not known":  {50, func(*floorHost) error { return events.ErrUnavailable }, false, 50},
		"a reply since its end": {1, func(h *floorHost) error { h.put(upTo(40)); return nil }, true, 40},
	} {
		withJobs(t, name, func(h *floorHost) {
			a := arrival("m", 1)
			if _, err := h.Shell.Send(h.t.Context(), a.Mail); err != nil {
				h.t.Fatal(err)
			}
			h.onMailEnd = func() error { return c.meanwhile(h) }
			kept, err := h.Keep(h.t.Context(), a)
			if left := h.Jobs("dev")[0].Taking.Answer.MailEnd; kept != c.kept || left != c.left || (err != nil) != (c.left == 50) {
				h.t.Errorf("kept is %t, and the answer reaches %d; %v", kept, left, err)
			}
		}, upTo(c.mailEnd))
	}
}

// The mail of a stopped turn is kept while newer mail is on its way to the inbox.
func TestACopyThatOvertookEarlierMailIsSentAgain(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		h.put(h.keeping(takenBy("ada"), arrival("second", 9)))
		first := sync.OnceFunc(func() { h.put(h.keeping(*h.Jobs("dev")[0], arrival("first", 8))) })
		h.onMailEnd = func() error { first(); return nil }
		_, err := h.intervene(job.Intervention{Verb: job.GiveBack})
		h.fleet.Advance(time.Minute)
		synctest.Wait()
		if got := h.inbox(); err != nil || !slices.Equal(got, []string{"second", "first", "second"}) {
			h.t.Errorf("the inbox has %q; %v", got, err)
		}
		if taking, n := h.stored.Load().Taking, h.writes.Load(); taking.Resent == 0 || n != 3 {
			h.t.Errorf("after %d writes, want the return and two copies, it has %+v", n, taking)
		}
	})
}

// erasedNames is an erasure that has named some mail and some chains.
type erasedNames []string

func (e erasedNames) HasChain(chain string) bool { return slices.Contains(e, chain) }
func (e erasedNames) HasMail(_, id string) bool  { return slices.Contains(e, id) }
func (erasedNames) HasPosition(uint64) bool      { return false }
func (erasedNames) Erasing(_, _ string) bool     { return false }
func (erasedNames) ErasingChain(string) bool     { return false }

func TestKeptMailOfAnErasedCustomerReachesNobody(t *testing.T) {
	for id, erased := range map[string]bool{"lee": false, "kim": true, "eve": true, "gone": true} {
		withJobs(t, id, func(h *floorHost) {
			ledger, answers := &notedLedger{}, 0
			h.Worker.Ledger, h.Worker.Erasures = ledger, erasedNames{"kim", "of-eve"}
			h.Worker.Send = func(context.Context, events.Mail) error { answers++; return nil }
			question := arrival(id, 1)
			question.Mail.Type, question.Mail.Source = events.A2ARequest, "bank"
			j := h.keeping(takenBy("ada"), question)
			err := h.Perform(h.t.Context(), floorTenure, j, job.Effect{Kind: job.Resend, N: 1})
			if sent := h.inbox(); err != nil || (len(sent) == 0) != erased || slices.Contains(ledger.ids, id) != erased {
				h.t.Errorf("it sent %q, and discarded %q; %v", sent, ledger.ids, err)
			}
			if err := h.Perform(h.t.Context(), floorTenure, j, job.Effect{Kind: job.Transcribe, N: 1}); err != nil || (answers == 0) != erased {
				h.t.Errorf("the seat that asked got %d answers; %v", answers, err)
			}
		})
	}
}

func TestOnlyAnAnswerEndsTheWorkThatEscalated(t *testing.T) {
	for name, c := range map[string]struct {
		byTool, answered bool
	}{"the tool": {true, true}, "the button": {false, true}, "a reply that answers nothing": {true, false}} {
		withJobs(t, name, func(h *floorHost) {
			ledger := &notedLedger{}
			h.Worker.Ledger = ledger
			j := h.keeping(takenBy(""), arrival("reply", 0))
			if c.byTool {
				j.Mail = []events.JobMail{{EventIDs: []string{"help"}}}
			}
			if c.answered {
				j = answeredUpTo(j, 1)
			}
			if err := h.Perform(h.t.Context(), floorTenure, j, job.Effect{Kind: job.Transcribe, N: 1}); err != nil || (len(ledger.ids) > 0) != (c.byTool && c.answered) {
				h.t.Errorf("it completed %q; %v", ledger.ids, err)
			}
		})
	}
}

func TestOnlyTheNoticeOfATakingAnnouncesAPerson(t *testing.T) {
	escalation, question := takenBy(""), job.Wait(job.Record{Kind: events.JobQuestion}, time.Now())
	for name, c := range map[string]struct {
		j  job.Record
		id string
	}{"its notice": {escalation, escalation.Post}, "its agent's reply": {escalation, job.FinishedID(escalation.ID())}, "a question's notice": {question, question.Post}} {
		withJobs(t, name, func(h *floorHost) {
			var got turn.Delivery
			h.Worker.Deliver = func(_ context.Context, d turn.Delivery) (time.Time, error) { got = d; return time.Time{}, nil }
			if err := h.Perform(h.t.Context(), floorTenure, c.j, job.Effect{Kind: job.Post, ID: c.id}); err != nil || got.Escalated != (name == "its notice") {
				h.t.Errorf("it posts %+v; %v", got, err)
			}
		})
	}
}

func TestAfterAnErasureThePersonKeepsTheNewestOtherCustomer(t *testing.T) {
	for name, over := range map[string]bool{"she has the conversation": false, "she has given it back": true} {
		withJobs(t, name, func(h *floorHost) {
			h.Worker.Erasures = erasedNames{"of-kim"}
			note := arrival("an-operators", 3)
			note.Mail.Sender = ""
			j := h.keeping(takenBy("ada"), arrival("eve", 1), arrival("lee", 2), note, arrival("gone", 4), arrival("kim", 5))
			want := []string{"site:lee"}
			if over {
				j = returned(j)
			}
			h.put(j)
			err := h.Erase(h.t.Context(), "dev", 1, func(key string) bool { return key == j.Key })
			var with []string
			for _, left := range h.Jobs("dev") {
				with = append(with, left.Sender)
				if job.Taken(*left) == over {
					h.t.Errorf("the next taking is %s", left.State)
				}
			}
			if err != nil || !slices.Equal(with, want) {
				h.t.Errorf("it leaves takings with %q; %v", with, err)
			}
		})
	}
}

func TestAReplyThatIsStoredAfterAWholeErasureIsRefused(t *testing.T) {
	taken := takenBy("ada")
	taken.Baggage = events.Baggage{ReplyTo: "slack:C1", Chain: "hers"}

	withJobs(t, "", func(h *floorHost) {
		erased := erasedNames{"another"}
		h.Worker.Erasures = erased
		h.onMailEnd = sync.OnceValue(func() error {
			erased[0] = "hers"
			return nil
		})

		for range 2 {
			_, err := h.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1"})
			if err == nil || !strings.Contains(err.Error(), "is being erased") {
				h.t.Errorf("the person is told: %v", err)
			}
			synctest.Wait()
		}
	}, taken)
}
