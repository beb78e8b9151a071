package jobhost_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// revise applies the rig's company with one replacement, and lets the nodes read it.
func (r *rig) revise(old, with string) {
	r.apply(strings.Replace(rigCompany, old, with, 1))
	r.Advance(r.TTL)
}

func TestAnswerLaunchesWhatTheRoleHasNow(t *testing.T) {
	for name, c := range map[string]struct {
		old, with string
		fails     string
		command   string
		reseeded  bool
	}{
		"removed":          {old: "    sandbox:", with: "    # sandbox:", fails: "no sandbox any more"},
		"another provider": {old: "[fake]", with: "[other]", fails: "another provider"},
		"another command":  {old: "[work]", with: "[better]", command: "better", reseeded: true},
		"another timeout":  {old: "20m", with: "30m", command: "work"},
	} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(r *rig) {
				id := r.sandboxAsks("q").ID()
				r.revise(c.old, c.with)
				r.must(r.decide(id, job.Answer))
				r.Advance(r.TTL)
				launches, live := r.boxes.Launches(), r.boxes.Live()
				if c.fails != "" {
					if r.wantResume(id, `"outcome":"failed"`, c.fails); len(launches) != 1 || len(live) != 0 {
						r.t.Errorf("launched %+v, left %+v", launches, live)
					}
					return
				}
				l := launches[len(launches)-1]
				if len(launches) != 2 || len(live) != 1 || l.Spec.Command[0] != c.command || l.Reseeded != c.reseeded || (l.ID != launches[0].ID) != c.reseeded {
					r.t.Errorf("launched %+v, left %+v", launches, live)
				}
				if got := l.Spec.Timeout.Duration(); name == "another timeout" && got != 30*time.Minute {
					r.t.Errorf("the timeout is %v", got)
				}
			})
		})
	}
}

func TestRemovedSandboxIsNotLaunched(t *testing.T) {
	for name, paused := range map[string]bool{"by the turn that asked": false, "when it is due": true} {
		t.Run(name, func(t *testing.T) {
			onOneNode(t, func(r *rig) {
				goOn := make(chan struct{})
				r.onTurn(func(context.Context, runner.Request, runner.Calls) error { <-goOn; return nil })
				r.ask("q", callSandbox)
				if paused {
					r.must(r.operate(operation.PauseSeat{Handle: "dev"}))
					r.Advance(time.Second)
					close(goOn)
					r.completion("q")
				}
				if r.revise("    sandbox:", "    # sandbox:"); paused {
					r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
				} else {
					close(goOn)
				}
				r.completion("q")
				r.wantResume(r.jobs()[0].ID(), `"outcome":"failed"`, "no sandbox any more")
				if l := r.boxes.Launches(); len(l) > 0 {
					r.t.Errorf("launched %+v", l)
				}
			})
		})
	}
}

// The waiter stops a command at its timeout, but leaves the sandbox of one that has exited just before.
func TestTimeoutWithoutAHolder(t *testing.T) {
	for outcome, exits := range map[string]bool{"timeout": false, "done": true} {
		t.Run(outcome, func(t *testing.T) {
			onOneNode(t, func(r *rig) {
				r.revise("20m", "1m")
				id := r.suspend("q", callSandbox)
				r.revise("    supervisor: ada\n", "    supervisor: ada\n    placement: {node: nowhere}\n")
				r.until("dev has no holder", func() bool { return !slices.Contains(r.node().Held(), "dev") })
				r.until("the timeout is reported", func() bool { return r.count(events.StreamMail, r.Subjects.Mail("dev", events.Control)) > 0 })
				if len(r.boxes.Live()) != 1 {
					r.t.Fatal("a holder was given no time to stop the command")
				}
				if exits {
					r.boxes.Exit(id, sandbox.Status{})
				}
				if r.Advance(r.TTL / 3); (len(r.boxes.Live()) == 1) != exits {
					r.t.Errorf("one round after the timeout, %d sandboxes are left", len(r.boxes.Live()))
				}
				r.apply(rigCompany)
				r.wantResume(id, `"outcome":"`+outcome+`"`)
			})
		})
	}
}

// What a recovered job owes starts when the seat is established, not at a later tick (H2).
func TestAnswerBeforeATakeoverResumesAtOnce(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.suspend("q", callAsk)
		r.node().Conn.Faults.DropWrite(events.StreamMail, ">", 1000) // the mail that would resume it
		r.must(r.decide(id, job.Answer))
		r.wantRan("q")
		resumed := make(chan time.Time, 1)
		r.onTurn(func(context.Context, runner.Request, runner.Calls) error { resumed <- time.Now(); return nil })
		r.takeOver()
		r.wantResume(id, "Monday")
		taken, err := r.Conn.Stream(events.StreamMemories).Last(r.t.Context(), r.Subjects.MemoryTenure("dev"))
		r.must(nil, err)
		if waited := (<-resumed).Sub(taken.At); waited != 0 {
			r.t.Errorf("the resume waited %v after the takeover", waited)
		}
	})
}

func TestPanicOfAResumeIsLogged(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.onTurn(onResume(func(context.Context, runner.Calls) error { panic("boom") }))
		id := r.suspend("q", callAsk)
		r.must(r.decide(id, job.Answer))
		r.reaches(id, events.JobEnded)
		if log := r.node().Log; log.Count("sandbox_resume_panicked", "seat=dev", "panic=boom") != 1 || log.Count("dispatch_panicked") != 0 {
			r.t.Error("want one sandbox_resume_panicked, and no dispatch_panicked")
		}
	})
}
