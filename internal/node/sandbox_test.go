package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// launcher hands all mail to its sandbox, and replies with what it is resumed with.
type launcher struct{}

func (launcher) Traits() runner.Traits { return runner.Traits{} }

func (launcher) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if req.Events[0].Type != events.TaskAssigned {
		return runner.Reply{JSON: req.Events[0].Data}, nil
	}
	_, err := calls.Call(ctx, "1", "run_sandbox", json.RawMessage(`{"brief":"Work."}`))
	return runner.Reply{JSON: fmt.Appendf(nil, "%q", fmt.Sprint(err))}, nil
}

// slowProvider takes a while for the polls and stops of the seat dev.
type slowProvider struct {
	sandboxtest.Fake
	delay atomic.Int64
}

func (p *slowProvider) wait(ctx context.Context, ref sandbox.Ref) error {
	if ref.Seat == "dev" {
		select {
		case <-ctx.Done():
		case <-time.After(time.Duration(p.delay.Load())):
		}
	}
	return ctx.Err()
}

func (p *slowProvider) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	if err := p.wait(ctx, ref); err != nil {
		return sandbox.Status{}, err
	}
	return p.Fake.Poll(ctx, ref, ttl)
}

func (p *slowProvider) Stop(ctx context.Context, ref sandbox.Ref) error {
	if err := p.wait(ctx, ref); err != nil {
		return err
	}
	return p.Fake.Stop(ctx, ref)
}

// sandboxFleet is an in-memory fleet whose seats have sandboxes. It begins with the seats dev and ops, on node a.
type sandboxFleet struct {
	*seattest.Fleet
	t        *testing.T
	provider slowProvider
	a        *nodetest.Node
}

func withSandboxFleet(t *testing.T, roles string, test func(*testing.T, *sandboxFleet)) {
	synctest.Test(t, func(t *testing.T) {
		f := &sandboxFleet{Fleet: seattest.New(t, 15*time.Second), t: t}
		f.must(nodetest.Apply(t.Context(), f.Fleet, events.RosterSeat{Handle: "ops"}))
		leveltest.Raise(t, f.Conn)
		f.a = f.start("a", roles)
		f.apply("dev", "ops")
		test(t, f)
	})
}

func (f *sandboxFleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *sandboxFleet) start(id, roles string) *nodetest.Node {
	n := nodetest.Start(f.t.Context(), f.Fleet, id, func(_ *nodetest.Node, g *node.Given) {
		g.Config.Node.Roles, g.Sandboxes = strings.Fields(roles), &f.provider
		g.WitnessDigest = events.WitnessDigest(id)
		g.Runner = func(company.Role) runner.Runner { return launcher{} }
	})
	f.t.Cleanup(func() { n.Stop() })
	return n
}

func (f *sandboxFleet) apply(handles ...string) {
	var seats []events.RosterSeat
	for _, h := range handles {
		seats = append(seats, events.RosterSeat{Handle: h})
	}
	f.must(nodetest.ApplyRoles(f.t.Context(), f.Fleet, func(string) string {
		return "runner: {exec: [a]}, sandbox: {command: [b], provider: [c], timeout: 5m, lost_after: 1m, keep: 20m}"
	}, seats...))
	f.Until(func() bool { return len(f.a.Held()) == len(handles) })
	f.Advance(time.Second)
}

func (f *sandboxFleet) send(seat, id string) {
	_, err := f.Op.Send(f.t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Data: []byte(`{}`)})
	f.must(err)
}

// launch returns the id of a new running job.
func (f *sandboxFleet) launch(seat string) string {
	n := len(f.provider.Launches())
	f.send(seat, fmt.Sprint("m", n))
	f.Until(func() bool { return len(f.provider.Launches()) > n })
	return f.provider.Launches()[n].Job
}

func (f *sandboxFleet) job(id string) job.Record {
	f.t.Helper()
	j, err := jobstore.Reader{Store: f.Conn}.Get(f.t.Context(), "", id)
	f.must(err)
	return j
}

