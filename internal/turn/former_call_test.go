package turn_test

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// insists has the model repeat a call whose outcome is unknown.
func (s *till) insists() { s.set(func() { s.insist = true }) }

// takeOver kills the first node, and returns the one that has the seat next.
func (s *till) takeOver() *nodetest.Node {
	s.first.Kill()
	b := s.boot("b")
	s.Until(func() bool { return len(b.Held()) == 1 })

	return b
}

// waits checks that the order waits on a node, and with it only the later mail of its conversation.
func (s *till) waits(n *nodetest.Node) {
	s.t.Helper()
	s.Until(func() bool { return n.Log.Count("turn_waits_for_call") > 0 })
	asked := len(s.model.Requests())
	sayIn(s.t, s.Fleet, "ines", "thanks")
	sayIn(s.t, s.Fleet, "otto", "hello")
	s.Advance(2 * time.Second)
	if s.done("order") || s.done("thanks") || !s.done("hello") || n.Log.Count("turn_waits_for_call") != 1 {
		s.t.Errorf("done: order %v, thanks %v, hello %v\n%s", s.done("order"), s.done("thanks"), s.done("hello"), n.Log)
	}
	if more := len(s.model.Requests()) - asked; more != 1 {
		s.t.Errorf("the model was asked %d times meanwhile", more)
	}

	asker, _ := n.Up().Operator().(interface {
		SeatLoads(context.Context, string, []string) (map[string]*model.Load, error)
	})
	loads, err := asker.SeatLoads(s.t.Context(), n.ID, []string{"dev"})
	if told, _ := json.Marshal(loads); err != nil || !strings.Contains(string(told), "outside call") {
		s.t.Errorf("the load is %s, %v", told, err)
	}

	inboxes := inbox.Reader{Store: s.Conn, Bulk: func() broker.Store { return s.Conn }, Failures: &inbox.Failures{}}
	if failing, err := inboxes.Failing(s.t.Context()); err != nil || len(failing) > 0 {
		s.t.Errorf("the failing seats are %q, %v", failing, err)
	}
}

// wantInOrder checks that the conversation's later mail came after the order.
func (s *till) wantInOrder() {
	s.t.Helper()
	s.Until(func() bool { return s.done("thanks") })
	var ids []string
	for _, r := range s.History(events.StreamWork) {
		if c, is := r.Event.(events.TurnCompleted); is {
			ids = append(ids, c.EventIDs...)
		}
	}
	if !slices.Equal(ids, []string{"hello", "order", "thanks"}) {
		s.t.Errorf("completed %q", ids)
	}
}

func TestConversationGoesOnWhileItsCallMayBeUnderWay(t *testing.T) {
	atEachTill(t, func(t *testing.T, s *till) {
		s.takeOver()
		claimed := time.Now()
		if took := s.want("row unknown ", 2, "cut"); took < time.Second || took > 3*time.Second {
			t.Errorf("went on %v after the claim", took)
		}

		_, told, _ := strings.Cut(s.told, "may still be under way until ")
		told, _, _ = strings.Cut(told, ",")
		if until, err := time.Parse(time.RFC3339, told); err != nil || until.Sub(claimed.Add(payTimeout)).Abs() > 2*time.Second {
			t.Errorf("the model was told %q after a claim at %v", s.told, claimed)
		}

		sayIn(t, s.Fleet, "ines", "thanks")
		if took := s.Until(func() bool { return s.done("thanks") }); took > time.Second {
			t.Errorf("later mail took %v", took)
		}
	})
}

// endFirst kills the first node, whose witness then tells another.
func (s *till) endFirst() *nodetest.Node {
	b := s.boot("b")
	s.Advance(10 * time.Second)
	s.first.Kill()
	if err := b.Up().Host().Ended(s.t.Context(), "the secret of a"); err != nil {
		s.t.Fatal(err)
	}

	return b
}

func TestModelRepliesAtOnceIfItsNodeHasEnded(t *testing.T) {
	t.Run("during a call", func(t *testing.T) {
		atTill(t, "", func(t *testing.T, s *till) {
			s.endFirst()
			if took := s.want("row unknown ", 2, "under way"); took > 100*time.Millisecond {
				t.Errorf("replied after %v", took)
			}
		})
	})
	t.Run("during a request", func(t *testing.T) {
		atTill(t, "", func(t *testing.T, s *till) {
			s.think()
			s.endFirst()
			if took := s.want("step 4711", 2, "returned"); took > 100*time.Millisecond {
				t.Errorf("replied after %v", took)
			}
		})
	})
}

