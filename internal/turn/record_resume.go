package turn

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// resume returns the steps of earlier attempts that a model goes on from, and records that it does. A program gets them
// from its journal instead.
func (w *Worker) resume(ctx context.Context, a *attempt) []events.TurnStep {
	t, r := a.turn, a.turn.recording
	traits := a.agent.Runner.Traits()
	switch {
	case !r.stored() || !traits.Resumes:
		return nil
	case traits.Journals:
		w.openJournal(ctx, a)
		return nil
	}

	earlier := w.earlierAttempts(ctx, a)
	p := steps.Resume(earlier, a.box.m.Tenure.Owner.NodeID())
	if n := len(p.Steps); n > 0 && p.Steps[n-1].Kind == events.StepAnswer && len(t.AlsoAnswered) > 0 {
		p.Steps = p.Steps[:n-1] // that answer has not seen the messages that this turn is to answer too
	}
	if len(p.Steps) > 0 {
		r.Add(events.TurnStep{Kind: events.StepResumed, From: p.From, Taken: len(p.Steps)})
	}
	r.Progress = p.Steps

	return p.Steps
}

// earlierAttempts returns those at the same work, oldest first. Without an answer from the stream there are none, and the turn
// starts again, knowing its calls.
func (w *Worker) earlierAttempts(ctx context.Context, a *attempt) []steps.Attempt {
	t, r := a.turn, a.turn.recording
	rerun := t.Attempt > 1 || a.continued
	var earlier []steps.Attempt // also of a first attempt: one that waited was refunded
	if err := r.records.read(ctx, rerun, func(ctx context.Context) (err error) {
		if !rerun && !t.RanBefore { // it can have only old records, of mail that was parked and has been sent again
			has, err := r.records.Reader.HasOther(ctx, t.Seat, t.Events[0].Conversation, t.WorkKey, t.Run)
			if err == nil && !has {
				return nil
			}
		}
		earlier, err = r.records.Reader.Work(ctx, t.Seat, t.Events[0].Conversation, t.WorkKey)
		return err
	}); err != nil {
		if rerun {
			a.logNotResumed(ctx, err)
		}
		return nil
	}

	return slices.DeleteFunc(earlier, func(e steps.Attempt) bool { return !t.sameWork(e) })
}

func (a *attempt) logNotResumed(ctx context.Context, err error) {
	if ctx.Err() == nil {
		a.log.Warn("turn_not_resumed", keyErr, err, "do", "nothing: the agent starts the turn again, and repeats none of its earlier calls")
	}
}

// sameWork reports whether another attempt had the same mail. Its ids alone do not say so: they can be used again once
// mail is parked, or its completion has expired.
func (t *Turn) sameWork(e steps.Attempt) bool {
	if e.Run == t.Run || e.Scope != t.Baggage.Scope || time.Since(e.Began) >= broker.CompletionsStay {
		return false
	}
	if t.Rerun != nil { // its mail has the id of a job, and may be too long for a step
		return true
	}

	return !slices.ContainsFunc(e.Steps, func(s events.TurnStep) bool {
		return s.Kind == events.StepMail && !slices.ContainsFunc(t.Events, func(has runner.TriggerEvent) bool { return has.Repeats(s.Input) })
	})
}

// unstepped returns the calls on record that the steps do not have with the same outcome. The model has read the
// others, so that it would mean a new call if it made one of them again. Where a row and a step differ, the row wins.
func unstepped(before []tool.Past, taken []events.TurnStep) []tool.Past {
	left := slices.Clone(before)
	for _, s := range taken {
		args, is := runner.ArgsObject(s.Input)
		if s.Kind != events.StepCall || !is {
			continue
		}
		same := tool.SameCall(s.Tool, args)
		if i := slices.IndexFunc(left, func(p tool.Past) bool { return !p.Approved && p.Same == same && string(p.Outcome) == s.Outcome }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		}
	}
	return left
}

// request returns what the agent is given.
func (t *Turn) request(taken []events.TurnStep) runner.Request {
	req := t.Request
	req.Before = unstepped(t.Before, taken)
	if r := t.Rerun; r != nil {
		req.WorkKey, req.Events, req.Resume = r.WorkKey, r.Events, r.Resume
		req.Attempt += r.Attempt
		req.Before = slices.DeleteFunc(t.repeatable(taken), func(p tool.Past) bool { return p.Outcome == events.CallRefused })
	}

	return req
}

// repeatable returns the calls that the attempt might repeat. A model takes over those whose results it has read in its steps.
func (t *Turn) repeatable(taken []events.TurnStep) []tool.Past {
	read := slices.DeleteFunc(slices.Clone(taken), func(s events.TurnStep) bool { return s.Outcome == string(events.CallUnknown) })
	before := slices.DeleteFunc(unstepped(t.Before, read), func(p tool.Past) bool { return p.Approved && len(t.Open) > 0 }) // Open has it, if it counts

	return slices.Concat(t.Open, before)
}

// countCalls has the kit count the calls among the steps that had reached it.
func countCalls(kit *tool.Kit, taken []events.TurnStep) {
	for _, s := range taken {
		_, found := kit.Find(s.Tool)
		if args, is := runner.ArgsObject(s.Input); s.Kind == events.StepCall && found && is && s.Refusal != string(errcode.OnRecord) {
			kit.Count(s.Tool, args)
		}
	}
}
