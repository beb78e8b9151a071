package audit

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// jobFacts are the parts of a job's record that no later version may take back.
type jobFacts struct {
	end             events.JobEnd
	call            string // digest of the tool and its arguments
	launch          int
	approved, spent bool
	denied          bool
}

// job checks a version of a job: the tenure that had the seat's memory wrote it (F1), and it undoes nothing.
func (a *Auditor) job(rec events.Recorded, e events.JobRecorded) {
	a.rests(RuleMemory, claimOf{e.Handle, e.Epoch, e.Owner, rec.Meta})
	a.changed(rec, e.Handle, "changed "+e.ID())
	if e.Kind == events.JobContinuation {
		return
	}
	now := jobFacts{
		end: e.End, call: events.DigestAll(e.Tool, string(e.Args.Bytes), strings.Join(e.Args.Parts, "")),
		launch: e.Sandbox.Launch, approved: e.Approved, spent: e.Spent, denied: e.Outcome == events.JobDenied,
	}
	jobs := a.memory(e.Handle).jobs
	before, seen := jobs[e.Key]
	if jobs[e.Key] = now; !seen {
		before = now
	}
	if wrong := now.contradiction(before); wrong != "" {
		a.violation(events.SeatLease(e.Handle), RuleMemory, "epoch %d of %s %s %s", e.Epoch, e.Owner, wrong, e.ID())
	}
}

func (f jobFacts) contradiction(before jobFacts) string {
	switch {
	case before.end != "" && f.end != before.end:
		return "changed the end of"
	case f.call != before.call:
		return "changed the call of"
	case before.approved && !f.approved, before.denied && (!f.denied || f.approved):
		return "reversed the decision about"
	case f.spent && !f.approved:
		return "made the unapproved call of"
	case before.spent && !f.spent:
		return "allowed a second call of"
	case f.launch < before.launch:
		return "went back to an earlier launch of"
	}
	return ""
}