// The order is done, and its call's record would be dropped by now. The payment lands after the later turn has looked for it.
func TestLaterTurnActsOnlyOnWhatItReadsAfterTheWait(t *testing.T) {
	atTill(t, "", func(t *testing.T, s *till) {
		b := s.takeOver()
		s.want("row unknown ", 2, "cut")
		s.Advance(payTimeout - 20*time.Second)
		sayIn(t, s.Fleet, "ines", "more")
		s.Advance(10 * time.Second)
		if s.done("more") || s.made() != "cut" || b.Log.Count("turn_waits_for_call") != 1 {
			t.Errorf("done: %v, with the calls %q\n%s", s.done("more"), s.made(), b.Log)
		}

		s.set(func() { s.landed = true })
		s.Advance(15 * time.Second)
		if c, _ := completed(t, s.Fleet, "more"); string(c.Reply) != `{"text":"step true"}` || c.Attempts != 1 || s.made() != "cut" {
			t.Errorf("replied %s in attempt %d, with the calls %q", c.Reply, c.Attempts, s.made())
		}
	})
}

func TestOtherConversationActsWhileACallMayBeUnderWay(t *testing.T) {
	atTill(t, "", func(_ *testing.T, s *till) {
		s.takeOver()
		sayIn(s.t, s.Fleet, "otto", "more")
		if took := s.Until(func() bool { return s.made() == "cut, under way" }); took > time.Second {
			s.t.Errorf("its call began after %v", took)
		}
	})
}

func TestRepeatWaitsForTheResultOfACallThatOutlivesItsLease(t *testing.T) {
	atTill(t, withKey, func(t *testing.T, s *till) {
		s.insists()
		s.lapse()
		s.first.Conn.Faults.CutOff(false)
		s.waits(s.first)
		close(s.paid)
		if took := s.want("row made 4711", 1, "returned"); took > 5*time.Second {
			t.Errorf("went on %v after the call", took)
		}
		s.wantInOrder()
	})
}

// The call returns while the log does not answer, and another node takes the seat.
func TestFormerHolderRecordsItsResult(t *testing.T) {
	atEachTill(t, func(t *testing.T, s *till) {
		s.insists()
		s.first.Conn.Faults.CutOff(true)
		s.stalls(true)
		close(s.paid)
		s.waits(s.boot("b"))
		s.stalls(false)
		s.first.Conn.Faults.CutOff(false)
		if took := s.Until(func() bool { return s.done("order") }); took > 10*time.Second || s.made() != "returned" {
			t.Errorf("went on after %v, with the calls %q", took, s.made())
		}
		if c, _ := completed(t, s.Fleet, "order"); !strings.Contains(string(c.Reply), "4711") {
			t.Errorf("replied %s", c.Reply)
		}
		s.wantInOrder()
	})
}

func TestCopyOfAMailWaitsForItsCallToo(t *testing.T) {
	atTill(t, "", func(t *testing.T, s *till) {
		s.insists()
		b := s.takeOver()
		s.Until(func() bool { return b.Log.Count("turn_waits_for_call") > 0 })
		sayIn(t, s.Fleet, "elsewhere", "order")
		s.Advance(2 * time.Second)
		if s.done("order") {
			t.Error("the copy has asked for the call while that may be under way")
		}
	})
}

func TestPersonIsAskedAboutARepeatOnlyAfterTheWait(t *testing.T) {
	atEachTill(t, func(t *testing.T, s *till) {
		s.insists()
		b, c := s.boot("b"), s.boot("c")
		s.first.Kill()
		s.Until(func() bool { return len(b.Held())+len(c.Held()) == 1 })
		claimed := time.Now()
		if len(c.Held()) == 1 {
			b = c
		}
		s.waits(b)
		s.Advance(20 * time.Second)
		if err := b.Stop(); err != nil { // by the log clock, the wait does not begin anew
			t.Fatal(err)
		}

		s.Advance(payTimeout - 30*time.Second)
		s.Until(func() bool { return s.done("order") })
		if waited := time.Since(claimed); waited < payTimeout-time.Second || waited > payTimeout+10*time.Second {
			t.Errorf("went on %v after the claim", waited)
		}
		if c, _ := completed(t, s.Fleet, "order"); !strings.HasSuffix(c.Next, ".finished") || c.Attempts != 2 || s.made() != "cut" {
			t.Errorf("replied %s in attempt %d, with the calls %q", c.Reply, c.Attempts, s.made())
		}
		s.wantInOrder()
	})
}

// A job's resume and the inbox's mail are in different mailboxes.
func TestMailActsOnlyAfterTheCallOfAJobInItsConversation(t *testing.T) {
	atTill(t, ", approve: [shop__pay]", func(t *testing.T, s *till) {
		s.takeOver()
		sayIn(t, s.Fleet, "ines", "more")
		s.Advance(payTimeout - 10*time.Second)
		if s.done("more") {
			t.Error("an approval was asked for while the call may be under way")
		}
		s.Until(func() bool { return s.done("more") })
	})
}