// count returns the number of messages under a subject.
func (f *sandboxFleet) count(st events.Stream, filter string) (n uint64) {
	counts, err := f.Conn.Stream(st).Subjects(f.t.Context(), filter)
	f.must(err)
	for _, c := range counts {
		n += c
	}
	return n
}

func (f *sandboxFleet) operate(op operation.Operation) error {
	_, err := f.a.Up().Operator().Operate(f.t.Context(), operation.Act{Actor: "ada", Reason: "test"}, op)
	return err
}

// TestWaiterReports covers the duty sandbox-waiter (Y2). Whatever dev's sandbox does, ops is not delayed.
func TestWaiterReports(t *testing.T) {
	for name, c := range map[string]struct {
		happen        func(f *sandboxFleet)
		notBefore, by time.Duration
		want          events.JobOutcome
	}{
		"endless": {func(*sandboxFleet) {}, 270 * time.Second, 310 * time.Second, events.JobTimeout},
		"deleted": {func(f *sandboxFleet) { f.provider.Fake.Stop(t.Context(), f.provider.Live()[0]) }, 0, 10 * time.Second, events.JobLost},
		"silent":  {func(f *sandboxFleet) { f.provider.Silence(true) }, 65 * time.Second, 90 * time.Second, events.JobLost},
	} {
		t.Run(name, func(t *testing.T) {
			withSandboxFleet(t, "seats workers", func(t *testing.T, f *sandboxFleet) {
				dev := f.launch("dev")
				f.provider.delay.Store(int64(20 * time.Second))
				ops := f.launch("ops")
				f.Advance(6 * time.Second)
				f.provider.Exit(ops, sandbox.Status{})
				f.Advance(6 * time.Second)
				if j := f.job(ops); j.End != events.JobCompleted {
					t.Errorf("beside a slow poll, ops's job is %s", j.State)
				}
				f.provider.delay.Store(0)
				f.Advance(15 * time.Second)
				c.happen(f)
				f.Advance(c.notBefore)
				if j := f.job(dev); c.notBefore > 0 && j.State != events.JobRunning {
					t.Fatalf("too early: %s: %s", j.Outcome, j.Why)
				}
				f.Advance(c.by - c.notBefore)
				if j := f.job(dev); j.Outcome != c.want || j.End != events.JobCompleted || j.Why == "" {
					t.Errorf("got %s, %s (%s), want %s", j.State, j.Outcome, j.Why, c.want)
				}
			})
		})
	}
}

// TestWaiterReportsOnceWhileTheSeatHasNoHolder also moves the duty to another node (Y2).
func TestWaiterReportsOnceWhileTheSeatHasNoHolder(t *testing.T) {
	withSandboxFleet(t, "seats workers", func(t *testing.T, f *sandboxFleet) {
		id, control := f.launch("dev"), f.Subjects.Mail("dev", events.Control)
		f.start("w", "workers")
		f.a.Kill()
		f.Advance(90 * time.Second)
		f.provider.Exit(id, sandbox.Status{Stdout: "done"})
		for range 2 { // the second time, the report has been deleted
			f.must(f.Conn.Stream(events.StreamMail).Purge(t.Context(), control, 1<<30))
			f.Advance(30 * time.Second)
			if n := f.count(events.StreamMail, control); n != 1 {
				t.Fatalf("%d reports wait, want 1", n)
			}
		}
		f.start("b", "seats")
		f.Until(func() bool { return f.job(id).End == events.JobCompleted })
		if j := f.job(id); string(j.Result.Bytes) != "done" {
			t.Errorf("got %s: %s", j.Outcome, j.Why)
		}
	})
}

func TestSandboxNeedsAWorkersNode(t *testing.T) {
	withSandboxFleet(t, "seats", func(t *testing.T, f *sandboxFleet) {
		f.send("dev", "early")
		f.Advance(time.Second)
		if c, _, _ := f.Op.Completed(t.Context(), "dev", "early"); !strings.Contains(string(c.Reply), "role workers") {
			t.Errorf("the agent got %s", c.Reply)
		}
		f.start("w", "workers")
		f.Advance(10 * time.Second)
		f.launch("dev")
	})
}

