package jobhost_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

const callAskBank = `ask {"to":"bank","question":"Is it paid?"}`

// together has one turn work on a message of each sender. They share Zelda's address.
func (r *rig) together(data any, senders ...string) {
	r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
	r.Advance(time.Second)

	for i, sender := range senders {
		to := events.Baggage{ReplyTo: zelda, Scope: "conversation:" + zelda}
		r.post(events.Mail{ID: strconv.Itoa(i), Sender: sender, Conversation: zelda, Data: asJSON(data), Baggage: to})
	}

	r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
	r.Advance(time.Second)
	if got := len(r.lastTurn().Events); got != len(senders) {
		r.t.Fatalf("the turn has %d mails", got)
	}
}

func TestAnAnswerThatIsErasedWithAnothersLeavesAnApology(t *testing.T) {
	const kim, lee = "site:kim", "site:lee"
	words := map[string]string{"text": "Hello."}
	sorry := []string{texts.Set{}.Get(texts.FailedPartly)}

	for name, c := range map[string]struct {
		data      any
		senders   []string
		erased    string
		delivered bool
		approved  bool
		unguarded bool // no call needs approval
		want      []string
	}{
		"she wrote first":       {data: words, senders: []string{kim, lee}, erased: kim, want: sorry},
		"she wrote last":        {data: words, senders: []string{lee, kim}, erased: kim, want: sorry},
		"with a person":         {data: words, senders: []string{kim, "bob"}, erased: kim, want: sorry},
		"at his own address":    {data: words, senders: []string{kim, zelda}, erased: kim, want: sorry},
		"a colleague was asked": {unguarded: true, data: []string{callAskBank}, senders: []string{kim, lee}, erased: kim, want: sorry},
		"after an approval":     {data: []string{callAskBank}, senders: []string{kim, lee}, erased: kim, approved: true, want: sorry},
		"a job waits":           {data: []string{callPay}, senders: []string{kim, lee}, erased: kim, want: sorry},
		"a job has ended":       {data: []string{callPay, sayDone}, senders: []string{kim, lee}, erased: kim, approved: true, want: sorry},

		"it was delivered":   {data: words, senders: []string{kim, lee}, erased: kim, delivered: true, want: []string{"Hello."}},
		"she was alone":      {data: words, senders: []string{kim, kim}, erased: kim},
		"she asked alone":    {data: []string{callAskBank}, senders: []string{kim}, erased: kim, unguarded: true},
		"with a seat":        {data: words, senders: []string{kim, "bank"}, erased: kim},
		"at her own address": {data: words, senders: []string{zelda, lee}, erased: zelda},
	} {
		t.Run(name, func(t *testing.T) {
			inChat(t, func(r *rig) {
				if c.unguarded {
					r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
					r.Advance(r.TTL)
				}
				if !c.delivered {
					r.failPosts(100)
				}
				r.together(c.data, c.senders...)
				if c.approved {
					r.must(r.decide(r.jobs()[0].ID(), job.Approve))
					r.Advance(time.Second)
				}

				r.until("she is erased", r.erase(c.erased))
				r.takeOver()
				r.wantGone(c.erased)
				r.wantChat(c.want...)

				if slices.ContainsFunc(r.ran(), func(id string) bool { return strings.HasPrefix(id, "apology") }) {
					t.Errorf("the agent ran %q", r.ran())
				}
			})
		})
	}
}

func TestAReturnedEscalationOfTwoLeavesAnApology(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.together([]string{callEscalate, sayDone}, "site:kim", "site:lee")
		r.failPosts(100)
		r.giveBack()
		r.Advance(time.Second)

		r.until("she is erased", r.erase("site:kim"))
		r.takeOver()
		r.wantChat(willAnswer, texts.Set{}.Get(texts.FailedPartly))
	})
}

func TestAnErasureTakesTheNotesOfASharedResume(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.together([]string{callAsk, `remember {"text":"Kim prefers Monday"}`}, "site:kim", "site:lee")
		r.must(r.decide(r.jobs()[0].ID(), job.Answer))
		r.Advance(r.TTL)
		if !slices.ContainsFunc(r.History(events.StreamMemories), func(e events.Recorded) bool { _, is := e.Event.(events.NoteKept); return is }) {
			t.Fatal("the resume has kept no note")
		}

		r.until("she is erased", r.erase("site:kim"))
		r.wantGone("Kim prefers")
	})
}

func TestNoApologyGoesToACustomerWhoWasErasedBefore(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.failPosts(100)
		r.chat(boris, "open") // while this mail is open, no later mail is purged
		r.Advance(time.Second)
		r.together(map[string]string{"text": "Hello."}, zelda, "site:lee")

		r.until("she is erased", r.erase(zelda))
		r.until("he is erased", r.erase("site:lee"))
		r.takeOver()
		r.wantChat()
	})
}

