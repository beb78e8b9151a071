package turn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Limits of what is written after a turn.
const (
	recordFor = 30 * time.Second // one write
	// lastFor is the same once the inbox was told to end: all that is written after
	// a turn together must take less than a detach waits (AbandonFor), or a broker
	// that does not answer would look like a turn that does not end.
	lastFor = 2 * time.Second
	// electionFor outlasts the election of a leader (4 to 9 s).
	electionFor = 12 * time.Second
)

// beating is the key of a step's watchdog.Beat in its context.
type beating struct{}

// expect tells the watchdog how long the action may take from now.
func expect(ctx context.Context, d time.Duration) {
	if beat, watched := ctx.Value(beating{}).(watchdog.Beat); watched {
		beat.Waits(d)
	}
}

// outlast returns a context for one write after a turn. It lasts a little longer than
// the inbox: the turn has had its effects, and its record should not be lost. Some writes are tried until
// the log takes them, so each try tells the watchdog that the inbox is not stuck.
func outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	expect(ctx, stepFor)
	writing, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordFor)
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(lastFor, cancel) })
	return writing, func() { stop(); cancel() }
}

// attempt is one attempt at a turn, from its admission to its settlement.
type attempt struct {
	box       *mailbox
	batch     batch
	todo      []trigger // those of the batch that need the turn
	due       DueJob    // that it resumes; nil for none
	cuts      int       // how often the mail was cut short before
	agent     Agent
	continued bool       // it takes up a turn that was cut off
	underWay  []underWay // if there are any, it must not act
	turn      *Turn
	jobs      JobAttempt // nil without Worker.Jobs
	log       *slog.Logger

	// Set by work.
	reply     runner.Reply // the agent's own
	err       error
	wait      *runner.WaitError // in err
	ran       bool              // the agent was started
	reached   bool              // a call reached outside, or may have
	calls     []tool.Past       // that reached outside
	open      []tool.Past       // see TurnEnd
	closed    []tool.Past
	final     json.RawMessage // the reply of the completion; nil unless the turn is done
	next      string          // see events.TurnCompleted
	suspended bool
	moved     bool // it was ended for a move
	awaited   bool // it was ended at a call that would act; see underWay

	// Set by finish.
	c        events.TurnCompleted
	recorded bool
}

// run does the turn that the attempt record admitted.
func (w *Worker) run(ctx context.Context, a *attempt) disposition {
	w.started(a.turn)
	a.log.Info(logTurnStarted, "attempt", a.turn.Attempt, "type", a.todo[0].mail.Type)
	running, flight := a.box.gate.begin(ctx, a)
	defer a.box.gate.land(flight)
	if w.erased(a.todo[0].mail.Handle, flight.mail, flight.chains) { // since the mail was read; from now on an erasure finds the flight
		flight.over(runner.ErrStoppedByPerson)
		return w.finishErased(ctx, a)
	}
	w.blankErased(a.turn)
	a.tellUnderWay()
	if w.Jobs != nil {
		begin := w.Jobs.Begin
		if a.due != nil {
			begin = a.due.Resume
		}
		a.jobs = begin(a.turn)
		defer func() { a.jobs.Close(a.recorded, a.failure()) }()
	}
	w.work(w.startRecord(running, a.turn, a.box.m.Tenure.Owner), a)
	flight.over(a.err)
	a.box.leftover = flight.left != nil
	if w.erased(a.todo[0].mail.Handle, flight.mail, flight.chains) {
		return w.finishErased(ctx, a)
	}
	if w.wasTaken(a) {
		return w.finishTaken(ctx, a)
	}
	o := outcomeOf(a.result(context.Cause(ctx)))
	w.endRecord(ctx, a, o)
	return w.finish(ctx, a, o)
}

// result sums up the attempt. cause is why the loop ended it, if it did.
func (a *attempt) result(cause error) result {
	_, panics := errors.AsType[*runner.PanicError](a.err)
	acted := a.reached || a.agent.Acts && a.ran
	if errors.As(a.err, &a.wait) { // calls are on record, so the next attempt does not repeat them
		acted = a.agent.Acts && a.ran && !a.wait.Harmless
	}
	return result{
		Obsolete: errors.Is(a.err, ErrJobEnded), Replied: a.final != nil, Suspended: a.suspended, Resumed: a.due != nil,
		Stopped: errors.Is(a.err, runner.ErrStoppedByPerson), Panicked: panics, Unsafe: acted && !a.agent.Again,
		Declined: a.declined(), TooLong: a.tooLong(), Reached: a.reached || len(a.turn.Before) > 0,
		Preempted: errors.Is(cause, errMadeWay), Fenced: errors.Is(a.err, runner.ErrFenced) || cause != nil,
		Continues: a.continues(), Moved: a.moved && cause == nil, Awaited: a.awaited && cause == nil,
		Waits: a.wait != nil, Exhausted: a.wait != nil && a.wait.Limit > 0 && a.cuts+1 >= a.wait.Limit,
	}
}

