package jobhost_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel"
)

var errChatDown = errors.New("the chat is down")

// failPosts makes the next n attempts of this node to post in a chat fail. They take about 2^n seconds.
func (r *rig) failPosts(n int) { r.node().Conn.Faults.Refuse(streams.Chats, ">", n, errChatDown) }

func (r *rig) refusePost() {
	r.node().Conn.Faults.Refuse(streams.Chats, ">", 1, channel.Permanent(errChatDown))
}

func (r *rig) note(text string) {
	r.t.Helper()
	r.must(r.intervene(job.Intervention{Verb: job.Write, Text: text, ID: text, KeepAgent: true}))
}

// wantKnown checks what the agent's last turn remembered.
func (r *rig) wantKnown(text string, want bool) {
	r.t.Helper()
	all := r.requests()
	if memory := string(all[len(all)-1].Memory()); strings.Contains(memory, text) != want {
		r.t.Errorf("that the agent knows %q should be %t: %s", text, want, memory)
	}
}

func TestATakingHoldsTheAgentsReply(t *testing.T) {
	for _, crashes := range []bool{false, true} {
		inChat(t, func(r *rig) {
			r.failPosts(2)
			r.chat(zelda, "hello")
			r.chat(zelda, "before")
			r.Advance(300 * time.Millisecond)
			r.wantUnderWay(r.take(), "REPLY")
			if crashes {
				r.takeOver()
			}

			r.chat(zelda, "during")
			r.wantChat()
			if kept := r.jobs()[0].Taking.Count; kept != 2 {
				r.t.Errorf("%d messages have reached the person", kept)
			}

			r.giveBack()
			r.wantChat("hello", "before") // one turn answers both
			r.wantRan("hello", "before", "during")
			r.wantKnown("not delivered", false)
		})
	}
}

func TestAPausedSeatSendsTheReplyThatWasHeld(t *testing.T) {
	inChat(t, func(r *rig) {
		r.failPosts(1)
		r.chat(zelda, "hello")
		r.take()
		r.takeOver()
		r.wantChat()

		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.chat(zelda, "more")
		r.giveBack()
		r.wantChat("hello")
	})
}

func TestForgettingATurnForgetsThatItsReplyWasRefused(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.refusePost()
		r.chat(zelda, "hello")
		r.chat(zelda, "again")
		r.wantChat("again")
		r.wantKnown("not delivered", true)

		row := events.NewRowID(events.KindEpisode, r.completion("hello").WorkKey)
		r.must(r.operate(operation.ForgetMemory{Handle: "dev", Row: row}))
		r.chat(zelda, "later")
		r.wantChat("again", "later")
		r.wantKnown("not delivered", false)
	})
}

func TestADeliveredReplyReplacesTheHeldOne(t *testing.T) {
	inChat(t, func(r *rig) {
		r.failPosts(3)
		r.chat(zelda, "hello")
		r.reply("Mine.")
		r.giveBack()
		r.chat(zelda, "later")
		r.wantChat("Mine.", "later")
		r.wantKnown("My reply in that turn was not delivered", true)

		r.until("she is erased", r.erase(zelda))
		r.wantGone("not delivered")
	})
}

func TestAReplyToAnotherAddressReplacesNothing(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.failPosts(1)
		r.chat(zelda, "hello")
		r.take()
		r.Advance(time.Second)
		r.inThread("site:lee", "of-lee")
		r.reply("For Lee.")
		r.wantChat()
		if got := r.transcript(boris); len(got) != 1 {
			t.Errorf("he got %q", got)
		}

		r.giveBack()
		r.wantChat("hello")
	})
}

func TestATakingNamesTheCallsOfAnUndeliveredReply(t *testing.T) {
	for _, fail := range []func(*rig){(*rig).refusePost, func(r *rig) { r.failPosts(5) }} {
		inOneChat(t, func(r *rig) {
			r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
			r.Advance(r.TTL)
			r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
				return makeCall(ctx, calls, callPay)
			})
			fail(r)
			r.chat(zelda, "pay")
			r.Advance(time.Second)

			r.failPosts(5)
			r.note("A note.")
			r.wantUnderWay(r.take(), "Its turn has called send", "A person's reply is not delivered yet")
		})
	}
}

func TestARefusedReplyAnswersNothing(t *testing.T) {
	inChat(t, func(r *rig) {
		r.failPosts(1)
		r.chat(zelda, "hello")
		r.take()
		r.chat(zelda, "where?")

		r.refusePost()
		r.reply("Lost.")
		r.giveBack()
		r.wantChat("hello", "where?")
		r.wantKnown("but it was not delivered", true)
	})
}