func TestEndedWorkersNodeCountsForOneTTL(t *testing.T) {
	withSandboxFleet(t, "seats", func(t *testing.T, f *sandboxFleet) {
		w := f.start("w", "workers")
		f.Advance(10 * time.Second)
		w.Kill()
		f.must(f.a.Up().Host().Ended(t.Context(), "w"))
		f.Until(func() bool { _, ended := f.a.Up().Host().NodeEndedFor("w"); return ended })
		f.launch("dev")

		f.Advance(time.Minute)
		f.send("ops", "late")
		f.Advance(time.Second)
		if c, _, _ := f.Op.Completed(t.Context(), "ops", "late"); !strings.Contains(string(c.Reply), "role workers") {
			t.Errorf("the agent got %s", c.Reply)
		}
	})
}

// TestWaitingJobsCostNothing: open questions on ten seats cause no poll and no write until keep has passed (Y2).
func TestWaitingJobsCostNothing(t *testing.T) {
	withSandboxFleet(t, "seats workers", func(t *testing.T, f *sandboxFleet) {
		f.provider.Run = func(sandboxtest.Launch) (time.Duration, sandbox.Status) { return 0, sandbox.Status{Question: "Which?"} }
		seats, each := strings.Fields("s0 s1 s2 s3 s4 s5 s6 s7 s8 s9"), fleettest.Times(5, 100)
		f.apply(seats...)
		for i := range each * len(seats) {
			f.send(seats[i%len(seats)], fmt.Sprint("m", i))
		}
		f.Advance(time.Duration(each)*6*time.Second + 2*time.Minute)
		if n := len(f.provider.Live()); n != each*len(seats) {
			t.Fatalf("%d sandboxes wait", n)
		}
		var writes atomic.Int64
		for _, st := range []events.Stream{events.StreamMemories, events.StreamMail, events.StreamCursor, events.StreamWork} {
			f.Conn.Tell(st, func(m events.Message) {
				if m.Header.Get(events.HeaderType) != events.Name(events.StreamMarked{}) {
					writes.Add(1)
				}
			})
		}
		polls := f.provider.Polls()
		f.Advance(5 * time.Minute)
		if polls = f.provider.Polls() - polls; polls != 0 || writes.Load() != 0 {
			t.Errorf("%d polls and %d writes, want none", polls, writes.Load())
		}
		f.Advance(14 * time.Minute)
		for _, l := range f.provider.Launches() {
			if j := f.job(l.Job); j.State != events.JobWaiting || j.Sandbox.ID != "" || len(j.Stop) > 0 {
				t.Fatalf("after keep: %s with sandbox %q, and %v to stop", j.State, j.Sandbox.ID, j.Stop)
			}
		}
	})
}

var retireDev = operation.RetireMailbox{Handle: "dev", Now: true}

