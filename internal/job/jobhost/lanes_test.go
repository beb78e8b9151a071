package jobhost_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func (r *rig) setConcurrency(n int, more string) {
	r.apply(rigCompany + fmt.Sprintf("    concurrency: %d\n", n) + more)
	r.Advance(r.TTL)
}

// write sends mail whose id begins with its conversation, and on which the agent makes these calls.
func (r *rig) write(id string, plan ...string) {
	r.post(events.Mail{ID: id, Conversation: id[:1], Data: asJSON(plan)})
}

func (r *rig) jobOf(id string) string {
	r.t.Helper()
	var reply struct{ Job string }
	r.must(nil, json.Unmarshal(r.completion(id).Reply, &reply))
	return reply.Job
}

func (r *rig) exit(id string) { r.boxes.Exit(id, sandbox.Status{}) }

// TestS2ASandboxHoldsItsConversationAndOnePlace also changes the holder while all places are taken.
func TestS2ASandboxHoldsItsConversationAndOnePlace(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.setConcurrency(2, "")
		r.write("a1", callSandbox)
		r.write("a2")
		r.write("b1")
		r.wantRan("a1", "b1")
		r.write("c1", callSandbox)
		r.write("d1")
		r.takeOver()
		r.wantRan("a1", "b1", "c1")

		r.exit(r.jobOf("c1"))
		r.completion("d1")
		r.wantRan("a1", "b1", "c1", "c1+", "d1")
		r.exit(r.jobOf("a1"))
		r.completion("a2")
		r.wantRan("a1", "b1", "c1", "c1+", "d1", "a1+", "a2")
	})
}

func TestConcurrencyChangesUnderSandboxes(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.write("a1", callSandbox)
		r.write("b1", callSandbox)
		r.write("b2")
		r.write("a2")
		r.wantRan("a1")
		r.setConcurrency(3, "") // b was held behind the job of a
		if got := r.ran(); !slices.Equal(got, []string{"a1", "b1", "b2"}) {
			t.Fatalf("ran %q", got)
		}
		r.write("b3")
		r.setConcurrency(1, "")
		r.exit(r.jobOf("a1"))
		r.exit(r.jobOf("b1"))
		r.completion("a2")
		r.completion("b3")
		got := r.ran()
		if len(got) != 7 || slices.Index(got, "a1+") > slices.Index(got, "a2") || slices.Index(got, "b1+") > slices.Index(got, "b3") {
			t.Errorf("ran %q", got)
		}
	})
}

func TestAResumeWaitsForItsConversationOnly(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.setConcurrency(4, "")
		release := r.holdTurn("a2")
		r.write("a1", callPay)
		r.write("b1", callPay)
		r.write("a2")
		r.must(r.decide(r.jobOf("a1"), job.Approve))
		r.must(r.decide(r.jobOf("b1"), job.Approve))
		r.wantRan("a1", "b1", "a2", "b1+")
		release()
		r.wantRan("a1", "b1", "a2", "b1+", "a1+")
		if _, paid := r.atBank(); len(paid) != 2 {
			t.Errorf("%d payments", len(paid))
		}
	})
}

// holdTurn keeps the turns on mail whose id has that suffix from ending.
func (r *rig) holdTurn(suffix string) (release func()) {
	released := make(chan struct{})
	r.onTurn(func(ctx context.Context, req runner.Request, _ runner.Calls) error {
		if strings.HasSuffix(req.Events[0].ID, suffix) {
			select {
			case <-released:
			case <-ctx.Done():
			}
		}
		return nil
	})
	return func() { close(released) }
}

// TestNoTurnJoinsAJobThatIsBeingResumed: a sender's mails without a conversation share their jobs, but not a lane.
// Mail that joined now would get a reply that was written without it.
func TestNoTurnJoinsAJobThatIsBeingResumed(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.model.Store(true)
		r.setConcurrency(4, "    memory: {scope: sender}\n")
		r.post(events.Mail{ID: "m1", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		first := r.jobOf("m1")
		release := r.holdTurn(job.FinishedID(first))
		r.must(r.decide(first, job.Answer))
		r.Advance(time.Second)
		r.post(events.Mail{ID: "m2", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		r.Advance(time.Second)
		release()
		if second := r.jobOf("m2"); second == first {
			t.Errorf("m2 has joined %s", first)
		}
	})
}

// TestAResumeIsNotWithdrawnUnderItsTurn has two lanes of one sender, as above.
func TestAResumeIsNotWithdrawnUnderItsTurn(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.setConcurrency(4, "    memory: {scope: sender}\n")
		r.post(events.Mail{ID: "m1", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		id := r.jobOf("m1")
		release := r.holdTurn(job.FinishedID(id))
		r.must(r.decide(id, job.Answer))
		r.Advance(time.Second)
		r.post(events.Mail{ID: "m2", Sender: "web:kim", Data: asJSON([]string{`withdraw {"job":"` + id + `"}`})})
		if got := string(r.completion("m2").Reply); !strings.Contains(got, "too late") {
			t.Errorf("the withdrawal got %s", got)
		}
		release()
		r.wantResume(id, "Monday")
	})
}

// TestAResumeKnowsOfMailThatJoinedAtTheLastMoment has a turn join while the resume's attempt is being recorded.
func TestAResumeKnowsOfMailThatJoinedAtTheLastMoment(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.model.Store(true)
		joined := make(chan struct{})
		r.holds(r.boot(func(_ *rigNode, w events.Write, store func()) {
			if w.Subject == r.Subjects.Cursor("dev", events.Control) && w.Header.Get(events.HeaderType) == "cursor-attempted" {
				<-joined
			}
			store()
		}))
		r.setConcurrency(4, "    memory: {scope: sender}\n")
		r.post(events.Mail{ID: "m1", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		id := r.jobOf("m1")
		r.must(r.decide(id, job.Answer))
		r.Advance(time.Second)
		r.post(events.Mail{ID: "m2", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		r.until("m2 joins", func() bool { return len(r.job(id).Mail) == 2 })
		close(joined)
		r.wantResume(id, `"joined"`, `"m2"`)
	})
}

func TestTurnsAtOnceKeepTheLimitOfOpenJobs(t *testing.T) {
	onOneNode(t, func(r *rig) {
		shared := strings.Replace(rigCompany, "[scripted]", "[scripted], keep_alive: 1m, multiplex: true", 1) // needs no places for programs
		r.apply(shared + fmt.Sprintf("    concurrency: %d\n", job.MaxOpen+1))
		r.Advance(r.TTL)
		var refused atomic.Int64
		r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
			if err := makeCall(ctx, calls, callAsk); err != nil && strings.Contains(err.Error(), "open jobs") {
				refused.Add(1)
			}
			<-ctx.Done() // no job is stored
			return ctx.Err()
		})
		for i := range job.MaxOpen + 1 {
			r.post(events.Mail{ID: fmt.Sprint("m", i), Data: asJSON(nil)})
		}
		if r.Advance(time.Second); refused.Load() != 1 {
			t.Errorf("%d were refused", refused.Load())
		}
	})
}
