package jobhost_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// killAfter kills a node when that many writes of its seats are stored.
func killAfter(writes int) func(*rigNode, events.Write, func()) {
	var count atomic.Int64
	return func(n *rigNode, w events.Write, store func()) {
		store()
		name := w.Header.Get(events.HeaderType)
		counts := slices.ContainsFunc([]string{"job", "call-", "a2a_", "turn-completed", "cursor-attempted"}, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
		if counts && count.Add(1) == int64(writes) {
			n.kill()
		}
	}
}

// TestJobSurvivesACrashAfterEveryWrite kills the holder after each of its writes in turn, and its successor too.
func TestJobSurvivesACrashAfterEveryWrite(t *testing.T) {
	for name, plan := range map[string][]string{"sandbox": {callSandbox}, "approval": {callPay}, "again": {callAsk, callSandbox}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			first, ran := 1, false
			for killed := true; killed && !t.Failed(); first++ {
				seconds := []int{1 + first%3}
				if os.Getenv("TENURE_CASES") == "full" {
					seconds = []int{0, 1, 2, 3, 4, 5, 6, 7, 8}
				}
				killed = false // also if -run skips the subtests
				for _, second := range seconds {
					t.Run(fmt.Sprint(first, ",", second), func(t *testing.T) {
						withRig(t, 15*time.Second, func(r *rig) { killed, ran = crashStory(r, plan, first, second), true })
					})
				}
			}
			if first < 15 && ran && !t.Failed() {
				t.Errorf("the story had only %d writes", first)
			}
		})
	}
}

// crashStory plays a plan to its end, and reports whether the first node was killed.
func crashStory(r *rig, plan []string, first, second int) bool {
	r.boxes.Run = func(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
		if l.Launch == 1 && len(plan) == 1 {
			return time.Second, sandbox.Status{Question: "Which branch?"}
		}
		return time.Second, sandbox.Status{Stdout: "built"}
	}
	r.holds(r.boot(killAfter(first)))
	r.ask("q", plan...)
	r.until("all is done", func() bool {
		if r.node().dead.Load() {
			r.boot(killAfter(second))
			second = 0
		}
		jobs := r.jobs()
		for _, j := range jobs {
			if j.State == events.JobWaiting && len(r.node().Held()) > 0 {
				_, _ = r.decide(j.ID(), map[bool]job.Verb{true: job.Approve, false: job.Answer}[j.Kind == events.JobApproval])
			}
		}
		return len(jobs) > 0 && !slices.ContainsFunc(jobs, func(j job.Record) bool { return job.Open(j) || len(job.Owed(j)) > 0 }) &&
			r.count(events.StreamMail, r.Subjects.Mail("dev", "*")) == 0
	})
	jobs := r.jobs()
	if len(jobs) != len(plan) || slices.ContainsFunc(jobs, func(j job.Record) bool { return j.End != events.JobCompleted }) {
		r.t.Fatalf("got %+v, want %d completed jobs", jobs, len(plan))
	}
	head := jobs[slices.IndexFunc(jobs, func(j job.Record) bool { return j.Previous == "" })]
	last := jobs[slices.IndexFunc(jobs, func(j job.Record) bool { return j.Next == "" })]
	if c := r.completion("q"); string(c.Reply) != `{"job":"`+head.ID()+`"}` || c.Outcome != events.OutcomeDone {
		r.t.Errorf("the mail completed as %s with %s", c.Outcome, c.Reply)
	}
	answers, payments := r.atBank()
	if len(answers) == 0 || slices.ContainsFunc(answers, func(m events.Mail) bool {
		return m.ID != answers[0].ID || !strings.Contains(string(m.Data), `"outcome":"`+string(last.Outcome))
	}) {
		r.t.Errorf("the asker got %+v, want the final reply under one id", answers)
	}
	if len(payments) > 1 || last.Outcome == events.JobMade && len(payments) == 0 {
		r.t.Errorf("%d calls were made, and the outcome is %s", len(payments), last.Outcome)
	}
	if started := len(r.boxes.Launches()); started != last.Sandbox.Launch-map[events.JobOutcome]int{events.JobLost: 1}[last.Outcome] {
		r.t.Errorf("%d of %d launches were started, and the outcome is %s", started, last.Sandbox.Launch, last.Outcome)
	}
	if live := r.boxes.Live(); len(live) > 0 {
		r.t.Errorf("sandboxes are left: %+v", live)
	}
	return r.nodes[0].dead.Load()
}