func TestAnEscalationLapsesAfterARefusedReply(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.wantChat(willAnswer)
		r.refusePost()
		r.reply("Lost.")
		r.Advance(6 * time.Minute)
		r.wantRan("help", "help+")
	})
}

func TestAnEscalationOutlastsASilentTaking(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "help", callEscalate)
		r.stall()
		r.giveBack()
		r.take()
		r.wantRan("help", "help+")
		r.giveBack()
		r.wantRan("help", "help+", "help+")
	})
}

func TestRepliesOfSeveralTakingsLeaveInOrder(t *testing.T) {
	inChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.failPosts(1)
		for _, text := range []string{"One.", "Two."} {
			r.reply(text)
			r.giveBack()
		}
		r.note("Three.")
		r.chat(zelda, "more")
		r.wantChat("hello", "One.", "Two.", "Three.", "more")
	})
}

// The next holder is paused, and so does not read the mail whose reply comes first.
func TestANoteFollowsTheReplyOfAnEarlierTenure(t *testing.T) {
	inChat(t, func(r *rig) {
		r.failPosts(20)
		r.chat(zelda, "hello")
		r.note("A note.")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.takeOver()
		r.wantChat("hello", "A note.")
	})
}

func TestAJobsReplyIsHeldAndGoesBeforeLaterMail(t *testing.T) {
	for _, taken := range []bool{false, true} {
		inChat(t, func(r *rig) {
			r.chat(zelda, "pay", callPay, sayDone)
			r.Advance(time.Second)
			r.failPosts(1)
			r.must(r.decide(r.jobs()[0].ID(), job.Approve))
			r.Advance(100 * time.Millisecond)
			if taken {
				r.wantUnderWay(r.take(), "REPLY")
				r.wantChat(channel.Notice(channel.KindNotice))
				r.giveBack()
			}

			r.chat(zelda, "news")
			r.Advance(r.TTL)
			if got := r.transcript(zelda); len(got) != 3 || got[2] != "news" {
				r.t.Errorf("VIOLATION: the visitor got %q", got)
			}
		})
	}
}

func TestAReplyWaitsForAnAttemptThatIsUnderWay(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.node().Conn.Faults.Slow(streams.Chats, ">", 1, time.Second)
		r.chat(zelda, "hello")
		r.reply("Mine.")
		r.wantChat("hello", "Mine.")
	})
}

func TestAnErasureSparesTheRepliesToAnotherCustomer(t *testing.T) {
	unheld := func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "handle: dev", "handle: other", 1))
		r.until("nobody holds it", func() bool { return !slices.Contains(r.node().Held(), "dev") })
	}

	for name, meanwhile := range map[string]func(*rig){"taken": func(*rig) {}, "returned": (*rig).giveBack, "unheld": unheld} {
		inOneChat(t, func(r *rig) {
			r.take()
			r.failPosts(5)
			r.inThread("site:kim", "of-kim")
			r.reply("For Kim.")
			r.Advance(time.Second)
			r.inThread("site:lee", "of-lee")
			r.reply("One.")
			r.reply("Two.")
			meanwhile(r)

			r.until("she is erased", r.erase("site:kim"))
			if name == "unheld" {
				r.apply(chatCompany())
				r.takeOver()
			}
			r.giveBack()
			r.Advance(2 * time.Minute)
			r.wantGone("For Kim.")
			r.wantGone("site:kim")
			if got := r.transcript(boris); !slices.Equal(got, []string{"One.", "Two."}) {
				t.Errorf("VIOLATION: %s: he got %q", name, got)
			}
		})
	}
}

func TestAReplyIsNotRepeatedAfterTheErasureOfAnother(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.take()
		r.inThread("site:kim", "of-kim")
		r.inThread("site:lee", "of-lee")
		r.reply("Once.")
		r.until("she is erased", r.erase("site:kim"))
		r.reply("Once.")
		if got := r.transcript(boris); len(got) != 1 {
			t.Errorf("VIOLATION: he got %q", got)
		}
	})
}

