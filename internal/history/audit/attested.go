package audit

import (
	"encoding/json"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"unique"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// attestations is what the auditor remembers of recent attested calls. Keys are fingerprints.
type attestations struct {
	calls recent[uint64, attestedCall]
	jobs  recent[uint64, approvalUse] // by seat and job
	seal  events.ArchiveSealed        // the newest
}

type attestedCall struct {
	epoch   uint64
	content uint64 // a fingerprint of its attestation; 0 if only its conclusion was seen
	outcome events.CallOutcome
}

// approvalUse is the attested call that has used an approval.
type approvalUse struct {
	call uint64 // its key
	tool uint64 // a fingerprint
	kept outline
}

// outline summarizes the kept arguments of a call in a few bytes.
type outline struct {
	names  unique.Handle[string] // one in a line
	values uint64                // a fingerprint
}

func outlineOf(kept json.RawMessage) (o outline) {
	var object map[string]json.RawMessage
	_ = json.Unmarshal(kept, &object) // an object, or nothing
	names := slices.Sorted(maps.Keys(object))
	for _, name := range names {
		value := string(object[name])
		if strings.Contains(value, `\`) && json.Unmarshal(object[name], &value) == nil { // encoders differ in what they escape
			value = `"` + value + `"`
		}
		o.values = quickprint(o.values, value)
	}
	o.names = unique.Make(strings.Join(names, "\n"))

	return o
}

// fits reports whether the attestation can be of a call with these arguments, which are empty if they are not known.
func (u approvalUse) fits(tool string, args json.RawMessage) bool {
	names := u.kept.names.Value()
	sameArgs := len(args) == 0 || names == "" || outlineOf(approval.KeptArgs(args, strings.Split(names, "\n"), nil)) == u.kept
	return quickprint(0, tool) == u.tool && sameArgs
}

// attestedFor returns the call that an attestation says a job has allowed.
func (a *Auditor) attestedFor(handle, id string) (_ approvalUse, found bool) {
	return a.attestations.jobs.get(quickprint(0, handle, id))
}

func callKey(c events.CallRef) uint64 { return quickprint(uint64(c.Number), c.Handle, c.Run) }

// contentOf is equal for the copies of an attestation.
func contentOf(e events.CallAttested) uint64 {
	type facts struct {
		call               events.CallRef
		revision, decision uint64
		changed            bool
	}
	fixed := maphash.Comparable(seed, facts{e.CallRef, e.Revision, gist(e.Approval), e.Approval.Changed})
	return quickprint(fixed, e.WorkKey, e.Tool, e.Approval.Job, string(e.Arguments), e.Version)
}

// attested judges the attestation of a call. One that is stored twice counts once.
func (a *Auditor) attested(rec events.Recorded, e events.CallAttested) {
	name := events.SeatLease(e.Handle)
	on, held := a.tenureOfCall(rec, e.CallRef)
	if !held {
		return
	}
	a.written(rec, name, RuleCall, e.Epoch, e.Owner)

	key := callKey(e.CallRef)
	content := contentOf(e)
	call, _ := a.attestations.calls.get(key)
	if call.content != 0 {
		if call.content != content {
			a.violation(name, RuleCall, "call %d of the run %q has two different attestations", e.Number, e.Run)
		}
		return
	}
	a.attestations.calls.put(key, attestedCall{e.Epoch, content, call.outcome})
	a.report.Calls++

	if on.ended != 0 {
		a.note(name, NoteLate, "call %d of the run %q was attested after epoch %d of %s had ended", e.Number, e.Run, e.Epoch, e.Owner)
	}
	a.allowedBy(rec, e, on)
	if e.Approval != (events.Approval{}) {
		if call.outcome != events.CallRefused { // a refusal can be stored before its attestation
			a.usedOnce(e, key)
		}
		a.copiedDecision(rec, e.Handle, e.Approval)
	}
}

// tenureOfCall returns the tenure that a call names, and reports it if there was none.
func (a *Auditor) tenureOfCall(rec events.Recorded, c events.CallRef) (tenure, bool) {
	name := events.SeatLease(c.Handle)
	on, held := a.lease(name).tenureAt(c.Epoch, c.Owner)
	if !held {
		a.noTenure(rec, name, RuleCall, "a call names epoch %d of %s, which never claimed it", c.Epoch, c.Owner)
	}
	return on, held
}

// allowedBy judges a call by the revision that it names. Rules, and whether an ask or a task counts as a send, depend on
// arguments that an attestation lacks.
func (a *Auditor) allowedBy(rec events.Recorded, e events.CallAttested, on tenure) {
	name := events.SeatLease(e.Handle)
	c := a.company.read(e.Revision)
	switch {
	case a.neverApplied(rec, e.Revision):
		a.violation(name, RuleCall, "the run %q called %s under revision %d, which had not been applied", e.Run, e.Tool, e.Revision)
	case e.Revision < on.revision:
		a.violation(name, RuleCall, "the run %q called %s under revision %d, although %s had applied revision %d before it took the seat", e.Run, e.Tool, e.Revision, e.Owner, on.revision)
	case e.Approval != (events.Approval{}) || !approval.Possible(e.Tool):
	case c == nil:
		a.note(name, NoteEvidence, "the run %q called %s under a revision that cannot be read: whether it needed approval cannot be proven", e.Run, e.Tool)
	case needsApproval(c, e):
		a.violation(name, RuleApproval, "the run %q called %s without the approval that revision %d requires", e.Run, e.Tool, e.Revision)
	default:
		if newer, number := a.company.superseding(e.Revision, rec.At); newer != nil && needsApproval(newer, e) {
			a.note(name, NoteClock, "the run %q called %s under revision %d; by the broker's clock revision %d had long been applied, which does not allow that", e.Run, e.Tool, e.Revision, number)
		}
	}
}

func needsApproval(c *company.Company, e events.CallAttested) bool {
	role, known := c.Role(e.Handle)
	return !known || role.NeedsApproval(e.Tool)
}

// usedOnce judges that a job allows one call. A call that was concluded as refused has not used the approval.
func (a *Auditor) usedOnce(e events.CallAttested, key uint64) {
	id := quickprint(0, e.Handle, e.Approval.Job)
	earlier, used := a.attestations.jobs.get(id)
	call, remembered := a.attestations.calls.get(earlier.call)
	if used && remembered && earlier.call != key && call.outcome != events.CallRefused {
		a.violation(events.SeatLease(e.Handle), RuleApproval, "the run %q made the call of %s a second time", e.Run, e.Approval.Job)
	}
	a.attestations.jobs.put(id, approvalUse{key, quickprint(0, e.Tool), outlineOf(e.Arguments)})
}

// concluded judges the outcome of a call. Its attestation may have been purged, or may never have been stored if the call
// was refused. Only a refusal can come from a later holder, which finds it in the job.
func (a *Auditor) concluded(rec events.Recorded, e events.CallConcluded) {
	if _, held := a.tenureOfCall(rec, e.CallRef); !held {
		return
	}

	name := events.SeatLease(e.Handle)
	if e.Outcome == events.CallRefused {
		a.byHolder(rec, RuleCall, e.Handle, "the refusal of a call")
	} else {
		a.written(rec, name, RuleCall, e.Epoch, e.Owner)
	}

	key := callKey(e.CallRef)
	call, seen := a.attestations.calls.get(key)
	switch {
	case seen && call.epoch != e.Epoch:
		a.violation(name, RuleCall, "call %d of the run %q began in epoch %d, and was concluded for epoch %d", e.Number, e.Run, call.epoch, e.Epoch)
	case call.outcome != "" && call.outcome != e.Outcome:
		a.violation(name, RuleCall, "call %d of the run %q has two outcomes, %s and %s", e.Number, e.Run, call.outcome, e.Outcome)
	default:
		a.attestations.calls.put(key, attestedCall{e.Epoch, call.content, e.Outcome})
	}
}

// sealed judges a seal. Older ones are purged, so only their order counts.
func (a *Auditor) sealed(rec events.Recorded, e events.ArchiveSealed) {
	before := a.attestations.seal
	switch {
	case e.Through >= rec.Seq:
		a.violation(nobody, RuleArchive, "segment %d of chapter %s covers sequence %d, which had not been written", e.Number, e.Chapter, e.Through)
	case e.Chapter == before.Chapter && e.Number < before.Number:
		a.violation(nobody, RuleArchive, "segment %d of chapter %s was sealed after segment %d", e.Number, e.Chapter, before.Number)
	}
	a.attestations.seal = e
}
