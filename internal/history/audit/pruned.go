package audit

import (
	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// allowForPruning suspends judgment of an integration's lease until its next claim, if e follows passes that were
// pruned. That can happen in the middle of a history, when the log was pruned while it was read.
func (a *Auditor) allowForPruning(e events.Event) {
	var name events.Lease
	var before uint64 // the epoch that e says was claimed
	free := false     // e says that it was released
	switch e := e.(type) {
	case events.LeaseClaimed:
		name, before, free = e.Lease, e.Epoch-1, e.Over == nil
	case events.LeaseRenewed:
		name, before = e.Lease, e.Epoch
	case events.IntegrationJudged:
		name, before = events.ProvisionLease(e.Kind), e.Epoch
	default:
	}
	if name.Kind != events.KindWorker || !events.OfPass(a.subjects.Tenure(name)) {
		return
	}
	if l := a.lease(name); a.missing > l.state.Last && (before > l.highest || free && l.state.Status != aggregates.LeaseFree) {
		l.doubted = true
	}
}
