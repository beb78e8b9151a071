package audit

import (
	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// pulseRevoked judges the evidence that the pulse had lapsed. A false revocation entitles to no claim.
func (a *Auditor) pulseRevoked(rec events.Recorded, e events.PulseRevoked) {
	l := a.lease(e.Lease)
	ttl := max(e.TTL, l.ttlAt(e.Lease, e.LastSeq))

	switch {
	case !events.Over{Unseen: e.Unseen}.Proves(ttl):
		a.violation(e.Lease, RuleClaim, "epoch %d was revoked when it was unseen for %v, but lapses after %v", e.Epoch, e.Unseen.Duration(), events.LapsesAfter(ttl.Duration()))
	case !l.doubted && !l.inForce(e.Epoch, e.Owner):
		a.ended(l, e.Lease, e.Epoch, e.Owner, "was revoked")
		l.state.Last = rec.Seq
		return
	case !l.doubted && !l.mayBeLast(e.LastSeq, a.missing):
		a.violation(e.Lease, RuleClaim, "epoch %d was revoked with evidence about sequence %d, but its last event is at %d", e.Epoch, e.LastSeq, l.state.Last)
	default:
		a.revocations[rec.Seq] = e
	}
	l.state = aggregates.EvolveLease(l.state, rec.Seq, e)
}

// ttlAt returns the TTL that applies to the event at seq. Each event of a pulse states its own, which may be less than its
// claim's. For a pruned event of a pulse, and for seq 0, it returns the least that a pulse may state.
func (l *lease) ttlAt(name events.Lease, seq uint64) events.Millis {
	switch {
	case name.Kind != events.KindPulse:
		return l.ttl
	case seq == l.state.Last:
		return events.MillisOf(max(l.state.TTL, events.PulseTTL))
	}

	return events.MillisOf(events.PulseTTL)
}

// restsOnRevocation judges a claim which says that the pulse of the tenure in force was revoked.
func (a *Auditor) restsOnRevocation(l *lease, e events.LeaseClaimed) {
	pulse := events.PulseLease(l.state.Owner.NodeID())
	revoked, known := a.revocations[e.Over.Revoked]
	switch {
	case l.pulse == 0:
		a.violation(e.Lease, RuleClaim, "epoch %d says that a pulse was revoked, but epoch %d was claimed without one", e.Epoch, l.state.Epoch)
	case !known && a.lease(pulse).holes:
		a.note(e.Lease, NoteEvidence, "epoch %d rests on a revocation at sequence %d, which cannot be read", e.Epoch, e.Over.Revoked)
	case revoked.Lease != pulse || revoked.Epoch < l.pulse:
		a.violation(e.Lease, RuleClaim, "epoch %d says that epoch %d of %s was revoked, but sequence %d does not prove that before the claim", e.Epoch, l.pulse, pulse, e.Over.Revoked)
	}
}

// namedTerms judges the TTL and the pulse in a renewal. Takers go by them, while the holder obeys those of its claim.
func (a *Auditor) namedTerms(e events.LeaseRenewed) {
	a.namedTTL(e.Lease, e.Epoch, e.Owner, e.TTL, "was renewed")
	if l := a.lease(e.Lease); !l.doubted && l.inForce(e.Epoch, e.Owner) && e.Pulse != l.pulse {
		a.violation(e.Lease, RuleClaim, "epoch %d of %s was renewed with pulse %d, but was claimed with %d", e.Epoch, e.Owner, e.Pulse, l.pulse)
	}
}
