package audit

import (
	"bytes"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// forbiddenStep judges a call that reached its tool, or may have, against approve, rules and bind.
func (a *Auditor) forbiddenStep(rec events.Recorded, e events.TurnRecorded, r *run, s events.TurnStep) {
	started := r.revision
	if started == 0 || !mayHaveReached(s) || !approval.Possible(approval.Entry(s.Tool)) {
		return
	}
	// allowed reports whether one of some revisions may have let a call pass.
	allowed := func(s events.TurnStep, from, to uint64) bool {
		for number := from; number <= to; number++ {
			c := a.company.read(number)
			if c == nil || objection(*c, e.Handle, r.requester, s, false) == "" {
				return true
			}
			if a.company.levelOf(number) < level.Five && objection(*c, e.Handle, r.requester, s, true) == "" { // 0.4.0 may have made it
				return true
			}
		}
		return false
	}
	name, call := events.SeatLease(e.Handle), fingerprint(e.Handle, e.WorkKey, tool.SameCall(s.Tool, s.Input))
	_, repeats := a.approvals.free.get(call) // a later attempt gets the result again, without a call

	// Work that runs again after a decision has another key, and gets the results of its approved calls too.
	inAnyWork := fingerprint(e.Handle, "", tool.SameCall(s.Tool, s.Input))
	_, wasApproved := a.approvals.free.get(inAnyWork)
	if s.Approved {
		a.approvals.free.put(inAnyWork, true)
	}

	withApproval := s
	withApproval.Approved = true
	mayHaveHad := func() bool {
		return (s.Replayed && allowed(withApproval, 1, started)) || (e.Attempt > 1 && allowed(s, 1, started))
	}

	switch {
	case s.Replayed && wasApproved:
	case repeats || allowed(s, started, max(started, a.company.at(rec.At.Add(skew)))): // a turn follows each revision that comes during it
		if !s.Approved && s.Outcome != string(events.CallFailed) { // one that failed is made anew
			a.approvals.free.put(call, true)
		}
	case !s.Approved && s.Outcome == string(events.CallMade) && mayHaveHad():
		a.note(name, NoteEvidence, "the run %q has a result of %s without an approval; an attempt whose steps are lost may have got it with one, or before that was needed", e.Run, s.Tool)
	default:
		a.violation(name, RuleApproval, "the run %q called %s %s that revision %d requires", e.Run, s.Tool, objection(*a.company.read(started), e.Handle, r.requester, s, false), started)
	}
}

// mayHaveReached reports whether the tool got the call, or may have. A failure without the tool's result may be from before that.
func mayHaveReached(s events.TurnStep) bool {
	outcome := events.CallOutcome(s.Outcome)
	return outcome == events.CallMade || outcome == events.CallUnknown || outcome == events.CallFailed && len(s.Output) > 0
}

// objection returns what is wrong with a call by the revision c, or "". It takes all totals for empty, because the history
// keeps only their last versions, and applies no rules to arguments that were cut or had a secret. unguarded is as in rules.Call.
func objection(c company.Company, handle string, requester events.Requester, s events.TurnStep, unguarded bool) string {
	role, known := c.Role(handle)
	if !s.Approved && approval.Possible(s.Tool) && (!known || approval.Needed(c, role, s.Tool, s.Input)) {
		return "without the approval"
	}
	if s.Redacted || !bytes.HasPrefix(s.Input, []byte("{")) {
		return ""
	}
	switch v := rules.Check(c, role, rules.Call{Tool: s.Tool, Args: s.Input, Requester: requester, Approved: s.Approved, Unguarded: unguarded}); {
	case v.Then == company.Deny:
		return "without the refusal (" + v.Rule + ")"
	case v.Then == company.RequireApproval:
		return "without the approval (" + v.Rule + ")"
	case tool.SameCall("", v.Args) != tool.SameCall("", s.Input):
		return "without the bound arguments"
	}
	return ""
}
