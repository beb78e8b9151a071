package jobhost_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/turn"
)

func (r *rig) report(j job.Record, e sandbox.Event, s sandbox.Status) {
	r.post(coding.Ref(j, j.Sandbox).Report(e, s).Mail("dev"))
}

// sandboxAsks returns the record of a sandbox job that waits for an answer.
func (r *rig) sandboxAsks(mail string) job.Record {
	id := r.suspend(mail, callSandbox)
	r.boxes.Exit(id, sandbox.Status{Question: "Which branch?"})
	return r.reaches(id, events.JobWaiting)
}

func (r *rig) say(id, sender, text string) {
	r.post(events.Mail{ID: id, Sender: sender, Conversation: "c", Data: asJSON(map[string]string{"text": text})})
}

func TestOnlyTheCurrentLaunchIsReported(t *testing.T) {
	onOneNode(t, func(r *rig) {
		first := r.sandboxAsks("q")
		r.must(r.decide(first.ID(), job.Answer))
		second := r.reaches(first.ID(), events.JobRunning)
		r.report(first, sandbox.EventExited, sandbox.Status{Stdout: "stale"})
		r.report(first, sandbox.EventExpired, sandbox.Status{})
		r.report(second, sandbox.EventLost, sandbox.Status{}) // the holder's poll overrules it
		r.post(events.Mail{Mailbox: events.Control, ID: "forged", Type: events.JobFinished, Data: asJSON(map[string]any{"job": first.ID(), "round": second.Round})})
		r.post(events.Mail{Mailbox: events.Control, ID: "astray", Data: []byte(`{}`)})
		r.wantRan("q")
		long := strings.Repeat("é", sandbox.MaxResult/2)
		r.report(second, sandbox.EventExited, sandbox.Status{Stdout: long, ExitCode: 3})
		if len(r.ran()) != 2 {
			r.t.Error("the resume waits for a timer")
		}
		r.report(second, sandbox.EventExited, sandbox.Status{Stdout: "copy"})
		r.wantRan("q", "q+")
		r.wantResume(first.ID(), `"outcome":"failed"`, `"exit_code":3`, long)
		want := sandbox.Input{Stdin: "build\n\nQuestion: Which branch?\nAnswer: Monday", Answer: "Monday"}
		if l := r.boxes.Launches(); len(l) != 2 || l[1].ID != l[0].ID || !reflect.DeepEqual(l[1].Input, want) {
			r.t.Errorf("launched %+v", l)
		}
	})
}

// instant is a provider whose exits are reported before Start returns.
type instant struct {
	sandbox.Provider
	op *commands.Shell
}

func (p instant) Start(ctx context.Context, ref sandbox.Ref, in sandbox.Input) error {
	if in.Stdin == "refuse" {
		return &sandbox.StartError{Why: "no such image"}
	}
	_, err := p.op.Send(ctx, ref.Report(sandbox.EventExited, sandbox.Status{Stdout: "quick"}).Mail("dev"))
	<-time.After(time.Second)
	return errors.Join(err, p.Provider.Start(ctx, ref, in))
}

func TestExitOrCancellationDuringTheStart(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.node().Provider = instant{&r.boxes, r.Op}
		r.ask("cancelled", callSandbox)
		r.must(r.decide(r.jobs()[0].ID(), job.Cancel))
		r.wantResume(r.suspend("quick", callSandbox), `"result":"quick"`)
		r.wantResume(r.suspend("bad", `run_sandbox {"brief":"refuse"}`), `"outcome":"failed"`, "no such image")
		r.wantRan("cancelled", "quick", "quick+", "bad", "bad+")
		if answers, _ := r.atBank(); len(r.boxes.Live()) > 0 || len(answers) != 3 || string(answers[0].Data) != `{"failed":"cancelled by ada: test"}` {
			r.t.Errorf("left %+v, answered %+v", r.boxes.Live(), answers)
		}
	})
}