func TestMailWithoutAConversationWaitsForNoOtherCall(t *testing.T) {
	atTillIn(t, "", "", func(t *testing.T, s *till) {
		s.insists()
		b := s.takeOver()
		s.Until(func() bool { return b.Log.Count("turn_waits_for_call") > 0 })
		sayIn(t, s.Fleet, "", "more")
		s.Advance(2 * time.Second)
		if s.made() != "cut, under way" {
			t.Errorf("the calls are %q", s.made())
		}
	})
}

func TestJobWaitsForTheResultOfItsApprovedCall(t *testing.T) {
	atTill(t, withKey+", approve: [shop__pay]", func(t *testing.T, s *till) {
		order, _ := completed(t, s.Fleet, "order")
		s.lapse()
		s.first.Conn.Faults.CutOff(false)
		s.Advance(20 * time.Second)
		if s.done(order.Next) {
			t.Fatal("the job has not waited")
		}

		close(s.paid)
		s.Until(func() bool { return s.done(order.Next) })
		if asked := s.model.Requests(); !strings.Contains(asked[len(asked)-1].Last().Content, "4711") {
			t.Errorf("the model was told %s", asked[len(asked)-1].Last().Content)
		}
	})
}

func TestJobGoesOnAtOnceIfItsNodeHasEnded(t *testing.T) {
	atTill(t, ", approve: [shop__pay]", func(t *testing.T, s *till) {
		order, _ := completed(t, s.Fleet, "order")
		s.endFirst()
		if took := s.Until(func() bool { return s.done(order.Next) }); took > time.Second || s.made() != "under way" {
			t.Errorf("it went on after %v, with the calls %q", took, s.made())
		}
	})
}

// atTillAsked runs a test once a person is asked about the repeat of a dead node's call, with and without a conversation.
func atTillAsked(t *testing.T, test func(*testing.T, *till, *nodetest.Node)) {
	t.Helper()
	t.Parallel()
	for name, conversation := range map[string]string{"in a conversation": "ines", "without one": ""} {
		t.Run(name, func(t *testing.T) {
			atTillIn(t, conversation, "", func(t *testing.T, s *till) {
				s.insists()
				b := s.endFirst()
				if took := s.Until(func() bool { return s.done("order") }); took > time.Second {
					t.Errorf("the question came after %v", took)
				}
				test(t, s, b)
			})
		})
	}
}

func TestRepeatOfADeadNodesCallIsApprovedOnlyAfterTheWait(t *testing.T) {
	atTillAsked(t, func(t *testing.T, s *till, b *nodetest.Node) {
		s.Advance(payTimeout - 10*time.Second)
		if err := s.decide(b, "approve"); !errcode.Is(err, errcode.WrongState) || !strings.Contains(err.Error(), "you can approve only after") {
			t.Errorf("an approval before the wait is over: %v", err)
		}
		if s.made() != "under way" && s.made() != "cut" {
			t.Errorf("the calls are %q before the wait is over", s.made())
		}

		s.Advance(12 * time.Second)
		s.approve(b)
		s.Until(func() bool { return strings.Contains(s.made(), ", under way") })
	})
}

func TestAnEarlyDenialDoesNotEndTheWait(t *testing.T) {
	atTillAsked(t, func(t *testing.T, s *till, b *nodetest.Node) {
		first, _ := completed(t, s.Fleet, "order")
		if err := s.decide(b, "deny"); err != nil {
			t.Fatal(err)
		}

		// The model asks again in other words, and a person approves or denies whatever she can.
		for resume, until := first.Next, time.Now().Add(payTimeout-20*time.Second); time.Now().Before(until); s.Advance(5 * time.Second) {
			if c, done := completed(t, s.Fleet, resume); done && c.Next != "" {
				if s.decideOn(b, c, "approve") == nil {
					t.Fatal("a repeat was approved before the wait was over")
				}
				_ = s.decideOn(b, c, "deny")
				resume = c.Next
			}
		}
		if s.made() != "under way" && s.made() != "cut" {
			t.Errorf("the calls are %q before the wait is over", s.made())
		}

		s.mu.Lock()
		defer s.mu.Unlock()
		if s.reworded == 0 || !strings.Contains(s.told, "Treat the earlier call as done") {
			t.Errorf("the model has asked again %d times, after it was told %q", s.reworded, s.told)
		}
	})
}

// repliesUnknown has the order answered by a later tenure, while the call goes on.
func (s *till) repliesUnknown() {
	s.lapse()
	s.first.Conn.Faults.CutOff(false)
	s.want("row unknown ", 1, "under way")
	s.set(func() { s.told = "" })
}

