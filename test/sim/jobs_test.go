package sim_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/job/sandbox/sandboxtest"
	"github.com/seat-tenure/tenure/test/sim"
)

// person is the company's human role.
const person = "ada"

// jobKeys gives every seat a sandbox, and makes every third ask for approval before it sends mail.
func (w *world) jobKeys(seat string) string {
	if !w.upgraded() {
		return ""
	}
	keys := ", sandbox: {command: [simulated], provider: [simulated], timeout: 20s, keep: 10s, lost_after: 45s}"
	if slices.Index(w.script.Seats, seat)%3 == 1 {
		keys += ", approve: [send]"
	}
	return keys
}

// maybeSuspend ends some turns, resumes too, with a job. Before the upgrade that is refused. Once the faults
// are over it starts no more, because each can delay a seat's backlog by the sandbox's timeout.
func (a agent) maybeSuspend(ctx context.Context, req runner.Request, calls runner.Calls) (err error) {
	select {
	case <-a.p.w.plans.over:
		return nil
	default:
	}
	draw := drawFor(a.p.w.script.Seed, "job", req.Seat, req.Events[0].ID, req.Attempt)
	a.p.gate.wait()
	switch draw.IntN(24) {
	case 0:
		if !a.p.w.punctual(req.Seat) {
			err = a.call(ctx, calls, "j", "run_sandbox", fmt.Sprintf(`{"brief":"task %d"}`, draw.Int()))
		}
	case 1:
		err = a.call(ctx, calls, "j", tool.NameAsk, `{"to":"`+person+`","question":"Shall I?"}`)
	}
	if errors.Is(err, runner.ErrFenced) {
		return err
	}
	return nil
}

// runSandbox decides what a command does: it succeeds, fails, asks or never ends.
func runSandbox(l sandboxtest.Launch) (time.Duration, sandbox.Status) {
	draw := drawFor(0, l.Stdin)
	takes := time.Duration(draw.IntN(4000)) * time.Millisecond
	switch draw.IntN(12) {
	case 0:
		return time.Hour, sandbox.Status{}
	case 1, 2, 3:
		return takes, sandbox.Status{Question: "Which branch?"}
	}
	return takes, sandbox.Status{ExitCode: draw.IntN(2), Stdout: "result"}
}

// decideJobs has people decide about some of the open jobs. They repeat and contradict each other.
func (w *world) decideJobs() {
	for i, j := range w.judge.OpenJobs() {
		draw := drawFor(w.script.Seed, "decide", i, time.Now().UnixNano())
		verb := "answer"
		switch {
		case sim.InTeam(j.Handle):
			w.decidePayment(j)
			continue
		case draw.IntN(80) == 0 && (j.Taking == nil || j.Taking.Escalated): // a script says how long its takings last
			verb = "cancel"
		case j.Taking != nil:
			w.attend(j)
			continue
		case j.State != events.JobWaiting || draw.IntN(3) != 0:
			continue
		case j.Kind == events.JobApproval && isOrder(j.Tool): // it waits because it may be a repeat
			verb = "deny"
		case j.Kind == events.JobApproval:
			verb = []string{"approve", "approve", "deny"}[draw.IntN(3)]
		case draw.IntN(4) == 0:
			_, _ = w.f.Op.Send(w.ctx, events.Mail{
				Handle: j.Handle, Mailbox: events.Inbox, ID: fmt.Sprint(j.ID(), " answer ", j.Round), Type: events.TaskAssigned, Time: time.Now(),
				Sender: person, Conversation: j.Conversation, Data: []byte(`{"text":"by mail"}`),
			})
			continue
		}
		w.ask("decide", operation.DecideJob{ID: j.ID(), Verb: verb, Text: "yes", Launch: j.Sandbox.Launch, Admin: true})
	}
}