func TestApproveAndDenyAtOnce(t *testing.T) {
	onOneNode(t, func(r *rig) {
		made := 0
		for i := range 6 {
			id := r.suspend(fmt.Sprint("q", i), callPay)
			r.say(fmt.Sprint("yes", i), "ada", "approve")
			verbs, errs := []job.Verb{job.Approve, job.Deny}, make([]error, 4)
			var deciding sync.WaitGroup
			for k := range errs {
				deciding.Go(func() { _, errs[k] = r.decide(id, verbs[(i+k)%2]) })
			}
			deciding.Wait()
			j := r.reaches(id, events.JobEnded)
			for k, err := range errs {
				if won := j.Approved == (verbs[(i+k)%2] == job.Approve); won && err != nil || !won && !errcode.Is(err, errcode.AlreadyDecided) {
					r.t.Errorf("%s of a job that is %s: %v", verbs[(i+k)%2], j.Outcome, err)
				}
			}
			if j.Approved {
				made++
			}
			r.wantResume(id, `"by":"ada"`, `"args":{"data":{"eur":9007199254740993},"to":"bank"}`)
		}
		_, payments := r.atBank()
		if len(payments) != made || slices.ContainsFunc(payments, func(m events.Mail) bool { return string(m.Data) != `{"eur":9007199254740993}` }) {
			r.t.Errorf("%d approvals led to %+v", made, payments)
		}
	})
}

func TestMailAnswersTheOldestQuestion(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.onTurn(func(context.Context, runner.Request, runner.Calls) error { <-time.After(time.Second); return nil })
		r.ask("q1", callAsk)
		r.say("early", "ada", "sent before the question")
		r.wantRan("q1", "early")
		one, two := r.jobs()[0].ID(), r.suspend("q2", callAsk)
		r.say("other", "bob", "not asked")
		r.say("long", "ada", strings.Repeat("x", job.MaxText+1))
		r.wantRan("q1", "early", "q2", "other", "long")
		r.say("a1", "ada", "Monday")
		r.say("a1", "ada", "Monday") // a copy must not answer the second question
		r.wantResume(one, `"reply":"Monday"`, `"by":"ada"`, `"question":"Which day?"`)
		r.takeOver()
		r.say("a1", "ada", "Monday")
		holder := r.suspend("q3", callSandbox)
		r.post(events.Mail{ID: "a2", Sender: "ada", Conversation: "c", Data: []byte(`{"day":2}`)})
		r.reaches(two, events.JobReady) // although the seat is held
		r.must(r.decide(holder, job.Cancel))
		r.wantResume(two, `"reply":"{\"day\":2}"`)
		r.wantRan("q1", "early", "q2", "other", "long", "q1+", "q3", "q2+")
		if c := r.completion("a1"); string(c.Reply) != string(job.Reply(one)) {
			r.t.Errorf("the answer completed with %s", c.Reply)
		}
	})
}

func TestPauseHoldsResumesAndLaunches(t *testing.T) {
	onOneNode(t, func(r *rig) {
		asking, approval, running := r.sandboxAsks("q1").ID(), r.suspend("q2", callPay), r.suspend("q3", callSandbox)
		r.must(r.operate(operation.PauseSeat{Handle: "dev", StopTurn: true}))
		synctest.Wait()
		r.boxes.Exit(running, sandbox.Status{})
		r.must(r.decide(approval, job.Approve))
		r.reaches(running, events.JobReady)
		r.must(r.decide(asking, job.Answer))
		r.takeOver()
		r.wantRan("q1", "q2", "q3")
		if _, payments := r.atBank(); len(payments) > 0 || len(r.boxes.Launches()) != 2 {
			r.t.Errorf("a paused seat sent %+v and launched %+v", payments, r.boxes.Launches())
		}
		r.must(r.operate(operation.ResumeSeat{Handle: "dev"}))
		r.wantRan("q1", "q2", "q3", "q3+", "q2+")
		r.reaches(asking, events.JobRunning)
	})
}

func TestAnswerAfterKeepReseeds(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.sandboxAsks("q").ID()
		r.Advance(6 * time.Minute)
		if live := r.boxes.Live(); len(live) > 0 {
			r.t.Errorf("kept %+v", live)
		}
		r.say("a", "ada", "main")
		if l := r.boxes.Launches(); len(l) != 2 || l[1].ID == l[0].ID || !l[1].Reseeded || l[1].Launch != 2 {
			r.t.Errorf("launched %+v", l)
		}
		r.Advance(20 * time.Minute)
		r.wantResume(id, `"outcome":"timeout"`)
	})
}