// wantReplayed checks that the mail got the result of the order's call.
func (s *till) wantReplayed(id string) {
	s.t.Helper()
	s.Until(func() bool { return s.done(id) })
	if c, _ := completed(s.t, s.Fleet, id); string(c.Reply) != `{"text":"step 4711"}` || s.made() != "returned" {
		s.t.Errorf("replied %s to %s, with the calls %q", c.Reply, id, s.made())
	}
}

func TestLaterMailThatWaitsGetsTheLateResult(t *testing.T) {
	atTill(t, withKey, func(t *testing.T, s *till) {
		s.repliesUnknown()
		sayIn(t, s.Fleet, "ines", "again")
		s.Advance(5 * time.Second)
		if s.done("again") || !strings.Contains(s.told, "may still be under way until") {
			t.Errorf("done: %v; the model was told %q", s.done("again"), s.told)
		}
		sayIn(t, s.Fleet, "ines", "again-2")
		s.Advance(time.Second)

		close(s.paid)
		s.wantReplayed("again")
		s.wantReplayed("again-2")

		s.Advance(time.Second)
		sayIn(t, s.Fleet, "ines", "again-3") // by now she knows of the payment, and means another
		s.Until(func() bool { return s.made() == "returned, returned" })
	})
}

func TestMailAfterTheLateResultGetsIt(t *testing.T) {
	for _, after := range []time.Duration{time.Second, 10 * time.Minute} {
		t.Run(after.String(), func(t *testing.T) {
			atTill(t, withKey, func(t *testing.T, s *till) {
				s.repliesUnknown()
				close(s.paid)
				s.Advance(after)
				sayIn(t, s.Fleet, "ines", "again")
				s.wantReplayed("again")
			})
		})
	}
}

// Nothing shows whose the call is, so no mail gets its result. A turn that waits for a person has told the conversation nothing.
func TestMailWithoutASenderGetsNoResultOfAnotherMail(t *testing.T) {
	atTillIn(t, "otto", withKey, func(t *testing.T, s *till) {
		s.repliesUnknown()
		close(s.paid)
		for _, id := range []string{"again", "again-2"} {
			s.Advance(time.Second)
			sayIn(t, s.Fleet, "otto", id)
			s.Until(func() bool { return s.done(id) })
			if c, _ := completed(t, s.Fleet, id); c.Next == "" || s.made() != "returned" {
				t.Errorf("replied %s to %s, with the calls %q", c.Reply, id, s.made())
			}
		}
	})
}

func TestPersonIsAskedIfLaterMailRepeatsACallWithoutAResult(t *testing.T) {
	atTill(t, "", func(t *testing.T, s *till) {
		b := s.takeOver()
		s.want("row unknown ", 2, "cut")
		sayIn(t, s.Fleet, "ines", "again")
		s.Advance(payTimeout - 10*time.Second)
		s.Until(func() bool { return s.done("again") || s.made() != "cut" })
		if c, _ := completed(t, s.Fleet, "again"); !strings.HasSuffix(c.Next, ".finished") || s.made() != "cut" {
			t.Errorf("replied %s, with the calls %q", c.Reply, s.made())
		}

		record, _ := json.Marshal(s.History(events.StreamTurns))
		if !strings.Contains(string(record), "the turn acts after that") || strings.Contains(string(record), "no longer holds") {
			t.Errorf("the record is %s", record)
		}

		// The reply after the decision is final, so her next order is new work.
		c, _ := completed(t, s.Fleet, "again")
		denial := operation.DecideJob{ID: strings.TrimSuffix(c.Next, ".finished"), Verb: "deny", Admin: true}
		if _, err := b.Up().Operator().Operate(t.Context(), operation.Act{Actor: "ann", Reason: "it was made"}, denial); err != nil {
			t.Fatal(err)
		}
		s.Until(func() bool { return s.done(c.Next) })
		s.Advance(time.Second)
		sayIn(t, s.Fleet, "ines", "again-2")
		s.Until(func() bool { return s.made() == "cut, under way" })
	})
}

func TestSuspectsRunOneAtATime(t *testing.T) {
	atTill(t, "", func(t *testing.T, s *till) {
		close(s.paid)
		s.want("step 4711", 1, "returned")
		sayIn(t, s.Fleet, "eve", "riddle-1")
		sayIn(t, s.Fleet, "otto", "riddle-2")
		s.Advance(time.Second)
		b := s.takeOver()
		s.Advance(time.Second)
		b.Kill()

		asked := len(s.model.Requests())
		s.boot("c")
		s.Until(func() bool { return len(s.model.Requests()) > asked })
		s.Advance(5 * time.Second)
		if begun := len(s.model.Requests()) - asked; begun != 1 {
			t.Errorf("%d turns have begun", begun)
		}
	})
}