// work prepares the turn, runs the agent, and notes in a what came of it.
func (w *Worker) work(ctx context.Context, a *attempt) {
	defer func() {
		switch p := recover().(type) {
		case nil:
			return
		case *runner.PanicError: // on another goroutine of the runner
			a.err = p
		default:
			a.err = &runner.PanicError{Value: p, Stack: debug.Stack()}
		}
		a.final, a.next, a.suspended = nil, "", false
	}()
	var reply runner.Reply
	if w.trace == nil {
		reply, a.err = w.prepareAndInvoke(ctx, a)
	} else {
		reply, a.err = w.trace(ctx, a.turn, func(ctx context.Context) (runner.Reply, error) { return w.prepareAndInvoke(ctx, a) })
	}
	a.final, a.turn.Did = reply.JSON, reply.Did
	if a.suspended { // a fence or a stop before the job is stored creates none
		if err := cmp.Or(w.fence(a.turn), context.Cause(ctx)); err != nil {
			a.err, a.final, a.next, a.suspended = err, nil, "", false
		}
	}
	if a.err == nil {
		return
	}
	switch lost := w.fence(a.turn); {
	case errors.Is(context.Cause(ctx), runner.ErrStoppedByPerson):
		a.err = stopped(lost, a.err)
	case lost != nil && !errors.Is(lost, runner.ErrStoppedByPerson) && a.ran: // its program ends with the lease, before the node notices
		a.err = fmt.Errorf("%w: %w", lost, a.err)
	case lost == nil:
		a.moved = errors.Is(a.err, errMoved) || errors.Is(context.Cause(ctx), errMoved)
	}
}

// prepareAndInvoke runs the agent inside the worker's wrappers, which see the prepared turn.
func (w *Worker) prepareAndInvoke(ctx context.Context, a *attempt) (runner.Reply, error) {
	err := w.prepare(ctx, a)
	if err == nil {
		err = w.checkTaken(a.turn)
	}

	a.recordInput(tracing.SampledID(ctx))
	if err != nil {
		return runner.Reply{}, err
	}

	expect(ctx, stepFor+longest(a.agent.Runner))
	w.openDocuments(ctx, a.turn)
	run := func(ctx context.Context) (runner.Reply, error) { return w.invoke(ctx, a) }
	for _, around := range slices.Backward(w.Around) {
		next := run
		run = func(ctx context.Context) (runner.Reply, error) { return around(ctx, a.turn, next) }
	}
	return run(ctx)
}

// prepare gives the turn its tools, and what it resumes from.
func (w *Worker) prepare(ctx context.Context, a *attempt) error {
	t, limit := a.turn, max(longest(a.agent.Runner), time.Minute)
	expect(ctx, stepFor+limit)
	t.Journals = t.recording.stored() && a.agent.Runner.Traits().Journals
	if w.Tools != nil {
		t.Tools = w.Tools(ctx, t.Seat)
	}
	if err := w.fence(t); err != nil || a.jobs == nil {
		return err
	}
	if a.due != nil { // a move between spending an approval and making its call would lose the call
		if err := t.flight.beginCall(); err != nil {
			return err
		}
		defer t.flight.endCall(false)
	}
	opening, cancel := context.WithTimeout(ctx, limit+recordFor) // leaves time to store that a call timed out
	defer cancel()
	return a.jobs.Open(opening, func(name string, args json.RawMessage) (tool.Past, error) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		return w.callApproved(ctx, a, name, args)
	})
}

// ApprovedRun ends the name of a run that makes an approved call.
const ApprovedRun = "-approved"