// TestRetirementEndsJobsInEveryState: sandboxes are stopped, askers are answered, and only the ends of jobs are left (R1, R7).
func TestRetirementEndsJobsInEveryState(t *testing.T) {
	withSandboxFleet(t, "seats workers", func(t *testing.T, f *sandboxFleet) {
		running := f.job(f.launch("dev"))
		f.apply("ops")
		// Some states pass in an instant, so the test stores them in the name of the seat's last holder.
		opened, err := broker.FactsOf(f.Conn, events.StreamMemories).Last(t.Context(), f.Subjects.MemoryTenure("dev"))
		f.must(err)
		holder, err := events.Decode(f.Subjects, opened)
		f.must(err)
		var asked []events.OpenQuestion
		for _, state := range []events.JobState{events.JobWaiting, events.JobReady, events.JobResuming, events.JobStuck, events.JobEnded} {
			j, q := running, events.OpenQuestion{ID: string(state), From: "ops"}
			j.Key, j.Sandbox.ID, j.Questions.Owed = events.RowKey(q.ID), sandbox.NewID(), []events.OpenQuestion{q}
			f.must(f.provider.Start(t.Context(), coding.Ref(j, j.Sandbox), sandbox.Input{}))
			if state == events.JobEnded {
				j = job.End(j, events.JobCancelled, "cancelled before it was removed", time.Now())
			}
			j.State, asked = state, append(asked, q)
			w, err := events.Encode(f.Subjects, holder.Meta, j)
			f.must(err)
			_, err = f.Conn.Stream(events.StreamMemories).Append(t.Context(), w)
			f.must(err)
		}
		f.Advance(10 * time.Second)
		if err := f.operate(operation.DecideJob{ID: running.ID(), Verb: "cancel"}); !errcode.Is(err, errcode.NoHolder) {
			t.Errorf("a decision without a holder: %v", err)
		}

		f.must(f.operate(retireDev))
		if live := f.provider.Live(); len(live) > 0 {
			t.Errorf("%d sandboxes are left", len(live))
		}
		f.Advance(time.Minute)
		for filter, st := range map[string]events.Stream{
			f.Subjects.JobPart("dev", "*", "*"): events.StreamMemories, f.Subjects.Mail("dev", events.Control): events.StreamMail,
		} {
			if n := f.count(st, filter); n > 0 {
				t.Errorf("%d messages are left under %s", n, filter)
			}
		}
		if n := f.count(events.StreamMemories, f.Subjects.Job("dev", "*")); n != 5 {
			t.Errorf("%d records are left, want one for each of the 5 jobs that were open", n)
		}
		if n := f.a.Log.Count("sandbox_run_failed", "reason=seat_removed"); n != 5 {
			t.Errorf("%d jobs were announced as failed, want 5", n)
		}
		for _, q := range asked {
			if c, _, _ := f.Op.Completed(t.Context(), "ops", q.Answer("dev", 0, nil, "").ID); !strings.Contains(string(c.Reply), "removed") {
				t.Errorf("the asker of the %s job got %s", q.ID, c.Reply)
			}
		}
		auditor := audit.New(f.Subjects)
		for _, st := range []events.Stream{events.StreamFleet, events.StreamWork, events.StreamMemories} {
			f.Conn.Stream(st).Follow(t.Context(), 1, nil, func(batch []events.Message, caughtUp bool) error {
				for _, m := range batch {
					auditor.Add(m)
				}
				return map[bool]error{true: errors.New("done")}[caughtUp]
			})
		}
		if report := auditor.Finish(); !report.OK() {
			t.Errorf("VIOLATION: the audit says %v", report.Violations)
		}
	})
}

// TestRetirementWaitsForTheProvider: while a sandbox is not stopped, the retirement is unmarked and keeps job and
// mail. A stop that takes longer than one attempt may last still gets done (R7).
func TestRetirementWaitsForTheProvider(t *testing.T) {
	withSandboxFleet(t, "seats workers", func(t *testing.T, f *sandboxFleet) {
		id := f.launch("dev")
		f.send("dev", "held")
		f.apply("ops")
		f.provider.delay.Store(int64(40 * time.Second))
		for _, silent := range []bool{true, false} {
			f.provider.Silence(silent)
			if err := f.operate(retireDev); !errcode.Is(err, errcode.JobsRemain) {
				t.Fatalf("got %v, want JOBS_REMAIN", err)
			}
			s, _, err := f.Op.RetirementNow(t.Context(), "dev")
			mail := f.count(events.StreamMail, f.Subjects.Mail("dev", events.Inbox))
			if err != nil || s.Marked() || mail == 0 || f.job(id).End != events.JobSeatRemoved {
				t.Fatalf("step %s (%v), %d messages, job %s", s.Step, err, mail, f.job(id).State)
			}
			f.Advance(time.Minute)
		}
		f.must(f.operate(retireDev))
	})
}