func onResume(do func(context.Context, runner.Calls) error) func(context.Context, runner.Request, runner.Calls) error {
	return func(ctx context.Context, req runner.Request, calls runner.Calls) error {
		if req.Resume == nil {
			return nil
		}
		return do(ctx, calls)
	}
}

func TestFailingResumeGetsStuck(t *testing.T) {
	withRig(t, 5*time.Minute, func(r *rig) {
		r.takeOver()
		r.onTurn(onResume(func(context.Context, runner.Calls) error { return errors.New("no model") }))
		approval, run := r.suspend("q1", callPay), r.suspend("q2", callSandbox)
		r.must(r.decide(approval, job.Approve))
		r.ask("m")
		r.boxes.Exit(run, sandbox.Status{})
		if r.completion("m"); r.job(run).State != events.JobResuming || r.job(run).Failure != "no model" {
			r.t.Errorf("mail waited until the job was %+v", r.job(run))
		}
		r.reaches(run, events.JobStuck)
		if j := r.reaches(approval, events.JobStuck); len(r.ran()) != 3+2*runner.MaxAttempts || !strings.Contains(j.Failure, "no model") {
			r.t.Errorf("stuck after %d turns, because %q", len(r.ran()), j.Failure)
		}
		r.onTurn(nil)
		r.must(r.decide(approval, job.Retry))
		r.wantResume(approval, `"outcome":"made"`)
		if answers, payments := r.atBank(); len(payments) != 1 || len(answers) != 2 {
			r.t.Errorf("sent %+v and %+v", answers, payments)
		}
	})
}

func TestResumeThatMustNotRepeat(t *testing.T) {
	for name, c := range map[string]struct {
		do  func(context.Context, runner.Calls) error
		end events.JobEnd
	}{
		"broke": {func(ctx context.Context, c runner.Calls) error {
			return errors.Join(makeCall(ctx, c, callPay), errors.New("broke"))
		}, events.JobBroke},
		"panicked": {func(context.Context, runner.Calls) error { panic("boom") }, events.JobBroke},
		"stopped": {func(ctx context.Context, c runner.Calls) error {
			_ = makeCall(ctx, c, callSandbox) // a stop before the write creates no job
			<-ctx.Done()
			return context.Cause(ctx)
		}, events.JobCancelled},
	} {
		t.Run(name, func(t *testing.T) {
			withRig(t, 15*time.Second, func(r *rig) {
				r.apply(strings.Replace(rigCompany, "    approve: [send]\n", "", 1))
				r.takeOver()
				r.onTurn(onResume(c.do))
				id := r.suspend("q", callAsk)
				r.say("a", "ada", "Monday")
				if name == "stopped" {
					if _, err := r.decide(id, job.Cancel); !errcode.Is(err, errcode.TurnRunning) {
						r.t.Errorf("cancel during the resume: %v", err)
					}
					r.must(r.operate(operation.PauseSeat{Handle: "dev", StopTurn: true}))
				}
				j := r.reaches(id, events.JobEnded)
				r.takeOver()
				r.wantRan("q", "q+")
				if answers, _ := r.atBank(); j.End != c.end || len(r.jobs()) != 1 || len(answers) != 1 || !strings.Contains(string(answers[0].Data), name) {
					r.t.Errorf("jobs %+v; the asker got %+v", r.jobs(), answers)
				}
			})
		})
	}
}

func TestLaunchBesideAnUnfinishedAttempt(t *testing.T) {
	onOneNode(t, func(r *rig) {
		id := r.sandboxAsks("q").ID()
		r.onTurn(func(ctx context.Context, _ runner.Request, _ runner.Calls) error { <-ctx.Done(); return ctx.Err() })
		r.ask("cut")
		r.must(r.decide(id, job.Answer))
		synctest.Wait()
		r.onTurn(nil)
		r.takeOver()
		r.reaches(id, events.JobRunning)
		r.wantRan("q", "cut") // time passes only if the loop blocks
		r.boxes.Exit(id, sandbox.Status{})
		r.Advance(r.TTL)
		r.wantRan("q", "cut", "q+", "cut")
	})
}

