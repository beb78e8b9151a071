package jobhost_test

import (
	"errors"
	"math"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// delayCompletion makes each write of the mail's completion take that long.
func (r *rig) delayCompletion(id string, d time.Duration) {
	conn := r.node().Conn
	conn.Faults.Slow(events.StreamWork, conn.Subjects().Work("dev", id), math.MaxInt, d)
}

func TestAResumeWaitsForTheCompletionOfItsAnswer(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callAsk)
		r.delayCompletion("answer", time.Second)
		r.say("answer", "ada", "Monday")
		r.Advance(time.Second / 2)
		if ran, state := r.ran(), r.job(id).State; len(ran) != 1 || state != events.JobReady {
			t.Errorf("before the answer is completed, the job is %s, and these have run: %q", state, ran)
		}
		r.wantResume(id, `"reply":"Monday"`)
	})
}

func TestAJobResumesAlthoughTheLedgerRefusesItsAnswer(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id, conn := r.suspend("q", callAsk), r.node().Conn
		conn.Faults.Refuse(events.StreamWork, conn.Subjects().Work("dev", "answer"), math.MaxInt, errors.New("no room"))
		r.say("answer", "ada", "Monday")
		r.wantResume(id, `"reply":"Monday"`)
		if owed := job.Owed(r.job(id)); len(owed) != 1 || owed[0].Kind != job.Complete {
			t.Errorf("the job owes %+v, want the answer's completion", owed)
		}
	})
}

func TestAJobResumesAlthoughTheCompletionOfItsAnswerHangs(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callAsk)
		r.delayCompletion("answer", time.Minute)
		r.say("answer", "ada", "Monday")
		r.Advance(16 * time.Second)
		if ran := r.ran(); len(ran) != 2 {
			t.Errorf("the job is %s, and these have run: %q", r.job(id).State, ran)
		}
		r.wantResume(id, `"reply":"Monday"`)
		r.completion("answer")
	})
}

// A turn's own completion has details that the job's record lacks.
func TestAResumeLeavesTheCompletionOfAJoinerToItsTurn(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.model.Store(true)
		r.setConcurrency(4, "    memory: {scope: sender}\n")
		r.post(events.Mail{ID: "m1", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		id, conn := r.jobOf("m1"), r.node().Conn
		conn.Faults.Slow(events.StreamMail, conn.Subjects().Mail("dev", events.Control), 1, time.Second/2)
		conn.Faults.Slow(events.StreamWork, conn.Subjects().Work("dev", "m2"), 1, time.Second)
		r.must(r.decide(id, job.Answer))
		r.Advance(time.Second / 10)
		r.post(events.Mail{ID: "m2", Sender: "web:kim", Data: asJSON([]string{callAsk})})
		r.Advance(time.Second * 3 / 4)
		if _, completed, _ := r.Op.Completed(t.Context(), "dev", "m2"); completed || len(r.ran()) != 2 {
			t.Errorf("while m2 is still being completed, the ledger has it: %t; these have run: %q", completed, r.ran())
		}
		r.write("other")
		r.Advance(time.Second / 20)
		if ran := r.ran(); len(ran) != 3 || ran[2] != "other" {
			t.Errorf("other mail waits with the resume; these have run: %q", ran)
		}
		r.wantResume(id, `"joined"`)
	})
}