// callApproved makes a call that a person approved. It is a run of its own, so that it does not count as an
// effect of the agent's (B4).
func (w *Worker) callApproved(ctx context.Context, a *attempt, name string, args json.RawMessage) (tool.Past, error) {
	t := *a.turn
	t.Run += ApprovedRun
	calls, err := w.callsOf(a, &t, nil)
	if err != nil {
		return tool.Past{}, err
	}
	calls.unlessTaken = nil // a person wants this call, whoever has the conversation
	began := time.Now()
	called, _ := calls.tools.Find(name)
	verdict, value, err := underRules(ctx, a.jobs, called, args, true, func(ctx context.Context, v rules.Verdict) (json.RawMessage, error) {
		return calls.Call(ctx, "", name, v.Args)
	})
	if errors.As(err, new(*job.UnsentError)) { // no step: a later attempt makes the call
		return tool.Past{}, err
	}

	step := runner.CallStep(began, "", name, args, value, err)
	step.Approved, step.Rule = true, verdict.Rule
	if a.jobs != nil {
		step.Approval = a.jobs.Approval()
	}
	steps.From(ctx).Add(step)
	past := tool.Past{Tool: name, Args: args, At: t.Began, Outcome: runner.CallOutcome(err), Value: value, Approved: true}
	if err != nil {
		past.Why = err.Error()
	}
	if errors.Is(err, runner.ErrFenced) {
		return past, err
	}
	return past, nil
}

func (w *Worker) callsOf(a *attempt, t *Turn, before []tool.Past) (*fencedCalls, error) {
	caller := t.Caller()
	tools, err := tool.NewKit(caller, t.Tools)
	return &fencedCalls{
		jobs: a.jobs, log: a.log, health: w.Hooks.Health,
		fence: func() error { return w.fence(t) }, unlessTaken: w.unlessTaken(t), tools: tools, turn: t,
		earlier: tool.NewEarlier(caller, before, t.Wording), memory: w.Memory, called: w.called, outliving: w.outliving(a, t),
		underWay: a.underWay,
	}, err
}

// invoke runs the agent. If it asks a seat or for a job, the reply says so, whatever the agent does afterwards.
func (w *Worker) invoke(ctx context.Context, a *attempt) (reply runner.Reply, err error) {
	t := a.turn
	t.dropKnownToJob()
	taken := w.resume(ctx, a)
	req := t.request(taken)
	fenced, err := w.callsOf(a, t, t.repeatable(taken))
	if err != nil {
		return runner.Reply{}, err
	}
	countCalls(fenced.tools, taken)
	calls := &asking{fenced: fenced, tools: fenced.tools, jobs: a.jobs, recorder: steps.From(ctx), journal: t.Journal, flight: t.flight}
	defer func() {
		a.reached = fenced.reached()
		a.calls = fenced.made()
		t.Called = fenced.tools.Called()
		a.open, a.closed = fenced.repeatable()
		a.agent.Acts = a.agent.Acts || calls.acted.Load()
	}()

	if !calls.askedBefore(ctx, t.callsForAllMail()) {
		if err := w.fence(t); err != nil { // the reads since prepare can outlast the lease
			return runner.Reply{}, err
		}

		a.ran = true // also if it panics
		a.reply, err = a.agent.Runner.Run(ctx, req, calls)
		a.ran = !errors.Is(err, runner.ErrNotStarted)
	}
	if t.Journal.Astray() {
		return runner.Reply{}, astray(t.Journal)
	}

	reply = a.reply
	a.next, a.suspended = calls.end(t, &reply)
	if errors.Is(err, runner.ErrAsked) {
		err = nil
	}
	if a.awaited = fenced.awaited.Load() && a.next == ""; a.awaited { // whatever the agent has made of that, its work is not done
		return runner.Reply{}, cmp.Or(err, errAwaitsCall)
	}

	return reply, err
}

// fence returns an ErrFenced if the turn may do nothing more.
func (w *Worker) fence(t *Turn) error {
	err := w.Admission.Fence(t.Seat, t.Epoch)
	if stopped := (interface{ StoppedByPerson() })(nil); errors.As(err, &stopped) {
		return fmt.Errorf("%w: %w: %w", runner.ErrFenced, runner.ErrStoppedByPerson, err)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", runner.ErrFenced, err)
	}
	if t.flight == nil {
		return nil
	}

	halted := t.flight.halted.Load()
	cancelled, err := w.stopIfCancelled(t.flight)
	if err != nil && !halted {
		return fmt.Errorf("%w: %w", runner.ErrFenced, err)
	}
	if halted || cancelled {
		return fmt.Errorf("%w: %w", runner.ErrFenced, runner.ErrStoppedByPerson)
	}

	return nil
}

// stopped is the error of a run that a person ended. That the seat moved counts more: then the
// successor is entitled to the work (F4, F5).
func stopped(fence, err error) error {
	switch {
	case fence != nil && !errors.Is(fence, runner.ErrStoppedByPerson):
		return fence
	case errors.Is(err, runner.ErrStoppedByPerson):
		return err
	}
	return fmt.Errorf("%w: %w", runner.ErrStoppedByPerson, err)
}
