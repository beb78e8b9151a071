package jobhost_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/turn"
)

// used folds what dev has spent today.
func (r *rig) used() events.Usage {
	ledger := budget.NewLedger(time.UTC)
	for seq := uint64(1); ; seq++ {
		msg, err := r.Conn.Stream(events.StreamUsage).Get(r.t.Context(), seq)
		if err != nil {
			return ledger.Used("dev", budget.Day, time.Now())
		}
		rec, _ := events.Decode(r.Subjects, msg)
		ledger.Apply(rec.Event, rec.At)
	}
}

func TestCapHoldsLaunchesAndApprovedCalls(t *testing.T) {
	onOneNode(t, func(r *rig) {
		allow := func(turns int) {
			r.apply(rigCompany + fmt.Sprintf("    budget: {turns: {day: %d}}\n", turns))
			r.Advance(r.TTL)
		}
		allow(2)
		approval, build := r.suspend("pay", callPay), r.suspend("build", callSandbox)
		r.must(r.decide(approval, job.Approve))
		r.takeOver()
		r.wantRan("pay", "build")
		if _, paid := r.atBank(); len(paid)+len(r.boxes.Launches()) > 0 {
			r.t.Fatalf("at the cap it made %d calls and %d launches", len(paid), len(r.boxes.Launches()))
		}
		allow(3)
		r.boxes.Exit(r.reaches(build, events.JobRunning).ID(), sandbox.Status{})
		r.reaches(build, events.JobReady)
		allow(5)
		r.wantRan("pay", "build", "build+", "pay+")
		if _, paid := r.atBank(); len(paid) != 1 || r.used().Turns != 5 || r.job(approval).Attempts != 1 {
			r.t.Errorf("made %d calls, used %+v", len(paid), r.used())
		}
	})
}

// spending is a provider whose running commands have spent something.
type spending struct{ sandbox.Provider }

func (p spending) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	status, err := p.Provider.Poll(ctx, ref, ttl)
	status.Usage = []byte(`{"input_tokens":7}`)
	return status, err
}

func TestCancelledLaunchIsCharged(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.node().Provider = spending{&r.boxes}
		r.must(r.decide(r.suspend("q", callSandbox), job.Cancel))
		r.wantRan("q")
		if used := r.used(); used.Input != 7 || len(r.boxes.Live()) > 0 {
			r.t.Errorf("used %+v, left %+v", used, r.boxes.Live())
		}
	})
}

func TestSeatThatLacksAToolSpendsNoApproval(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callPay)
		r.apply(strings.Replace(rigCompany, "[send]", "[send, sned]", 1))
		r.Advance(r.TTL)
		r.must(r.decide(id, job.Approve))
		if r.wantRan("q"); r.job(id).Spent {
			r.t.Error("the approval was spent by an attempt that could not run")
		}
		r.apply(rigCompany)
		r.wantResume(id, `"outcome":"made"`)
	})
}

func TestResumeRecallsByTheOriginalMail(t *testing.T) {
	withSharedRig(t, func(r *rig) {
		r.takeOver()
		var opening string
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			if req.Resume != nil {
				opening = string(req.Memory())
			} else if req.Events[0].ID == "order" {
				return makeCall(ctx, calls, callAsk)
			}
			return nil
		})
		r.post(events.Mail{ID: "fact", Data: asJSON("Zeppelin posters need matte paper")})
		for i := range 10 {
			r.post(events.Mail{ID: fmt.Sprint(i), Data: asJSON("hello")})
		}
		r.post(events.Mail{ID: "order", Conversation: "c", Data: asJSON("Zeppelin posters, please")})
		r.say("a", "ada", "Monday")
		if !strings.Contains(opening, "matte") {
			r.t.Errorf("the resume began with %s", opening)
		}
	})
}

// The answer is in the inbox before the successor has stored the context of the question.
func TestAnswerDoesNotOvertakeItsContext(t *testing.T) {
	for writes := 3; writes <= 7; writes++ {
		withRig(t, 15*time.Second, func(r *rig) {
			r.apply(unguarded)
			r.holds(r.boot(killAfter(writes)))
			r.post(events.Mail{ID: "m", Data: asJSON([]string{`ask {"to":"bank","question":"Paid?"}`})})
			_, asked := r.atBank()
			if len(asked) != 1 || !r.node().dead.Load() {
				r.t.Fatalf("after %d writes it has asked %+v", writes, asked)
			}
			r.must(nil, turn.Answer("bank", asked[0].Answers(), asked[0].Baggage, events.TurnCompleted{Reply: []byte(`"yes"`)}, func(m events.Mail, _ events.OpenQuestion) error {
				r.post(m)
				return nil
			}))
			r.takeOver()
			r.completion(r.completion("m").Next)
			if ran := slices.Compact(r.ran()); !slices.Equal(ran, []string{"m", "m+"}) {
				r.t.Errorf("killed after %d writes, it ran %q", writes, ran)
			}
		})
	}
}

func TestSeatWithoutJobsPaysNothingForThem(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		streams := [...]events.Stream{events.StreamCursor, events.StreamMemories, events.StreamMail, events.StreamWork, events.StreamUsage}
		var ends [len(streams)]uint64
		written := func() (since [len(streams)]uint64) {
			r.Advance(r.TTL)
			for i, st := range streams {
				info, err := r.Conn.Stream(st).Info(r.t.Context())
				r.must(nil, err)
				since[i], ends[i] = info.Last-ends[i], info.Last
			}
			return since
		}
		r.takeOver()
		r.boot(nil)
		r.post(events.Mail{ID: "wake", Data: []byte(`1`)})
		written()
		r.post(events.Mail{ID: "m", Data: []byte(`1`)})
		// The attempt and its settlement, the episode, the mail, the completion.
		if got, want := written(), [...]uint64{2, 1, 1, 1, 0}; got != want {
			r.t.Errorf("a turn wrote %v to %v, want %v", got, streams, want)
		}
		r.nodes[0].kill()
		r.holds(r.node())
		// The takeover of each mailbox, and of the memory.
		if got, want := written(), [...]uint64{3, 1, 0, 0, 0}; got != want {
			r.t.Errorf("a move wrote %v to %v, want %v", got, streams, want)
		}
	})
}
