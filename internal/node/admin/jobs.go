package admin

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	cmdJob = "job-decide"
	// decideTimeout is short, so that a caller who retries soon reaches the successor of a frozen holder.
	decideTimeout = 8 * time.Second
	// handoffWait is how long a decision is tried again while its seat changes hands.
	handoffWait = 4 * time.Second
)

// jobs finds any job of the fleet, and decides those of the seats that run here.
type jobs interface {
	Get(ctx context.Context, handle, id string) (job.Record, error)
	Decide(ctx context.Context, handle string, epoch uint64, d job.Decision) (position uint64, err error)
	// Intervene gives a conversation to a person, writes in it for her, or gives it back.
	Intervene(ctx context.Context, handle string, epoch uint64, in job.Intervention) (job.Intervened, error)
}

// decideJob takes a decision to the holder of the job's seat.
func (o *Operator) decideJob(ctx context.Context, by operation.Act, op operation.DecideJob) (graph.Done, error) {
	return outlastingHandoff(ctx, func() (graph.Done, error) { return o.decideJobOnce(ctx, by, op) })
}

// outlastingHandoff repeats a request while its seat changes hands, because the console and other callers of the API do
// not retry.
func outlastingHandoff(ctx context.Context, request func() (graph.Done, error)) (graph.Done, error) {
	for began := time.Now(); ; {
		done, err := request()
		if !errcode.Is(err, errcode.NoHolder, errcode.HolderUnavailable) || time.Since(began) >= handoffWait || !retry.Sleep(ctx, handoffWait/20) {
			return done, err
		}
	}
}

func (o *Operator) decideJobOnce(ctx context.Context, by operation.Act, op operation.DecideJob) (graph.Done, error) {
	j, err := o.Jobs.Get(ctx, "", op.ID)
	if err != nil {
		return graph.Done{}, err
	}
	d := job.Decision{
		ID: op.ID, Verb: job.Verb(op.Verb), Text: op.Text, Launch: op.Launch, By: by.Actor, Admin: op.Admin, Named: op.Named, Reason: by.Reason, DryRun: by.DryRun,
		ByNotice: op.ByNotice,
	}
	// Refusals and repeats need no holder.
	c, _ := o.Company()
	j.To, d.Deputies = approval.Decider(c, j), approval.Rights(c, j).Deputies
	_, changes, err := job.Decide(j, d, false, time.Now())
	if err != nil {
		return graph.Done{}, err
	}
	if !changes {
		info, err := o.Store.Stream(events.StreamMemories).Info(ctx)
		return graph.Done{Position: info.Last, Would: "change nothing: this decision is already recorded"}, err
	}
	done, err := o.recordOnHolder(ctx, by, cmdJob, busArgs{Handle: j.Handle, Job: &d})
	switch {
	case err == nil:
		done.Would = describeDecision(j, d.Verb)
	case errcode.Is(err, errcode.UnknownJob):
		// The log has a new job before its holder has the answer to the write. If the job was erased instead, the
		// next try does not find it.
		err = errcode.New(errcode.HolderUnavailable, "the holder of seat %q does not have job %s yet; repeat the decision", j.Handle, op.ID)
	}
	return done, err
}

// recordOnHolder has the holder of a seat change one of its jobs.
func (o *Operator) recordOnHolder(ctx context.Context, by operation.Act, name string, a busArgs) (graph.Done, error) {
	if by.DryRun {
		ctx = commands.DryRun(ctx)
	}
	holder, epoch, err := o.holder(ctx, a.Handle)
	if errcode.Of(err) != nil {
		err = errcode.New(errcode.NoHolder, "only a seat's holder records decisions, and %v", err)
	}
	if err != nil {
		return graph.Done{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, decideTimeout)
	defer cancel()
	a.Epoch = epoch
	done, err := o.on(ctx, holder.NodeID(), holder, name, by, a)
	switch {
	case err == nil || errors.Is(err, commands.ErrDryRun):
		return done, nil
	case errcode.Of(err) == nil || errcode.Is(err, errcode.NotHeld, errcode.OtherTenure, errcode.TooLate):
		err = errcode.New(errcode.HolderUnavailable, "node %q did not confirm the decision, but may have recorded it; repeat it: %v", holder.NodeID(), err)
	}
	return graph.Done{}, err
}

func (o *Operator) decideJobHere(ctx context.Context, _ operation.Act, a busArgs) (graph.Done, error) {
	if a.Job == nil {
		return graph.Done{}, errcode.New(errcode.Unreadable, "the command has no decision")
	}
	position, err := o.Jobs.Decide(ctx, a.Handle, a.Epoch, *a.Job)
	return graph.Done{Position: position}, err
}

func describeDecision(j job.Record, verb job.Verb) string {
	effect := "resume " + j.Handle
	switch {
	case verb == job.Approve:
		effect = fmt.Sprintf("call %s once, then %s", j.Tool, effect)
	case verb == job.Change:
		verb, effect = job.Approve, fmt.Sprintf("call %s once with the changed arguments, then %s", j.Tool, effect)
	case verb == job.Deny:
		effect += " without calling " + j.Tool
	case verb == job.Cancel && j.Sandbox.ID != "":
		effect = "delete its sandbox, and not " + effect
	case verb == job.Cancel:
		effect = "end it, and not " + effect
	case job.TimerNeedsRetry(j) && verb == job.Retry:
		effect += " when its time comes"
	case job.TimerNeedsRetry(j):
		effect = "keep the answer, and " + effect + " after a retry"
	case verb == job.Answer && job.TraitsOf(j.Kind).Launches:
		effect = "launch its command again"
	}
	return fmt.Sprintf("%s %s: %s", verb, j.ID(), effect)
}