func TestAnEscalationAfterAJobIsErasedOnlyIfSheHadJoined(t *testing.T) {
	for joins, want := range map[bool]string{true: texts.Set{}.Get(texts.FailedPartly), false: "Done."} {
		inOneChat(t, func(r *rig) {
			r.model.Store(true) // only a model joins jobs
			r.takeOver()
			r.together([]string{callPay, callEscalate, sayDone}, "site:lee")
			if joins {
				to := events.Baggage{ReplyTo: zelda, Scope: "conversation:" + zelda}
				r.post(events.Mail{ID: "too", Sender: "site:kim", Conversation: zelda, Data: asJSON([]string{callPay}), Baggage: to})
				r.Advance(time.Second)
			}
			r.must(r.decide(r.jobs()[0].ID(), job.Approve))
			r.Advance(r.TTL)
			r.inThread("site:kim", "of-kim")
			r.Advance(time.Second)
			notices := r.transcript(zelda)

			r.failPosts(100)
			r.giveBack()
			r.Advance(time.Second)
			r.until("she is erased", r.erase("site:kim"))
			r.takeOver()
			r.wantGone("site:kim")
			r.wantChat(append(notices, want)...)
		})
	}
}

// duringAnOutage runs a test while Kim and Lee wait for a reply, and again while they wait for a job that she has joined. The
// eraser apologizes for the first, and the holder for the second.
func duringAnOutage(t *testing.T, test func(*rig)) {
	t.Helper()
	inOneChat(t, func(r *rig) {
		r.failPosts(100)
		r.together(map[string]string{"text": "Hello."}, "site:kim", "site:lee")
		test(r)
	})

	inOneChat(t, func(r *rig) {
		r.model.Store(true)
		r.takeOver()
		r.failPosts(100)
		r.together([]string{callPay}, "site:lee")

		to := events.Baggage{ReplyTo: zelda, Scope: "conversation:" + zelda}
		r.post(events.Mail{ID: "too", Sender: "site:kim", Conversation: zelda, Data: asJSON([]string{callPay}), Baggage: to})
		r.Advance(time.Second)
		test(r)
	})
}

func TestAnErasureRepeatsAnApologyThatTheInboxRefuses(t *testing.T) {
	duringAnOutage(t, func(r *rig) {
		r.node().Conn.Faults.Refuse(events.StreamMail, ">", 3, &broker.RefusedError{})
		r.until("she is erased", r.erase("site:kim"))
		r.takeOver()
		r.wantGone("site:kim")
		r.wantChat(texts.Set{}.Get(texts.FailedPartly))
	})
}

func TestARemovedSeatApologizesOnItsReturn(t *testing.T) {
	duringAnOutage(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "handle: dev", "handle: other", 1))
		r.Advance(r.TTL)

		r.until("she is erased", r.erase("site:kim"))
		r.wantGone("site:kim")
		r.apply(chatCompany())
		r.takeOver()
		r.wantChat(texts.Set{}.Get(texts.FailedPartly))
	})
}

func TestAReplyThatIsStoppedBetweenItsPartsLeavesAnApology(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(chatCompany())
		r.takeOver()
		for _, id := range []string{"0", "1"} {
			second := events.ReplyBody{Handle: "dev", EventID: id, Kind: channel.Post{Part: 1}.Label()}
			r.node().Conn.Faults.Refuse(events.StreamWork, r.Subjects.ReplySteps(second), 100, &broker.RefusedError{})
		}
		r.together(map[string]string{"text": strings.Repeat("a", 129<<10)}, "site:kim", "site:lee")

		r.until("she is erased", r.erase("site:kim"))
		r.Advance(r.TTL)
		if got := r.transcript(zelda); len(got) != 2 || got[1] != (texts.Set{}).Get(texts.FailedPartly) {
			r.t.Errorf("the visitor got %.40q", got)
		}
	})
}

func TestAWaitingApologyGetsNoNoticeOfDelay(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.must(r.Op.Send(r.t.Context(), job.Apology("dev", "m", zelda, zelda, events.Baggage{ReplyTo: zelda})))
		r.Advance(3 * time.Minute)

		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantChat(texts.Set{}.Get(texts.FailedPartly))
	})
}

// The holder dies after it has stored the second job, and before it has ended the first.
func TestAnUnheldSeatEndsAJobWithTheOneThatFollowsIt(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.together([]string{callAsk}, "site:kim", "site:lee")
		r.node().kill()

		first := r.jobs()[0]
		second := first
		second.Key = events.RowKey("second")
		second.Previous = first.ID()
		second.Mail = slices.Clone(first.Mail)
		second.Mail[0].EventIDs = []string{job.FinishedID(first.ID())}
		storeAt(t, r.Fleet, second.Epoch, second)

		r.apply(chatCompany("placement: {node: nowhere}"))
		r.boot(nil)
		r.until("she is erased", r.erase("site:kim"))
		if got := r.completion(job.FinishedID(first.ID())); got.Outcome != events.OutcomeDone {
			r.t.Errorf("the first job ends with %+v, although its work went on", got)
		}
	})
}

