package audit

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// A decision has up to three records: an attestation, the job, and the step of its call. Any of them may be gone. This
// file makes them count once, and holds them against each other.

// orphan is an approved call whose job the history no longer has.
type orphan struct {
	run     uint64 // a fingerprint
	stepped bool   // TURNS has shown it
	judged  bool   // by a copy of its decision
}

// jobless counts the orphans of a seat.
type jobless struct {
	first, firstUnjudged place
	calls, unjudged      int
}

// copyOf returns the decision about j, also if that was a denial or has been voided.
func copyOf(j job.Record) events.Approval {
	j.Approved = true
	return j.Approval()
}

// gist is equal for the records of one decision. It leaves out Changed, which a retirement strips from the job.
func gist(d events.Approval) uint64 {
	return quickprint(d.Revision, d.By, d.Access, d.At.UTC().Format(time.RFC3339Nano))
}

// firstRecord reports whether d is the first record of its decision. A later one must say the same.
func (a *Auditor) firstRecord(handle string, d events.Approval) bool {
	key := quickprint(0, handle, d.Job)
	first, seen := a.approvals.decisions.get(key)
	switch {
	case !seen:
		a.approvals.decisions.put(key, gist(d))
	case first != gist(d):
		a.violation(events.SeatLease(handle), RuleApproval, "two records differ on who decided %s, when, or with which authority", d.Job)
	}
	return !seen
}

// copiedDecision judges the copy of a decision by the revision that it names, and by its time.
func (a *Auditor) copiedDecision(rec events.Recorded, handle string, d events.Approval) {
	name := events.SeatLease(handle)
	key, isJob := events.JobKey(d.Job)
	if !isJob {
		a.violation(name, RuleApproval, "a call was approved in %q, which is no job", d.Job)
		return
	}
	if !a.firstRecord(handle, d) {
		return
	}

	if c := a.company.read(d.Revision); c != nil {
		if _, known := c.Role(handle); !known { // then only the job says whom it was for
			a.note(name, NoteEvidence, "%s was decided under revision %d, which lacks the seat: whether %s was entitled cannot be proven", d.Job, d.Revision, d.By)
			return
		}
	}

	authority := events.JobAuthority{Revision: d.Revision, Access: d.Access}
	j := job.Record{Handle: handle, Key: key, Kind: events.JobApproval, Approved: true, By: d.By, Authority: authority}
	if a.decision(rec, j, nil) {
		a.byToken(d.By)
	}

	newer, number := a.company.superseding(d.Revision, cmp.Or(d.At, rec.At))
	switch {
	case d.At.Sub(rec.At) > skew:
		a.note(name, NoteClock, "%s was decided long after its call, by the broker's clock", d.Job)
	case d.Revision > 0 && newer != nil && !entitled(newer, j, identity.OfToken(d.By, identity.ParseAccess(d.Access))):
		a.note(name, NoteClock, "%s was decided by %s under revision %d; by the clocks revision %d had long been applied, which does not entitle them", d.Job, d.By, d.Revision, number)
	}
}

// jobDecided judges the decision in a job's own record. on is as for decision.
func (a *Auditor) jobDecided(rec events.Recorded, j job.Record, on *tenure) {
	first := a.firstRecord(j.Handle, copyOf(j))
	if a.decision(rec, j, on) && first {
		a.byToken(j.By)
	}

	switch use, attested := a.attestedFor(j.Handle, j.ID()); {
	case !attested:
	case j.Outcome == events.JobDenied:
		a.violation(events.SeatLease(j.Handle), RuleApproval, "%s was denied, and an attested call names it as its approval", j.ID())
	case !use.fits(j.Tool, j.Args.Bytes):
		a.violation(events.SeatLease(j.Handle), RuleApproval, "another call was attested than the one that was approved in %s", j.ID())
	}
}

// stepOfOrphan judges the copy on a step whose job is gone, and holds the step against its attestation.
func (a *Auditor) stepOfOrphan(rec events.Recorded, handle string, s events.TurnStep) {
	a.copiedDecision(rec, handle, s.Approval)
	if use, attested := a.attestedFor(handle, s.Approval.Job); attested && !s.Cut && !s.Redacted && !use.fits(s.Tool, s.Input) {
		a.violation(events.SeatLease(handle), RuleApproval, "another call was attested for %s than the one that its step has", s.Approval.Job)
	}
}

// undecided judges a job that has no decision in the history. FLEET is read last, so it may have one that came meanwhile.
func (a *Auditor) undecided(handle, id string, h *jobHistory) {
	if _, attested := a.attestedFor(handle, id); !attested {
		return
	}

	a.at = h.newest
	if h.end != "" {
		a.violation(events.SeatLease(handle), RuleApproval, "%s ended without a decision, and an attested call names it as its approval", id)
		return
	}
	a.note(events.SeatLease(handle), NoteEvidence, "%s still waits here, and an attested call names it as its approval: it was decided while the history was read, or the attestation is false; audit again", id)
}

// orphaned counts a row or the step of a call whose job is gone.
func (a *Auditor) orphaned(c approvedCall, id string, row bool) {
	key := quickprint(0, c.handle, id)
	_, judged := a.approvals.decisions.get(key)
	before, seen := a.approvals.orphans.get(key)
	now := orphan{run: fingerprint(c.run), stepped: !row, judged: judged}
	a.approvals.orphans.put(key, now)

	counts := a.approvals.jobless[c.handle]
	switch {
	case !seen:
		counts.first = cmp.Or(counts.first, c.at)
		counts.calls++
		if !judged {
			counts.firstUnjudged = cmp.Or(counts.firstUnjudged, c.at)
			counts.unjudged++
		}
	case before.run != now.run || before.stepped:
		a.violation(events.SeatLease(c.handle), RuleApproval, "the run %q made the call of %s a second time", c.run, id)
	case judged && !before.judged:
		counts.unjudged--
	}
	a.approvals.jobless[c.handle] = counts
}

// jobsThere reports the approved calls of which neither the job nor a copy of the decision is left.
func (a *Auditor) jobsThere() {
	a.settleCallRows()
	for _, handle := range slices.Sorted(maps.Keys(a.approvals.jobless)) {
		counts := a.approvals.jobless[handle]
		name := events.SeatLease(handle)
		switch {
		case a.covers[events.StreamMemories] && a.firstGap == 0 && a.fleetLast:
			a.at = counts.first
			a.violation(name, RuleApproval, "%s from here on had no job, and nothing was ever dropped from MEMORIES", display.Count(counts.calls, "approved call"))
		case counts.unjudged > 0:
			a.at = counts.firstUnjudged
			a.unproven(name, counts.unjudged, "the jobs of %s from here on are no longer in the history: who decided them cannot be proven", display.Count(counts.unjudged, "approved call"))
		}
	}
}
