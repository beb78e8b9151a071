package explain

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// attemptsOf lists a turn's attempts by epoch: those with steps, and those that only other records tell of.
func attemptsOf(f WorkFacts, t TurnFacts) []ExplainedAttempt {
	all := []ExplainedAttempt{}
	for _, a := range t.Attempts {
		all = append(all, recordedAttempt(a, t.Attempts))
	}
	// of returns the newest attempt of an epoch, and adds one if there is none.
	of := func(epoch uint64) (_ *ExplainedAttempt, added bool) {
		for i, a := range slices.Backward(all) {
			if a.Epoch == uint(epoch) {
				return &all[i], false
			}
		}
		all = append(all, ExplainedAttempt{Node: text(f.tenure(t.Handle, epoch).NodeID()), Epoch: uint(epoch), Models: []string{}, Calls: []ExplainedCall{}})
		return &all[len(all)-1], true
	}
	c := t.Completion
	// A job may write the completion in a later tenure than the turn's, and then it has no beginning.
	if c != nil && !t.neverRan() && (len(all) == 0 || c.Detail != nil && !c.Detail.Began.IsZero()) {
		if a, added := of(c.Epoch); added {
			if a.Node = text(c.Owner.NodeID()); c.Detail != nil {
				a.Began = stamped(c.Detail.Began)
			}
		}
	}
	for _, tried := range slices.Backward(t.tried()) {
		if a, added := of(tried.Epoch); added && tried.Why != "" {
			a.Outcome, a.Error = text(tried.End), text(tried.Why)
		}
	}
	stepped := map[[2]any]int{} // calls among the steps, by epoch and tool
	for _, a := range all {
		for _, call := range a.Calls {
			stepped[[2]any{uint64(a.Epoch), call.Tool}]++
		}
	}
	for _, call := range t.Remembered {
		key := [2]any{call.Epoch, call.Tool}
		if stepped[key]--; stepped[key] < 0 {
			a, _ := of(call.Epoch)
			a.Calls = append(a.Calls, ExplainedCall{Tool: call.Tool, Arguments: text(string(call.Args)), Outcome: string(call.Outcome), Error: text(call.Why)})
		}
	}
	slices.SortStableFunc(all, func(a, b ExplainedAttempt) int { return cmp.Compare(a.Epoch, b.Epoch) })
	nameApprover(all, f, t)
	return all
}

// tried lists the attempts that did not settle the mail.
func (t TurnFacts) tried() []events.Tried {
	switch c := t.Completion; {
	case c != nil && c.Detail != nil:
		return c.Detail.Retries
	case c == nil && t.Parked != nil:
		return t.Parked.History
	}
	return nil
}

func recordedAttempt(a steps.Attempt, all []steps.Attempt) ExplainedAttempt {
	out := ExplainedAttempt{Node: text(a.Owner.NodeID()), Epoch: uint(a.Epoch), Began: stamped(a.Began), Models: []string{}, Calls: []ExplainedCall{}}
	out.Version = text(a.Version())
	_, answered := a.Step(events.StepAnswer)
	for _, s := range a.Steps {
		// The instructions name the model that was configured, and a fallback may have answered.
		if s.Model != "" && !slices.Contains(out.Models, s.Model) && (s.Kind != events.StepInstructions || !answered) {
			out.Models = append(out.Models, s.Model)
		}
		switch s.Kind {
		case events.StepStarted:
			out.Revision = new(int64(s.Revision))
		case events.StepEnded:
			out.Outcome, out.Error = text(s.Outcome), text(s.Error)
		case events.StepDiverged:
			out.Diverged = text(s.Text)
		case events.StepOwnTool:
			out.OwnToolUses++
		case events.StepCall:
			s = steps.AsShown(all, steps.Call{TurnAttempt: a.TurnAttempt, Step: s})
			if s.Refusal == "" || !strings.HasPrefix(s.Error, "approval required") { // else the job tells of it
				out.Calls = append(out.Calls, ExplainedCall{
					Tool: s.Tool, Arguments: text(string(s.Input)), Outcome: s.Outcome, Error: text(s.Error),
					Approved: s.Approved, ApprovedBy: text(s.Approval.By), Approval: ApprovalOf(s.Approval),
				})
			}
		default:
		}
	}
	return out
}

// lacksVersion reports whether a program or a service has worked on an attempt, and no version of it is on record.
func lacksVersion(a steps.Attempt) bool {
	start, _ := a.Step(events.StepStarted)
	end, _ := a.End()
	called := slices.ContainsFunc(a.Steps, func(s events.TurnStep) bool { return s.Kind == events.StepCall && !s.Approved })
	onlyWaited := end.Outcome == "waiting" && !called // as for a service that could not be reached

	return start.Program && !onlyWaited && a.Version() == ""
}

// nameApprover credits the call that the job held which t resumes. The node makes it before the agent runs, so if its step is
// lost it is the first call of that tool.
func nameApprover(attempts []ExplainedAttempt, f WorkFacts, t TurnFacts) {
	j := f.job(t.Handle, outcome.JobResumedBy(t.ID))
	if j == nil {
		return
	}
	var spent bool
	var requested *string
	var approval *Approval
	for _, t := range f.Turns {
		if t.Job != nil && t.Job.ID() == j.ID {
			spent, requested = spent || t.Job.Spent, requestedOf(*t.Job)
			approval = ApprovalOf(t.Job.Approval())
		}
	}

	var first *ExplainedCall
	for _, a := range attempts {
		for i, call := range a.Calls {
			if call.Approved {
				a.Calls[i].ApprovedBy, a.Calls[i].Requested = j.By, requested
				a.Calls[i].Approval = cmp.Or(call.Approval, approval)
				return
			}
			if first == nil && j.Tool != nil && call.Tool == *j.Tool {
				first = &a.Calls[i]
			}
		}
	}
	if first != nil && (spent || j.Outcome != nil && *j.Outcome == string(events.JobMade)) {
		first.Approved, first.ApprovedBy, first.Requested = true, j.By, requested
		first.Approval = approval
	}
}

// requestedOf returns the arguments that an approver has replaced, or nil. Long ones are not in the job's record.
func requestedOf(j events.JobRecorded) *string {
	if len(j.Requested.Parts) > 0 {
		return new("…")
	}
	return text(string(j.Requested.Bytes))
}

// ApprovalOf returns a decision as the API has it; nil for the zero one.
func ApprovalOf(a events.Approval) *Approval {
	if a.Job == "" {
		return nil
	}
	out := &Approval{Job: a.Job, By: a.By, At: stamped(a.At), Access: text(a.Access), Changed: a.Changed}
	if a.Revision > 0 {
		out.Revision = new(int64(a.Revision))
	}
	return out
}

// approval returns the copy of a decision that the turn's steps have, or the zero one.
func (t TurnFacts) approval() events.Approval {
	for _, a := range t.Attempts {
		if i := slices.IndexFunc(a.Steps, func(s events.TurnStep) bool { return s.Approval.Job != "" }); i >= 0 {
			return a.Steps[i].Approval
		}
	}
	return events.Approval{}
}