func TestAPersonsReplyToASharedTurnLeavesAnApology(t *testing.T) {
	for _, keepAgent := range []bool{false, true} {
		for failures, want := range map[int]string{0: "Call me.", 100: texts.Set{}.Get(texts.FailedPartly)} {
			inOneChat(t, func(r *rig) {
				r.together(map[string]string{"text": "Hello."}, "site:kim", "site:lee")
				if failures > 0 {
					r.failPosts(failures)
				}
				r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1", KeepAgent: keepAgent}))
				r.Advance(time.Second)

				r.until("she is erased", r.erase("site:kim"))
				r.takeOver()
				r.wantChat("Hello.", want)
			})
		}
	}
}

func TestAReplyToWorkThatIsBeingErasedIsRefused(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.node().Conn.Faults.Refuse(events.StreamTurns, ">", 1<<30, events.ErrUnavailable) // the erasure waits for the turn's record
		r.together(map[string]string{"text": "Hello."}, "site:kim", "site:lee")
		r.erase("site:kim")
		r.Advance(5 * time.Second)

		_, err := r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1"})
		r.wantFull(err, "is being erased")
	})
}

// searchedFor begins an erasure whose search takes a second to be recorded, and returns within that second.
func (r *rig) searchedFor(sender string) (done func() bool) {
	r.node().Conn.Faults.Slow(events.StreamFleet, r.Subjects.Erasure("*"), 2, time.Second)
	done = r.erase(sender)
	r.Advance(1500 * time.Millisecond)
	return done
}

func TestAReplyThatFollowsTheSearchLeavesAnApology(t *testing.T) {
	for _, taken := range []bool{false, true} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(chatCompany())
			r.takeOver()
			r.together(map[string]string{"text": "Hello."}, "site:kim", "site:lee")
			if taken {
				r.must(r.intervene(job.Intervention{Verb: job.Take}))
			}
			r.failPosts(100)

			done := r.searchedFor("site:kim")
			r.node().Conn.Faults.Refuse(events.StreamMail, ">", 3, &broker.RefusedError{})
			r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1", KeepAgent: !taken}))

			r.until("she is erased", done)
			r.takeOver()
			r.wantGone("Call me")
			r.wantChat("Hello.", texts.Set{}.Get(texts.FailedPartly))
		})
	}
}

func TestAReplyThatIsStoredAfterTheStopIsRefused(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.together(map[string]string{"text": "Hello."}, "site:kim", "site:lee")
		r.must(r.intervene(job.Intervention{Verb: job.Take}))

		done := r.searchedFor("site:kim")
		r.node().Conn.Faults.Slow(events.StreamMemories, ">", 1, time.Second)
		_, err := r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1"})
		r.wantFull(err, "is being erased")

		r.until("she is erased", done)
		r.wantGone("Call me")
	})
}

// The reply follows a later message of Kim's, so it is erased as hers. Lee has only heard that a person will answer.
func TestAnUndeliveredReplyDoesNotAnswerASharedEscalation(t *testing.T) {
	for _, returned := range []bool{false, true} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.t.Logf("returned: %v", returned)
			r.apply(chatCompany())
			r.takeOver()
			r.together([]string{callEscalate, sayDone}, "site:kim", "site:lee")
			r.post(events.Mail{ID: "again", Sender: "site:kim", Conversation: zelda, Data: asJSON("Well?"), Baggage: events.Baggage{ReplyTo: zelda}})
			r.Advance(time.Second)

			r.failPosts(100)
			r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1"}))
			if returned {
				r.giveBack()
			}
			r.Advance(time.Second)

			r.until("she is erased", r.erase("site:kim"))
			r.takeOver()
			r.wantChat(willAnswer, texts.Set{}.Get(texts.FailedPartly))
		})
	}
}

// The eraser's apology is mail, which waits in a paused seat. The holder's does not.
func TestAPausedSeatApologizesForASharedEscalation(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.together([]string{callEscalate, sayDone}, "site:kim", "site:lee")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.failPosts(1)
		r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1"}))
		r.Advance(10 * time.Millisecond) // the reply waits for its second attempt

		r.until("she is erased", r.erase("site:kim"))
		r.wantChat(willAnswer, texts.Set{}.Get(texts.FailedPartly))
	})
}

// The reply is in a second taking, which is Kim's alone.
func TestAReplyAfterASharedEscalationHasLapsed(t *testing.T) {
	for failures, want := range map[int]string{0: "Call me.", 100: texts.Set{}.Get(texts.FailedPartly)} {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(chatCompany())
			r.takeOver()
			r.together([]string{callEscalate, sayDone}, "site:kim", "site:lee")
			r.post(events.Mail{ID: "again", Sender: "site:kim", Conversation: zelda, Data: asJSON("Well?"), Baggage: events.Baggage{ReplyTo: zelda}})
			r.Advance(time.Second)
			r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
			r.Advance(6 * time.Minute)

			if failures > 0 {
				r.failPosts(failures)
			}
			r.must(r.intervene(job.Intervention{Verb: job.Write, Text: "Call me.", ID: "1"}))
			r.Advance(time.Second)

			r.until("she is erased", r.erase("site:kim"))
			r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
			r.takeOver()
			r.wantChat(willAnswer, want)
		})
	}
}