// freezeAt boots a node that stands still at the first job record with that text, before or after it is stored.
// thaw waits until a successor holds the seat, and lets the node go on.
func (r *rig) freezeAt(text string, stored bool) (thaw func()) {
	var frozen atomic.Bool
	thawed := make(chan struct{})
	r.holds(r.boot(func(_ *rigNode, w events.Write, store func()) {
		store = sync.OnceFunc(store)
		if w.Header.Get(events.HeaderType) == "job-recorded" && strings.Contains(string(w.Data), text) && !frozen.Swap(true) && stored {
			store()
		}
		if frozen.Load() {
			<-thawed
		}
		store()
	}))
	return func() {
		defer synctest.Wait()
		defer close(thawed)
		r.until("the node freezes", frozen.Load)
		old := r.node()
		old.Conn.Faults.CutOff(true) // renewals are batches, which around does not see
		r.holds(r.boot(nil))
		r.Advance(2 * r.TTL)
		old.Conn.Faults.CutOff(false)
	}
}

func TestFormerHolderChangesNoJob(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		thaw := r.freezeAt(`"approved":true`, false)
		id := r.suspend("q", callPay)
		if _, err := r.decide(id, job.Approve); !errcode.Is(err, errcode.HolderUnavailable) {
			r.t.Errorf("a decision that was not stored: %v", err)
		}
		thaw()
		if j := r.job(id); j.Approved || j.State != events.JobWaiting {
			r.t.Errorf("epoch %d changed the job after the takeover: %+v", j.Epoch, j)
		}
	})
}

func TestFrozenHolderMakesNoSecondCall(t *testing.T) {
	for stored, want := range map[bool]struct {
		outcome string
		calls   int
	}{false: {"made", 1}, true: {"unknown", 0}} {
		withRig(t, 15*time.Second, func(r *rig) {
			thaw := r.freezeAt(`"spent":true`, stored)
			id := r.suspend("q", callPay)
			r.must(r.decide(id, job.Approve))
			thaw()
			r.wantResume(id, `"outcome":"`+want.outcome)
			r.wantRan("q", "q+")
			if _, payments := r.atBank(); len(payments) != want.calls {
				r.t.Errorf("%d calls, want %d", len(payments), want.calls)
			}
		})
	}
}

func TestLaunchOfAFrozenHolderEnds(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		thaw := r.freezeAt(`"state":"running"`, true)
		r.ask("q", callSandbox)
		thaw()
		r.wantResume(r.jobs()[0].ID(), `"outcome":"lost"`, "may still be working")
		r.Advance(10 * time.Minute)
		r.wantRan("q", "q+")
		if live := r.boxes.Live(); len(live) > 0 {
			r.t.Errorf("after lost_after these are left: %+v", live)
		}
	})
}

func TestJobOutlivesItsHoldersAndItsDefinition(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callSandbox)
		r.ask("m1")
		r.takeOver()
		r.ask("m2")
		r.boot(nil)
		r.until("the seat moves", func() bool {
			_, _ = r.operate(operation.MoveSeat{Handle: "dev", To: r.node().ID})
			return len(r.node().Held()) > 0
		})
		r.wantRan("q")
		j := r.job(id)
		if j.Owner != r.node().Self || j.Epoch != uint64(len(r.Tenures("dev"))) {
			r.t.Errorf("the running job belongs to %s at epoch %d", j.Owner, j.Epoch)
		}
		r.apply(rigCompany[:strings.Index(rigCompany, "    sandbox:")])
		for _, n := range r.nodes {
			n.kill()
		}
		r.ask("m3")
		r.report(j, sandbox.EventExited, sandbox.Status{Stdout: "built"})
		r.takeOver()
		r.wantRan("q", "q+", "m1", "m2", "m3")
		r.wantResume(id, `"result":"built"`, `"exit_code":0`)
		if len(r.boxes.Launches()) != 1 || len(r.boxes.Live()) != 0 {
			r.t.Errorf("launched %+v, left %+v", r.boxes.Launches(), r.boxes.Live())
		}
	})
}
