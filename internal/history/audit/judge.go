package audit

import "github.com/seat-tenure/tenure/events"

// judgeFleet holds an event of FLEET against the rules of its kind, and reports whether there are any. An event
// without rules is listed in unruled.
func (a *Auditor) judgeFleet(rec events.Recorded) bool {
	switch e := rec.Event.(type) {
	case events.LeaseClaimed:
		a.said(e.Owner, e.Node)
		a.claimed(rec, e)
	case events.LeaseRenewed:
		a.extended(rec, e.Lease, e.Epoch, e.Owner, "was renewed")
		a.namedTerms(e)
	case events.NodeReported:
		a.said(e.Owner, &e.Node)
		a.extended(rec, e.Lease, e.Epoch, e.Owner, "reported on its node")
	case events.LeaseReleased:
		a.released(rec, e)
	case events.LeaseFenced:
		a.fenced(rec, e)
		a.namedTTL(e.Lease, e.Epoch, e.Owner, e.TTL, "was fenced")
	case events.LeaseDeclined:
		a.declined(rec, e)
	case events.SeatEstablished:
		a.hosted(events.SeatLease(e.Handle), e.Epoch, e.Owner, "was established")
	case events.TriggerSkipped:
		a.hosted(events.SeatLease(e.Handle), e.Epoch, e.Owner, "skipped a trigger")
	case events.SeatUnproven:
		a.hosted(events.SeatLease(e.Handle), e.Epoch, e.Owner, "said that its teardown is not proven")
	case events.SeatProven:
		a.hosted(events.SeatLease(e.Handle), e.Epoch, e.Owner, "said that its teardown is proven")
	case events.EmailRead:
		a.hosted(events.SeatLease(e.Handle), rec.Meta.Epoch, rec.Meta.Source, "read e-mail")
	case events.IntegrationJudged:
		a.passJudged(rec, e)
	case events.HandoffEvent:
		a.handedOver(rec, e)
	case events.CompanyApplied:
		a.revised(rec, e)
	case events.RetirementEvent:
		a.retired(rec, e)
	case events.MailboxRegistered:
		a.mailboxChanged(rec, e.Handle)
	case events.MailboxRetiring:
		a.mailboxChanged(rec, e.Handle)
	case events.MailboxRetired:
		a.mailboxChanged(rec, e.Handle)
	case events.ScheduleFired:
		a.fired(rec, e)
	case events.NoticesRecorded:
		a.notified(e)
	case events.ParkedEvent:
		a.parkedDecided(rec, e)
	case events.ErasureRequested:
		a.erasing(rec, e.ID)
	case events.ErasureFound:
		a.erasing(rec, e.ID)
	case events.ErasureCompleted:
		a.erasing(rec, e.ID)
	case events.SenderBlocked:
		a.blockChanged(rec, e.Digest, true)
	case events.SenderUnblocked:
		a.blockChanged(rec, e.Digest, false)
	case events.EstateAnchored:
		a.anchored(e)
	case events.ObjectsCollected:
		a.collected(e)
	default:
		return a.judgeProofs(rec)
	}

	return true
}

// judgeProofs is judgeFleet for the events that prove something: the end of a process, a pulse or a chain, and those of the archive.
func (a *Auditor) judgeProofs(rec events.Recorded) bool {
	switch e := rec.Event.(type) {
	case events.NodeEnded:
		a.nodeEnded(rec, e)
	case events.PulseRevoked:
		a.pulseRevoked(rec, e)
	case events.CallAttested:
		a.attested(rec, e)
	case events.CallConcluded:
		a.concluded(rec, e)
	case events.ChainCancelled:
		a.cancelled(e)
	case events.ArchiveSealed:
		a.sealed(rec, e)
	default:
		return false
	}
	return true
}

// judgeRest is judgeFleet for the other streams.
func (a *Auditor) judgeRest(rec events.Recorded) bool {
	switch e := rec.Event.(type) {
	case events.CursorEvent:
		a.cursor(rec, e)
	case events.TurnCompleted:
		a.completed(rec, e)
		a.completedOnce(rec, e.Handle)
	case events.ReplyAttempted:
		a.posted(rec, e.ReplyBody)
	case events.ReplyPosted:
		a.posted(rec, e.ReplyBody)
	case events.MailParked:
		a.parked(rec, e)
	case events.MemoryOpened:
		a.opened(rec, e)
	case events.MemoryTrimmed:
		a.rests(RuleMemory, claimOf{e.Handle, rec.Meta.Epoch, rec.Meta.Source, rec.Meta})
		a.changed(rec, e.Handle, "dropped rows")
	case events.TotalCounted:
		a.rests(RuleMemory, claimOf{e.Handle, rec.Meta.Epoch, rec.Meta.Source, rec.Meta})
		a.changed(rec, e.Handle, "changed a total")
	case events.JobRecorded:
		a.job(rec, e)
	case events.JobPartStored:
		a.rests(RuleMemory, claimOf{e.Handle, rec.Meta.Epoch, rec.Meta.Source, rec.Meta})
	case events.MemoryEvent:
		a.remembered(rec, e)
	case events.UsageCharged, events.ChargesGrouped:
		for _, charge := range events.ChargesOf(e) {
			a.charged(rec, charge)
		}
	case events.ChainExtended:
		a.byHolder(rec, RuleUsage, e.Handle, "a mail of a chain")
	case events.EstateRecord:
		a.recorded(rec, e)
	case events.TurnRecorded:
		a.stepped(rec, e)
	case events.LaunchRecorded:
		a.stepped(rec, events.TurnRecorded{Handle: e.Handle, Work: e.Work, TurnAttempt: e.TurnAttempt, Steps: e.Steps})
	case events.ExchangeKept:
		a.byHolder(rec, RuleSteps, e.Handle, "a conversation's history")
	default:
		return false
	}
	return true
}
