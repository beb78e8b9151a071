package jobhost_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

// inThread sends mail of some sender into zelda's conversation.
func (r *rig) inThread(sender, id string) {
	r.post(events.Mail{ID: id, Sender: sender, Conversation: zelda, Data: asJSON(map[string]string{"text": id}), Baggage: events.Baggage{ReplyTo: boris}})
}

func TestErasureLeavesASharedEscalationToTheOtherCustomer(t *testing.T) {
	for sender, stays := range map[string]bool{"site:lee": true, "bob": false} {
		inOneChat(t, func(r *rig) {
			button := job.Intervention{Verb: job.AskForPerson, Customer: &job.Customer{Sender: "site:kim", Baggage: events.Baggage{ReplyTo: zelda}}}
			r.must(r.intervene(button))
			r.inThread("site:kim", "of-kim")
			r.inThread(sender, "of-other")
			r.until("she is erased", r.erase("site:kim"))
			r.Advance(r.TTL)
			r.wantGone("site:kim")
			if taken := slices.ContainsFunc(r.jobs(), job.Taken); taken != stays || slices.Contains(r.ran(), "of-other") == stays {
				t.Errorf("with mail of %s, taken is %t and the agent ran %q", sender, taken, r.ran())
			}
			r.Advance(6 * time.Minute) // nobody replies
			if ran := r.ran(); !slices.Contains(ran, "of-other") || slices.Contains(ran, "of-kim") {
				t.Errorf("with mail of %s, the agent ran %q", sender, ran)
			}
		})
	}
}

// holdAt boots a node that stands still before the first write with those texts, until release is called.
func (r *rig) holdAt(name, text string) (release func()) {
	var held atomic.Bool
	released := make(chan struct{})
	r.apply(chatCompany("concurrency: 4"))
	r.holds(r.boot(func(_ *rigNode, w events.Write, store func()) {
		if w.Header.Get(events.HeaderType) == name && strings.Contains(string(w.Data), text) && !held.Swap(true) {
			<-released
		}
		store()
	}))
	return func() {
		close(released)
		if !held.Load() {
			r.t.Errorf("no %s with %s was written", name, text)
		}
		synctest.Wait()
	}
}

func TestAJobResumesOnlyOnceTheHistoryHasThePersonsReply(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		release := r.holdAt("turn-completed", events.PersonReplied)
		r.chat(zelda, "ask", callAsk)
		id := r.jobs()[0].ID()
		r.take()
		r.must(r.decide(id, job.Answer))
		r.until("the job waits", func() bool { return r.job(id).Deferred })
		r.reply("Yes.")
		r.giveBack()
		r.Advance(time.Second)
		ran := r.ran()
		release()
		if len(ran) != 1 {
			t.Errorf("the agent ran %q before the reply was in its history", ran)
		}
		r.wantRan("ask", "ask+")
	})
}

// The agent has ended with its request when the conversation is taken, and the job is not stored yet.
func TestASandboxThatIsRequestedDuringATakingWaits(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		release := r.holdAt("episode-recorded", "run_sandbox")
		r.chat(zelda, "build", callSandbox)
		taken := make(chan error, 1)
		go func() {
			_, err := r.operate(operation.Intervene{Handle: "dev", Intervention: job.Intervention{Verb: job.Take, Conversation: zelda, Customer: &job.Customer{}}})
			taken <- err
		}()
		synctest.Wait()
		release()
		r.must(nil, <-taken)
		r.Advance(r.TTL)
		if n := len(r.boxes.Launches()); n > 0 {
			t.Errorf("%d sandboxes were launched in a taken conversation", n)
		}
		r.giveBack()
		r.until("it is launched", func() bool { return len(r.boxes.Launches()) == 1 })
	})
}

// Positions alone say which mail a reply has answered, because the broker's clock may be far from a node's.
func TestAnswerHoldsWhateverTheBrokersClockSays(t *testing.T) {
	inOneChat(t, func(r *rig) {
		r.chat(zelda, "hello")
		r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
		r.Advance(time.Second)
		r.take()
		r.Conn.StepClock(time.Hour)
		r.Advance(5 * r.TTL)
		r.chat(zelda, "answered")
		r.reply("Yes.")
		r.giveBack()
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("hello")
	})
}

func TestTheFilesOfKeptMailAreNeededUntilItIsInTheInbox(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		release := r.holdAt(events.TaskAssigned, "my bill")
		want := func(n int) {
			if files, err := (jobstore.Reader{Store: r.Conn}).Attachments(t.Context(), "dev"); err != nil || len(files) != n {
				t.Errorf("it needs %+v, want %d files; %v", files, n, err)
			}
		}
		r.chat(zelda, "help", callEscalate)
		r.reply("Yes?")
		file := events.Attachment{Name: "bill.pdf", Type: "application/pdf", Bytes: 3, Digest: events.Digest("pdf")}
		r.post(events.Mail{ID: "bill", Conversation: zelda, Data: asJSON("my bill"), Attachments: []events.Attachment{file}})
		want(1)
		r.giveBack()
		want(1)
		release()
		want(0)
	})
}
