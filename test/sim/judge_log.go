package sim

import (
	"cmp"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

// Logged takes in the next event of a stream, and when it landed. Streams are
// independent of each other; within one, the order is the log's.
func (j *Judge) Logged(r events.Recorded, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if _, renewal := r.Event.(events.LeaseRenewed); r.Stream == events.StreamFleet && !renewal {
		j.tally.Edges++
	}
	j.pulsed(r.Event, at)
	switch e := r.Event.(type) {
	case events.LeaseClaimed:
		j.claimedOverEnded(e, at)
		j.claimed(e, at)
	case events.NodeEnded:
		j.ended(e, at)
	case events.SeatEstablished:
		j.established(e, at)
	case events.CompanyApplied:
		j.applied(e)
	case events.LeaseRenewed:
		j.renewed(e, at)
	case events.LeaseReleased:
		j.released(e, at)
	case events.TurnCompleted:
		j.completed(e, at)
	case events.ChainCancelled:
		j.chainCancelled(e)
	case events.ErasureFound:
		j.erasureFound(e)
	case events.ReplyAttempted:
		j.takings.attempts[r.Seq] = at
	case events.MailParked:
		if mailid.CameSecond(e.Reason) { // it settles nothing of the mail whose id it has
			j.parkedForID(e)
			return
		}
		if e.Reason == "" {
			j.fault("%s on %s was parked without a reason", e.EventID, e.Handle)
		}
		if j.questions[letter{e.Handle, e.EventID}] != nil && strings.HasPrefix(e.Reason, string(events.ReasonAskTimeout)) {
			j.tally.AskTimeouts++
		} else if _, dropped := j.drops[e.MailSeq]; !dropped && events.Ledgered(e.Header.Get(events.HeaderType)) && e.Attempts < budget {
			j.fault("%s on %s was parked after %d attempts of %d: %s", e.EventID, e.Handle, e.Attempts, budget, e.Reason)
		}
		j.parked[letter{e.Handle, e.EventID}] = e.Reason
	case events.JobRecorded:
		j.jobRecorded(e, at)
	case events.CallBegun:
		j.callBegun(e, at)
		j.callBesideTakings(e, at)
	case events.CursorEvent:
		j.cursor(e, at)
	default:
		if r.Stream == events.StreamMemories {
			j.remembered(r, at)
		}
	}
}

func (j *Judge) completed(e events.TurnCompleted, at time.Time) {
	l := letter{e.Handle, e.EventID}
	if _, twice := j.done[l]; twice {
		j.fault("the completion of %s on %s was recorded twice", e.EventID, e.Handle)
	}
	j.done[l] = at
	j.checkNotOvertaken(e, at)
	j.takings.byAgent[l] = e.Detail == nil || e.Detail.Person == ""
	j.stopped[l] = e.Outcome == events.OutcomeStopped && (j.takings.byAgent[l] || !j.given[l].IsZero())
	if e.Outcome == events.OutcomeStopped && e.Detail != nil {
		j.cancelled.stopped[l] = e.Detail.Chains
	}
	if j.hadTurn(e) {
		j.works[l] = e.WorkKey
	}
}

// hadTurn reports whether a completion is that of a turn. A cancellation, an answer by mail and the end of a taking in
// which a person had the last word have none. Neither has a job whose work an erasure has moved to its successor.
func (j *Judge) hadTurn(e events.TurnCompleted) bool {
	l := letter{e.Handle, e.EventID}
	silent := e.Outcome == events.OutcomeDone && len(e.Reply) == 0 && e.Next == "" // a taking had stopped its resume
	byPerson := e.Attempts == 0 || !j.takings.byAgent[l] || silent
	if job := j.resumedJob(e.EventID); job != nil && (j.stopped[l] || job.Taking != nil && byPerson) {
		return false
	}
	if j.movedOn(e) {
		return false
	}
	return e.WorkKey != "" && (e.Attempts > 0 || e.Next == "")
}

func (j *Judge) claimed(e events.LeaseClaimed, at time.Time) {
	if e.Lease.Kind != events.KindSeat {
		return
	}
	all := j.seats[e.Lease.ID]
	if len(all) > 0 {
		before := all[len(all)-1]
		j.checkTaken(before, e, at)
		j.checkCalm(e.Lease, at)
		if e.Epoch <= before.epoch {
			j.fault("at %s %s claimed %s under epoch %d, after epoch %d", clockOf(at), e.Owner, e.Lease.ID, e.Epoch, before.epoch)
		}
	}
	ttl := cmp.Or(e.TTL.Duration(), j.ttl)
	if ttl > j.ttl {
		j.fault("at %s %s claimed %s for %v, and older nodes wait only %v", clockOf(at), e.Owner, e.Lease.ID, ttl, j.ttl)
	}
	if e.Over != nil && !e.Over.Dead() {
		j.unfenced[e.Lease.ID] = e.Epoch
	}
	j.tally.Tenures++
	j.seats[e.Lease.ID] = append(all, &tenure{epoch: e.Epoch, owner: e.Owner, ttl: ttl, claimed: at, pulse: j.namedPulse(e, at)})
}

func (j *Judge) renewed(e events.LeaseRenewed, at time.Time) {
	if t := j.tenureOf(e.Lease, e.Epoch); t != nil {
		t.extended = append(t.extended, at)
	}
}

func (j *Judge) released(e events.LeaseReleased, at time.Time) {
	j.checkCalm(e.Lease, at)
	if t := j.tenureOf(e.Lease, e.Epoch); t != nil {
		t.released = at
	}
	for _, r := range j.turnsOf(e.Owner, e.Lease.ID) {
		if r.Epoch == e.Epoch && e.Lease.Kind == events.KindSeat {
			j.fault("at %s %s gave %s back while that turn had not ended: %v", clockOf(at), e.Owner, e.Lease.ID, r.Deed)
		}
	}
}

func (j *Judge) tenureOf(l events.Lease, epoch uint64) *tenure {
	if l.Kind != events.KindSeat {
		return nil
	}
	for _, t := range j.seats[l.ID] {
		if t.epoch == epoch {
			return t
		}
	}
	return nil
}

// cursor takes in a snapshot, and finds attempts by what has changed.
func (j *Judge) cursor(e events.CursorEvent, landed time.Time) {
	handle, box, now := e.Cursor()
	if box == events.Reflect {
		return
	}
	key := handle + " " + string(box)
	before := j.cursors[key]
	j.cursors[key] = now
	if now.Epoch < before.Epoch {
		j.fault("the cursor of %s went back from epoch %d to %d", handle, before.Epoch, now.Epoch)
	}
	if _, opens := e.(events.CursorOpened); opens {
		j.tookOver(takeover{handle, now.Epoch, "cursors"}, landed)
	}
	for _, o := range now.Open {
		was := openAt(before.Open, o.Seq)
		if o.Attempts <= was.Attempts {
			continue
		}
		at := attempt{handle, o.Seq, now.Epoch, now.Owner}
		r := j.records[at]
		if r == nil {
			r = &record{again: was.Running}
			j.records[at] = r
		}
		r.times, r.last = r.times+o.Attempts-was.Attempts, landed
	}
}

func openAt(open []events.OpenMail, seq uint64) events.OpenMail {
	for _, o := range open {
		if o.Seq == seq {
			return o
		}
	}
	return events.OpenMail{}
}
