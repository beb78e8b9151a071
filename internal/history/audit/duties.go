package audit

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// skew is how far two clocks of a fleet may differ before the audit draws a conclusion from their stamps.
const skew = 10 * time.Minute

// duties is what the auditor knows of the records in FLEET that rest on no tenure of a seat.
type duties struct {
	due      map[declaration]time.Time // the newest of each schedule
	parked   map[[2]string]aggregates.ParkedMail
	retiring map[string]bool // mailboxes that are being deleted
	erasures map[string]bool // whether each has been completed
	blocks   map[string]bool // whether each sender is blocked, by digest

	cancelled map[string]bool // by the token of the chain
	pass      uint64          // of the object collector
}

// fired judges a due time: it is a schedule's, and later than the one before. Old records are pruned, so only their
// order counts.
func (a *Auditor) fired(rec events.Recorded, e events.ScheduleFired) {
	key, name := declaration{e.Handle, e.Name}, events.SeatLease(e.Handle)
	due, before := e.Due.UTC().Format(time.RFC3339Nano), a.duties.due[key]
	switch {
	case a.undeclared(key):
		a.violation(name, RuleSchedule, "the schedule %q fired, which no revision of the company has", e.Name)
	case !e.Due.After(before):
		a.violation(name, RuleSchedule, "the schedule %q fired for %s, although it had fired for %s", e.Name, due, before.UTC().Format(time.RFC3339Nano))
		return
	case e.Due.Sub(rec.At) > skew:
		a.note(name, NoteClock, "the schedule %q fired for %s ahead of the broker's clock, and is silent until then", e.Name, due)
	}
	a.duties.due[key] = e.Due
}

// notified judges the notices of a person.
func (a *Auditor) notified(e events.NoticesRecorded) {
	if a.undeclared(declaration{handle: e.Handle}) {
		a.violation(nobody, RuleCompany, "notices went to %s, who is a human role in no revision of the company", e.Handle)
	}
}

// passJudged judges the result of an integration's pass.
func (a *Auditor) passJudged(rec events.Recorded, e events.IntegrationJudged) {
	name := events.ProvisionLease(e.Kind)
	a.hosted(name, e.Epoch, e.Owner, "recorded a pass")
	if a.company.seq > 0 && a.neverApplied(rec, e.Revision) {
		a.violation(name, RuleCompany, "the pass names revision %d, which had not been applied", e.Revision)
	}
}

func (a *Auditor) collected(e events.ObjectsCollected) {
	if e.Pass <= a.duties.pass {
		a.violation(nobody, RuleRecord, "pass %d of the object collector follows pass %d", e.Pass, a.duties.pass)
	}
	a.duties.pass = e.Pass
}

// parkedDecided judges a decision about parked mail by the law that decided it.
func (a *Auditor) parkedDecided(rec events.Recorded, e events.ParkedEvent) {
	body := e.Parked()
	var cmd aggregates.ParkedCommand = aggregates.DropMail{Body: body}
	switch e := e.(type) {
	case events.MailReplayed:
		cmd = aggregates.ReplayMail{Body: body}
	case events.MailReturned:
		cmd = aggregates.ReturnMail{Body: body, MailSeq: e.MailSeq}
	default:
	}
	key := [2]string{body.Handle, body.Key}
	before := a.duties.parked[key]
	if decided, _ := aggregates.DecideParked(before, cmd); len(decided) == 0 && a.unread <= before.Last {
		was := "nothing"
		if before.Now != nil {
			was = "a " + events.Name(before.Now)
		}
		a.violation(events.SeatLease(body.Handle), RuleDead, "a %s of the mail parked at %d follows %s", events.Name(e), body.DeadSeq, was)
		return
	}
	a.duties.parked[key] = aggregates.EvolveParked(before, rec.Seq, e)
}

// mailboxChanged judges a mailbox's record. A deletion begins and ends only in one batch with a step of its retirement.
func (a *Auditor) mailboxChanged(rec events.Recorded, handle string) {
	r := a.retirements[handle]
	legal := r.Last > 0 && r.Last == rec.Seq-1
	_, retiring := rec.Event.(events.MailboxRetiring)
	switch rec.Event.(type) {
	case events.MailboxRetiring:
		legal = legal && r.Step == events.RetireMarked
	case events.MailboxRetired:
		legal = legal && r.Step == events.RetireCompleted
	default:
		legal = legal && !r.Marked() || !a.duties.retiring[handle]
		if _, known := a.mailboxes[handle]; !known {
			a.mailboxes[handle] = a.at
		}
	}
	if a.duties.retiring[handle] = retiring; !legal && a.unread <= r.Last {
		a.violation(events.SeatLease(handle), RuleRetirement, "a %s comes without its step of a retirement", events.Name(rec.Event))
	}
}

// erasing judges an event of an erasure, which hides work: it is requested once, and only the searches for late
// writes follow its completion. Those name no further mail or chains.
func (a *Auditor) erasing(rec events.Recorded, id string) {
	_, requests := rec.Event.(events.ErasureRequested)
	_, completes := rec.Event.(events.ErasureCompleted)
	completed, requested := a.duties.erasures[id]
	found, finds := rec.Event.(events.ErasureFound)
	searchesAgain := finds && len(found.Mail) == 0 && len(found.Chains) == 0

	switch {
	case completed && !searchesAgain:
		a.violation(nobody, RuleErasure, "the erasure %s goes on after its completion", id)
	case requests && requested:
		a.violation(nobody, RuleErasure, "the erasure %s was requested a second time", id)
	case !requests && !requested && a.unread == 0:
		a.violation(nobody, RuleErasure, "the erasure %s was never requested", id)
	}
	a.duties.erasures[id] = completed || completes
}

// blockChanged judges an event of a block, which drops mail: the two events of a sender alternate, and a block comes first.
func (a *Auditor) blockChanged(rec events.Recorded, digest string, blocked bool) {
	if a.duties.blocks[digest] == blocked && a.unread == 0 {
		a.violation(nobody, RuleBlock, "a %s of %s does not change whether the sender is blocked", events.Name(rec.Event), digest)
	}
	a.duties.blocks[digest] = blocked
}

// cancelled judges a cancellation, which is final.
func (a *Auditor) cancelled(e events.ChainCancelled) {
	if a.duties.cancelled[e.Chain] {
		a.violation(nobody, RuleCancel, "the chain %s was cancelled a second time", e.Chain)
	}
	a.duties.cancelled[e.Chain] = true
}
