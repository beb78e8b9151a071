package audit

import "github.com/seat-tenure/tenure/events"

// witnesses is what the auditor knows of the proofs that processes have ended.
type witnesses struct {
	digests map[events.Incarnation]string // as published in each process's presence
	ends    map[uint64]events.Incarnation // by the position of the proof
}

// said notes the facts that a process has published about itself. facts may be nil.
func (a *Auditor) said(owner events.Incarnation, facts *events.NodeFacts) {
	a.company.reported(owner, facts)
	if facts != nil && facts.Witness != "" {
		a.witnesses.digests[owner] = facts.Witness
	}
}

// nodeEnded judges the secret against the digest. A false proof entitles to no claim.
func (a *Auditor) nodeEnded(rec events.Recorded, e events.NodeEnded) {
	name := events.NodeLease(e.Node)
	digest, said := a.witnesses.digests[e.Owner]
	switch {
	case !said && a.lease(name).holes:
		a.note(name, NoteEvidence, "%s is said to have ended, and the event that may have named its witness cannot be read", e.Owner)
	case !said:
		a.violation(name, RuleClaim, "%s is said to have ended, but its presence names no witness", e.Owner)
		return
	case digest != events.WitnessDigest(e.Secret):
		a.violation(name, RuleClaim, "%s is said to have ended, but the secret is not its witness's", e.Owner)
		return
	case rec.Meta.Source == e.Owner:
		a.violation(name, RuleClaim, "%s says that it has ended itself", e.Owner)
		return
	}
	a.witnesses.ends[rec.Seq] = e.Owner
}

// restsOnEnd judges a claim which says that the event at a position proves the end of a process.
func (a *Auditor) restsOnEnd(e events.LeaseClaimed, process events.Incarnation, at uint64) {
	if a.witnesses.ends[at] != process {
		a.violation(e.Lease, RuleClaim, "epoch %d says that %s has ended, but sequence %d does not prove that before the claim", e.Epoch, process, at)
	}
}