func TestExitGetsPastHeldResumes(t *testing.T) {
	held := 110
	if os.Getenv("TENURE_CASES") == "full" {
		held = job.MaxOpen - 1
	}
	onOneNode(t, func(r *rig) {
		ids := make([]string, held)
		for i := range ids {
			ids[i] = r.suspend(fmt.Sprint("q", i), callAsk)
		}
		run := r.sandboxAsks("run").ID()
		if held == job.MaxOpen-1 {
			if r.ask("over", callAsk); !strings.Contains(string(r.completion("over").Reply), "500 open jobs") {
				r.t.Error("a job beyond the limit was accepted")
			}
		}
		r.must(r.decide(run, job.Answer))
		r.reaches(run, events.JobRunning)
		before := len(r.ran())
		for _, id := range ids {
			r.must(r.decide(id, job.Answer))
		}
		r.takeOver()
		r.boxes.Exit(run, sandbox.Status{})
		r.Advance(3 * r.TTL)
		if got := r.ran()[before:]; len(got) != held+1 || got[0] != "run+" {
			r.t.Errorf("resumed %q", got)
		}
		if kept, parts := len(r.jobs()), r.count(events.StreamMemories, r.Subjects.JobPart("*", "*", "*")); kept != 100 || parts != 0 {
			r.t.Errorf("%d ended jobs and %d parts are kept", kept, parts)
		}
	})
}

func TestWorkKeepsItsContextThroughAsksAndJobs(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(unguarded)
		r.takeOver()
		baggage := events.Baggage{Scope: "sender:chat:ines", ReplyTo: "nowhere", Chain: "chain", Hops: 2}
		r.post(events.Mail{ID: "m", Sender: "chat:ines", Baggage: baggage, Data: asJSON([]string{callSandbox, `ask {"to":"bank","question":"Paid?"}`, callAsk})})
		first := r.jobs()[0].ID()
		r.boxes.Exit(first, sandbox.Status{Stdout: "built"})
		r.reaches(first, events.JobEnded)
		r.takeOver()
		_, asked := r.atBank()
		if len(asked) != 1 || asked[0].Baggage != baggage.Forward() || asked[0].Conversation != first {
			r.t.Fatalf("asked %+v", asked)
		}
		r.must(nil, turn.Answer("bank", asked[0].Answers(), asked[0].Baggage, events.TurnCompleted{Reply: []byte(`"yes"`)}, func(m events.Mail, _ events.OpenQuestion) error {
			r.post(m)
			return nil
		}))
		r.post(events.Mail{ID: "a", Sender: "ada", Conversation: first, Data: []byte(`1`)})
		r.wantRan("m", "m+", "m+", "m+")
		baggage.Hops += 2
		last := r.requests()[3]
		if last.Baggage != baggage || last.Events[0].Sender != "chat:ines" || len(last.Resume.Calls) != 1 || len(last.Resume.Results) != 2 || len(last.Before) != 0 {
			r.t.Errorf("the last turn has %+v and %+v", last, last.Resume)
		}
		if rows, parts := r.count(events.StreamMemories, r.Subjects.Job("dev", "*")), r.count(events.StreamMemories, r.Subjects.JobPart("*", "*", "*")); rows != 2 || parts != 0 {
			r.t.Errorf("%d records and %d parts are left, want the two jobs", rows, parts)
		}
	})
}

func TestCallsThatCreateNoJob(t *testing.T) {
	onOneNode(t, func(r *rig) {
		long := strings.Repeat("x", job.MaxText+1)
		for i, call := range []string{`run_sandbox {}`, `run_sandbox {"breif":"x"}`, `run_sandbox {"brief":"` + long + `"}`, `ask {"to":"ada","question":" "}`, `send {"to":"` + long + `"}`, `send []`} {
			r.ask(fmt.Sprint(i), call)
			if got := string(r.completion(fmt.Sprint(i)).Reply); !strings.Contains(got, "refused") {
				r.t.Errorf("%.40s: got %.200s", call, got)
			}
		}
		r.onTurn(func(ctx context.Context, _ runner.Request, calls runner.Calls) error {
			var calling sync.WaitGroup
			for range 4 {
				calling.Go(func() { _ = makeCall(ctx, calls, callAsk) })
			}
			calling.Wait()
			return makeCall(ctx, calls, callSandbox) // refused, so the agent fails
		})
		id := r.suspend("q")
		r.onTurn(nil)
		r.say("a", "ada", "Monday")
		r.wantResume(id, "answered")
		if state := r.requests()[7].Resume.State; len(r.jobs()) != 1 || string(state) != "null" {
			r.t.Errorf("%d jobs, and the state is %s", len(r.jobs()), state)
		}
	})
}

