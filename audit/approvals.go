package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/approval"
	"github.com/seat-tenure/tenure/internal/support/identity"
	"github.com/seat-tenure/tenure/plain"
	"github.com/seat-tenure/tenure/tool"
)

// approvedRun ends the name of a run that makes an approved call, as turn.ApprovedRun does.
const approvedRun = "-approved"

// approvals is what the auditor knows of calls that need approval.
type approvals struct {
	begun   []approvedCall      // of MEMORIES, judged when their jobs have been read to the end
	jobless map[string]unproved // by seat: approved calls whose jobs the history no longer has
	free    recent[uint64, bool]
}

// approvedCall is a call that a node says it made for a person.
type approvedCall struct {
	at          place
	handle, run string
	mail        []string
	tool, same  string // "" if the record does not say
}

type unproved struct {
	first place
	calls int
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
func (a *Auditor) decision(rec events.Recorded, j job.Record, on *tenure) {
	name, named := events.SeatLease(j.Handle), j.Authority.Revision
	if named == 0 && j.Outcome == events.JobDenied {
		return // by a timeout, or without a record of its authority; either way no call follows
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
		a.byToken(j.By)
	case on != nil:
		then := a.company.at(rec.At)
		if c := a.company.read(then); c != nil && !entitled(c, j, identity.OfToken(j.By, access)) {
			a.note(name, NoteClock, "%s was decided by %s under revision %d; by the broker's clock revision %d was the newest, which does not entitle them", j.ID(), j.By, named, then)
		}
	}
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

func (a *Auditor) approvedStep(e events.TurnRecorded, s events.TurnStep) {
	a.settleCallRows()
	c := approvedCall{at: a.at, handle: e.Handle, run: e.Run, mail: e.EventIDs}
	if !s.Cut && !s.Redacted {
		c.tool, c.same = s.Tool, tool.SameCall(s.Tool, s.Input)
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
	switch {
	case !resumes || !isJob:
		a.violation(name, RuleApproval, "the run %q made a call as approved, and resumes no job", c.run)
	case h == nil:
		u := a.approvals.jobless[c.handle]
		a.approvals.jobless[c.handle] = unproved{cmp.Or(u.first, c.at), u.calls + 1}
	case !h.spent && !a.fleetLast:
		// The job may have been read before the call.
	case !h.spent:
		a.violation(name, RuleApproval, "the run %q made the call of %s, which no approval had released", c.run, id)
	case c.tool != "" && c.tool != h.tool, c.same != "" && h.inline && c.same != h.call:
		a.violation(name, RuleApproval, "the run %q made another call than the one that was approved in %s", c.run, id)
	case h.calledRun != "" && (h.calledRun != c.run || h.stepped):
		a.violation(name, RuleApproval, "the run %q made the call of %s a second time", c.run, id)
	default:
		h.calledRun, h.stepped = c.run, !row
	}
}

// jobsThere reports the approved calls whose jobs are gone, which happens after a week.
func (a *Auditor) jobsThere() {
	a.settleCallRows()
	for _, handle := range slices.Sorted(maps.Keys(a.approvals.jobless)) {
		u, name := a.approvals.jobless[handle], events.SeatLease(handle)
		if a.at = u.first; a.covers[events.StreamMemories] && a.firstGap == 0 && a.fleetLast {
			a.violation(name, RuleApproval, "%s from here on had no job, and nothing was ever dropped from MEMORIES", plain.Count(u.calls, "approved call"))
			continue
		}
		a.note(name, NoteEvidence, "the jobs of %s from here on are no longer in the history: who decided them cannot be proven", plain.Count(u.calls, "approved call"))
	}
}
