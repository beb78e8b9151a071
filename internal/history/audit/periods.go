package audit

import (
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

// periods are the times of which a history knows nothing, or has no attestations.
type periods struct {
	restores   []period // from the backup to its restore
	unarchived []period // the last has no end while the archive is off
	archived   bool     // some revision has had an archive
}

type period struct {
	at       place
	from, to time.Time
}

// restored follows what a restore adds to FLEET: first a marker, and from feature level 2 the record of its backup. before
// is the stamp of the preceding message, which stands in for the backup's time until then.
func (a *Auditor) restored(rec events.Recorded, before time.Time) {
	if rec.Meta.Actor != events.RestoreActor || rec.Meta.Source.NodeID() != events.RestoreActor {
		return
	}

	p := &a.periods
	switch e := rec.Event.(type) {
	case events.StreamMarked:
		p.restores = append(p.restores, period{a.at, before, rec.At})
	case events.BackupTaken:
		if n := len(p.restores); n > 0 {
			p.restores[n-1].from = e.TakenAt
		}
	default:
	}
}

// restoredSince reports whether the fleet was restored after that position of FLEET.
func (p *periods) restoredSince(seq uint64) bool {
	return len(p.restores) > 0 && p.restores[len(p.restores)-1].at.seq > seq
}

// archiving follows whether a new revision has an archive.
func (a *Auditor) archiving(v revision) {
	on := false
	if v.level >= level.Five {
		c := a.company.read(v.number)
		if c == nil {
			return
		}
		on = c.Archive != nil
	}

	p := &a.periods
	p.archived = p.archived || on
	last := len(p.unarchived) - 1
	wasOff := last >= 0 && p.unarchived[last].to.IsZero()
	switch {
	case on && wasOff:
		p.unarchived[last].to = v.at
	case !on && !wasOff:
		p.unarchived = append(p.unarchived, period{at: a.at, from: v.at})
	}
}

// notePeriods puts a note on each period before the other notes, which must not crowd them out.
func (a *Auditor) notePeriods() {
	others := a.report.Notes
	a.report.Notes = []Finding{}
	for _, p := range a.periods.restores {
		a.at = p.at
		a.note(nobody, NoteRestore, "the fleet was restored from a backup: this history does not know what happened %s", p)
	}
	if a.periods.archived {
		for _, p := range a.periods.unarchived {
			a.at = p.at
			a.note(nobody, NoteUnarchived, "the archive was off %s: the calls of that time are not attested", p)
		}
	}

	room := MaxFindings + a.foreign.listed - len(a.report.Notes)
	a.report.Notes = append(a.report.Notes, others[:min(len(others), room)]...)
}

func (p period) String() string {
	from := "from " + p.from.UTC().Format(time.RFC3339)
	if p.to.IsZero() {
		return from + " on"
	}
	return from + " to " + p.to.UTC().Format(time.RFC3339)
}