func TestForgettingATurnErasesItsEndedJobs(t *testing.T) {
	onOneNode(t, func(r *rig) {
		ended := r.suspend("q", `ask {"to":"ada","question":"`+strings.Repeat("secret ", 500)+`"}`, callPay)
		r.must(r.decide(ended, job.Answer))
		j := r.reaches(ended, events.JobEnded)
		done, err := r.operate(operation.ForgetMemory{Handle: "dev", Row: events.NewRowID(events.KindEpisode, turn.WorkKey([]string{"q"}))})
		r.must(nil, err)
		if left := r.jobs(); len(left) != 1 || !strings.Contains(done.Copies[0], j.Next) || r.count(events.StreamMemories, r.Subjects.JobPart("dev", j.Key, "*")) > 0 {
			r.t.Errorf("left %+v, with copies %q", left, done.Copies)
		}
		r.must(r.decide(j.Next, job.Deny))
		r.wantResume(j.Next, `"outcome":"denied"`, `"why":"test"`)
	})
}

func TestLearningDropsOnlyAbandonedParts(t *testing.T) {
	withRig(t, 5*time.Minute, func(r *rig) {
		abandoned := events.JobPartStored{Handle: "dev", Key: events.RowKey("none"), Data: []byte("x")}
		r.must(nil, r.Op.StoreJobPart(r.t.Context(), commands.Tenure{}, abandoned))
		r.takeOver()
		id := r.suspend("q", callAsk)
		r.node().kill()
		r.Advance(25 * time.Hour)
		r.takeOver()
		r.until("the part is gone", func() bool { return r.count(events.StreamMemories, r.Subjects.JobPart("dev", abandoned.Key, "*")) == 0 })
		r.must(r.decide(id, job.Answer))
		r.wantResume(id, "Monday")
	})
}

func TestResumeSeesOnlyItsScope(t *testing.T) {
	withRig(t, 15*time.Second, func(r *rig) {
		r.apply(rigCompany + "    memory: {scope: sender}\n")
		r.takeOver()
		r.onTurn(func(ctx context.Context, req runner.Request, calls runner.Calls) error {
			if req.Resume == nil {
				return makeCall(ctx, calls, `remember {"text":"The door code is code-of-`+req.Events[0].ID+`"}`)
			}
			found, err := calls.Call(ctx, "1", "recall", []byte(`{"query":"door code"}`))
			own, read := "code-of-"+req.Resume.Events[0].ID, string(found)+string(req.Memory())
			if n := strings.Count(read, own); n == 0 || n != strings.Count(read, "code-of-") {
				r.t.Errorf("want only %s in %s", own, read)
			}
			return err
		})
		for _, customer := range []string{"ines", "omar"} {
			r.post(events.Mail{ID: customer, Sender: "chat:" + customer, Conversation: "c", Data: asJSON([]string{callAsk})})
		}
		r.takeOver()
		r.say("a1", "ada", "Tell them the door code")
		r.say("a2", "ada", "Tell them the door code")
		r.wantRan("ines", "omar", "ines+", "omar+")
	})
}

func TestApproveEntryWithoutAToolRefusesTheSeat(t *testing.T) {
	onOneNode(t, func(r *rig) {
		r.apply(strings.Replace(rigCompany, "[send]", "[sned]", 1))
		r.Advance(r.TTL)
		r.ask("q", callPay)
		r.wantRan()
		if held := r.node().Held(); len(held) > 0 || !strings.Contains(r.node().Log.String(), "matches no tool") {
			r.t.Errorf("it holds %q", held)
		}
		r.apply(rigCompany)
		if c := r.completion("q"); c.Attempts != 1 || len(r.jobs()) != 1 {
			r.t.Errorf("completed as %+v", c)
		}
	})
}
