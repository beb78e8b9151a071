package audit

import (
	"cmp"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// approvedRun ends the name of a run that makes an approved call, as turn.ApprovedRun does.
const approvedRun = "-approved"

// approvals is what the auditor knows of calls that need approval.
type approvals struct {
	begun   []approvedCall     // of MEMORIES, judged when their jobs have been read to the end
	jobless map[string]jobless // by seat: approved calls whose jobs the history no longer has
	free    recent[uint64, bool]

	// By a fingerprint of the seat and the job.
	decisions recent[uint64, uint64] // see gist
	orphans   recent[uint64, orphan]
}

// approvedCall is a call that a node says it made for a person.
type approvedCall struct {
	at          place
	handle, run string
	mail        []string
	tool, same  string          // "" if the record does not say
	decision    events.Approval // zero if the record has no copy
}

// entitled reports whether who may decide j under c. If who is zero, it asks whether c alone entitles j.By, however
// she came: with a link, a button, a session or a token of her name.
func entitled(c *company.Company, j job.Record, who identity.Principal) bool {
	j.State = events.JobWaiting
	rights := approval.Rights(*c, j)
	if who.Authenticated {
		return who.MayDecide(identity.Judge, rights)
	}
	person, _ := c.Principal(j.By)
	return identity.OfPerson(j.By, identity.Decide).MayDecide(identity.Judge, rights) || person.MayDecide(identity.Judge, rights)
}

// decision judges who decided an approval. on is the tenure that stored the decision; nil if that version is gone.
// It reports whether only the role of a token allowed the decision.
func (a *Auditor) decision(rec events.Recorded, j job.Record, on *tenure) (byToken bool) {
	name, named := events.SeatLease(j.Handle), j.Authority.Revision
	if named == 0 && j.Outcome == events.JobDenied {
		return false // by a timeout, or without a record of its authority; either way no call follows
	}
	c, access := a.company.read(named), identity.ParseAccess(j.Authority.Access)
	if named == 0 { // below feature level 3: anybody may have been an admin
		c, access = a.company.read(a.company.at(rec.At)), identity.Admin
	}
	switch {
	case j.By == "":
		a.violation(name, RuleApproval, "%s was decided by nobody", j.ID())
	case a.neverApplied(rec, named):
		a.violation(name, RuleApproval, "%s was decided under revision %d, which had not been applied", j.ID(), named)
	case named > 0 && on != nil && named < on.revision:
		a.violation(name, RuleApproval, "%s was decided under revision %d, although %s had applied revision %d before it took the seat", j.ID(), named, on.owner, on.revision)
	case c == nil:
		a.note(name, NoteEvidence, "%s was decided under a revision that cannot be read: whether %s was entitled cannot be proven", j.ID(), j.By)
	case !entitled(c, j, identity.OfToken(j.By, access)):
		a.violation(name, RuleApproval, "%s was decided by %s, whom revision %d does not entitle with the role %q", j.ID(), j.By, named, j.Authority.Access)
	case !entitled(c, j, identity.Principal{}):
		return true
	case on != nil:
		then := a.company.at(rec.At)
		if c := a.company.read(then); c != nil && !entitled(c, j, identity.OfToken(j.By, access)) {
			a.note(name, NoteClock, "%s was decided by %s under revision %d; by the broker's clock revision %d was the newest, which does not entitle them", j.ID(), j.By, named, then)
		}
	}

	return false
}

// byToken counts a decision that only the role of a token allowed. Tokens are in the nodes' files.
func (a *Auditor) byToken(name string) {
	counts := a.report.TokenDecisions
	if counts[name] == 0 && len(counts) >= MaxFindings {
		name = "others"
	}
	counts[name]++
}

// callRow remembers the record of a call, if that is an approved one.
func (a *Auditor) callRow(handle string, c events.OutsideCall) {
	if run, approved := strings.CutSuffix(c.Run, approvedRun); approved {
		a.approvals.begun = append(a.approvals.begun, approvedCall{at: a.at, handle: handle, run: run, mail: c.EventIDs, tool: c.Tool})
	}
}

// settleCallRows judges the calls of callRow.
func (a *Auditor) settleCallRows() {
	here := a.at
	for _, c := range a.approvals.begun {
		a.at = c.at
		a.approvedCall(c, true)
	}
	a.at, a.approvals.begun = here, nil
}

func (a *Auditor) approvedStep(rec events.Recorded, e events.TurnRecorded, s events.TurnStep) {
	a.settleCallRows()
	c := approvedCall{at: a.at, handle: e.Handle, run: e.Run, mail: e.EventIDs, decision: s.Approval}
	if !s.Cut && !s.Redacted {
		c.tool, c.same = s.Tool, tool.SameCall(s.Tool, s.Input)
	}

	key, _ := events.JobKey(s.Approval.Job)
	if s.Approval != (events.Approval{}) && a.memory(e.Handle).jobs[key] == nil {
		a.stepOfOrphan(rec, e.Handle, s)
	}
	a.approvedCall(c, false)
}

// approvedCall judges a call against its job: that allows it, once, with these arguments. A call has up to two rows
// and one step, which all name its run.
func (a *Auditor) approvedCall(c approvedCall, row bool) {
	name := events.SeatLease(c.handle)
	id, resumes := strings.CutSuffix(cmp.Or(c.mail...), job.FinishedID(""))
	key, isJob := events.JobKey(id)
	h := a.memory(c.handle).jobs[key]
	copied := c.decision != (events.Approval{})
	switch {
	case !resumes || !isJob:
		a.violation(name, RuleApproval, "the run %q made a call as approved, and resumes no job", c.run)
	case copied && c.decision.Job != id:
		a.violation(name, RuleApproval, "the run %q resumes %s, and made its call with the approval of %q", c.run, id, c.decision.Job)
	case h == nil:
		a.orphaned(c, id, row)
	case !h.spent && !a.fleetLast:
		// The job may have been read before the call.
	case !h.spent:
		a.violation(name, RuleApproval, "the run %q made the call of %s, which no approval had released", c.run, id)
	case c.tool != "" && c.tool != h.tool, c.same != "" && h.inline && c.same != h.call:
		a.violation(name, RuleApproval, "the run %q made another call than the one that was approved in %s", c.run, id)
	case copied && gist(c.decision) != h.gist:
		a.violation(name, RuleApproval, "the run %q names another decision than %s has", c.run, id)
	case h.calledRun != "" && (h.calledRun != c.run || h.stepped):
		a.violation(name, RuleApproval, "the run %q made the call of %s a second time", c.run, id)
	default:
		h.calledRun, h.stepped = c.run, !row
	}
}