func TestAnEscalationOutlastsTheErasureOfAnother(t *testing.T) {
	for erased, stays := range map[string]int{"site:kim": 1, zelda: 0} {
		inOneChat(t, func(r *rig) {
			r.failPosts(3)
			r.chat(zelda, "help", callEscalate)
			r.inThread(erased, "more")
			r.until("she is erased", r.erase(erased))
			r.wantGone(erased)
			r.wantChat([]string{willAnswer}[:stays]...)
			if jobs := r.jobs(); len(jobs) != stays || stays > 0 && !job.Counts(jobs[0]) {
				t.Errorf("after the erasure of %s, the jobs are %+v", erased, jobs)
			}
		})
	}
}

// inOneTurn has several senders write, so that one turn gets all their mail.
func (r *rig) inOneTurn(plan string, senders ...string) {
	r.apply(strings.NewReplacer("approve: [send]", "approve: []", "scope: sender", "scope: conversation").Replace(chatCompany()))
	r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
	r.Advance(r.TTL)

	for i, sender := range senders {
		r.post(events.Mail{ID: strconv.Itoa(i), Sender: sender, Conversation: zelda, Data: asJSON([]string{plan}), Baggage: events.Baggage{ReplyTo: zelda}})
	}

	r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
	r.Advance(r.TTL)
	if got := len(r.requests()[0].Events); got != len(senders) {
		r.t.Fatalf("the turn has %d mails", got)
	}
}

func TestASharedEscalationLeavesNothingOfTheErased(t *testing.T) {
	for _, erased := range []string{"site:kim", "site:lee"} {
		inOneChat(t, func(r *rig) {
			r.inOneTurn(callEscalate, "site:kim", "site:lee")
			r.until("she is erased", r.erase(erased))
			r.wantGone(erased)
		})
	}
}

func TestAnErasureEndsAlthoughKeptMailHasEscalated(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.take()
		r.chat(zelda, "help", callEscalate)
		r.giveBack()
		r.wantChat(willAnswer)
		r.inThread("site:kim", "of-kim")

		r.until("she is erased", r.erase("site:kim"))
		r.wantGone("site:kim")
	})
}

func TestAnErasureSparesTheJobThatFollowedAnothersEscalation(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "scope: sender", "scope: conversation", 1))
		r.Advance(r.TTL)
		r.chat(zelda, "help", callEscalate, callPay)
		r.wantChat(willAnswer)
		r.inThread("site:kim", "of-kim")
		r.giveBack()
		r.wantRan("help", "help+", "of-kim")

		r.until("she is erased", r.erase("site:kim"))
		r.wantGone("site:kim")
		if !slices.ContainsFunc(r.jobs(), func(j job.Record) bool { return j.Kind == events.JobApproval && job.Open(j) }) {
			t.Errorf("VIOLATION: the jobs are %+v", r.jobs())
		}
	})
}

func TestATakingNamesACallThatWasSharedWithTheErased(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.stall(callPay)
		r.inOneTurn(callPay, "site:kim", "site:lee")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.takeOver()
		r.until("she is erased", r.erase("site:kim"))
		r.wantUnderWay(r.take(), "CALL The call of send was made")
	})
}

// The post ends without a failure as soon as the node knows of the erasure, which ends the job only later.
func TestAPostThatAnErasureEndsIsNotDelivered(t *testing.T) {
	withJobs(t, "", func(h *floorHost) {
		j := h.keeping(takenBy("ada"), arrival("kim", 0))
		for chain, delivered := range map[string]bool{"of-lee": true, "of-kim": false} {
			h.Worker.Erasures = erasedNames{chain}
			if err := h.Perform(h.t.Context(), floorTenure, j, job.Effect{Kind: job.PostReply, N: 1}); (err == nil) != delivered {
				h.t.Errorf("with %s erased: %v", chain, err)
			}
		}
	})
}

func TestAReplyToAnErasedCustomerAnswersNobodyElse(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.take()
		r.inThread("site:lee", "of-lee")
		r.inThread("site:kim", "of-kim")
		r.failPosts(5)
		r.reply("For Kim.")
		r.until("she is erased", r.erase("site:kim"))
		r.giveBack()
		r.wantRan("of-lee")
	})
}

func TestATakingNamesTheCallsOfSuspendedWork(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.apply(strings.Replace(chatCompany(), "approve: [send]", "approve: []", 1))
		r.Advance(r.TTL)
		r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
			return makeCall(ctx, calls, callPay)
		})
		r.chat(zelda, "help", callEscalate)
		r.Advance(r.TTL)
		r.wantUnderWay(r.take(), "COLLEAGUE The agent has written to bank")
	})
}
