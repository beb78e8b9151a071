package audit

import (
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
)

// estate is what the auditor knows of tasks, pages, files and copies.
type estate struct {
	anchor    events.EstateAnchored // the newest
	snapshots map[uint64]bool       // generations that began with the rows of a copy
	records   map[records.Key]version
}

// version is the newest version of a record, without its texts.
type version struct {
	seq, generation uint64
	number          int
	deleted         bool
	content         uint64 // a fingerprint of all but told
	told            [2]int // the versions about which a task's owner was sent mail
	task            *taskFacts
}

type taskFacts struct {
	state, owner, claimOp string
	content               uint64 // a fingerprint of what only the owner and people may edit
}

func versionOf(seq uint64, r records.Record) version {
	t := r.Task
	v := version{seq: seq, generation: r.Generation, number: r.Version, deleted: r.Deleted, told: [2]int{t.Told, t.Reminded}}
	if r.Kind == events.EstateTask && !r.Deleted {
		v.task = &taskFacts{t.State, t.Owner, t.ClaimOp, fingerprint(t.Title, r.Text, t.Priority, t.Labels)}
	}
	r.Task.Told, r.Task.Reminded = 0, 0
	v.content = fingerprint(r)
	return v
}

// anchored judges an anchor: generations rise, and within one its beginning stays and its floor rises.
func (a *Auditor) anchored(e events.EstateAnchored) {
	switch before := a.estate.anchor; {
	case e.Generation < before.Generation:
		a.violation(nobody, RuleRecord, "the estate went back from generation %d to %d", before.Generation, e.Generation)
		return
	case e.Generation > before.Generation:
	case e.Head != before.Head || e.From != before.From:
		a.violation(nobody, RuleRecord, "generation %d of the estate began a second time", e.Generation)
	case e.Floor < before.Floor:
		a.violation(nobody, RuleRecord, "the floor of the estate went back from position %d to %d", before.Floor, e.Floor)
	}
	a.estate.anchor, a.estate.snapshots[e.Generation] = e, e.From != ""
}

// recorded judges a version of a record against the one before it in its generation.
func (a *Auditor) recorded(rec events.Recorded, e records.Record) {
	key, now := records.KeyOf(e), versionOf(rec.Seq, e)
	before, seen := a.estate.records[key]
	if e.Generation > a.estate.anchor.Generation && a.unread == 0 && a.fleetReaches(rec) {
		a.violation(nobody, RuleRecord, "%s is of generation %d, which never began", key, e.Generation)
		return
	}
	if e.Generation < before.generation {
		return // a late write, which copies ignore
	}
	if handle, bySeat := strings.CutPrefix(e.By, records.BySeat("")); bySeat && a.fleetReaches(rec) {
		if l := a.leases[events.SeatLease(handle)]; l == nil || l.claims == 0 && !l.holes {
			a.violation(nobody, RuleRecord, "%s was written by the seat %q, which nobody ever held", key, handle)
		}
	}
	if seen && e.Generation == before.generation && !a.follows(e, now, before) {
		return
	}
	a.estate.records[key] = now
}

// follows judges the step from one version to the next, and reports whether the record is now at the new one.
func (a *Auditor) follows(e records.Record, now, before version) bool {
	key, gap := records.KeyOf(e), a.lacks(events.StreamEstate, before.seq)
	switch {
	case now.number == 1 && before.seq <= a.estate.anchor.Floor && (before.deleted || gap):
		// Its tombstone was purged while the history was read, and it was created anew.
	case now.number < before.number:
		a.violation(nobody, RuleRecord, "%s went back from version %d to %d", key, before.number, now.number)
		return false
	case now.number == before.number:
		mailed := now.task != nil && now.told != before.told
		if now.content != before.content || !mailed && !a.estate.snapshots[e.Generation] { // a snapshot's batch may be stored twice
			a.violation(nobody, RuleRecord, "%s has a second version %d", key, now.number)
			return false
		}
	case now.number > before.number+1:
		if !gap {
			a.violation(nobody, RuleRecord, "%s leaps from version %d to %d", key, before.number, now.number)
		}
	case before.task != nil && now.task != nil:
		a.taskChanged(e, *now.task, *before.task)
	}
	return true
}

// taskChanged judges a change of a task by the law that decided it: asked for that change, it must not refuse.
func (a *Auditor) taskChanged(e records.Record, now, before taskFacts) {
	if now == before {
		return // a note, which anybody may add
	}
	q := records.Request{Method: records.Update, Kind: e.Kind, ID: e.ID, By: e.By, Op: "audit", State: now.state, Owner: &now.owner}
	did := "changed"
	if now.claimOp != "" && now.claimOp != before.claimOp {
		q.Method, q.Picked, did = records.Claim, true, "claimed for "+now.owner
	}
	was := records.Record{Kind: e.Kind, ID: e.ID, Version: e.Version - 1, Task: events.TaskFields{State: before.state, Owner: before.owner}}
	if _, _, err := records.Decide(was, q, records.Situation{}); err != nil {
		state := before.state
		if before.owner != "" {
			state += " and belonged to " + before.owner
		}
		a.violation(nobody, RuleTask, "%s was %s by %s, although it was %s", records.KeyOf(e), did, e.By, state)
	}
}
