package audit

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// maxParsed bounds how many revisions are kept as parsed companies.
const maxParsed = 16

// revisions are those of the company that the history has shown.
type revisions struct {
	all    []revision      // by rising number
	seq    uint64          // of the newest
	seats  map[string]bool // of the newest
	parsed map[uint64]*company.Company
	// applied is the newest revision that each process has reported to have applied.
	applied map[events.Incarnation]uint64

	// Of the first indexed revisions: the schedules and the human roles that any of them has.
	indexed    int
	declared   map[declaration]bool
	unreadable bool
}

type revision struct {
	number   uint64
	level    int
	at       time.Time
	document []byte // packed
}

// declaration is a schedule of a seat or, without a schedule, a human role.
type declaration struct{ handle, schedule string }

// revised judges a revision: numbers rise by one, the level never falls, and the digest is the document's.
func (a *Auditor) revised(rec events.Recorded, e events.CompanyApplied) {
	r, last := &a.company, a.company.newest()
	now := revision{e.Revision, level.Reported(e.Level), rec.At, e.Document}
	doc, err := company.Unpack(e.Document)
	switch {
	case now.number <= last.number, now.number > last.number+1 && !a.lacks(events.StreamFleet, r.seq):
		a.violation(nobody, RuleCompany, "revision %d follows revision %d", now.number, last.number)
	case now.level < last.level:
		a.violation(nobody, RuleCompany, "revision %d lowers the feature level from %d to %d", now.number, last.level, now.level)
	case err == nil && company.Digest(doc) != e.Digest:
		a.violation(nobody, RuleCompany, "the document of revision %d is not the one that its digest names", now.number)
	}
	if now.number > last.number {
		r.all = append(r.all, now)
		a.archiving(now)
	}
	r.seq, r.seats = rec.Seq, make(map[string]bool, len(e.Seats))
	for _, s := range e.Seats {
		r.seats[s.Handle] = true
	}
}

// neverApplied reports whether the history proves that there was no such revision when rec was written.
func (a *Auditor) neverApplied(rec events.Recorded, number uint64) bool {
	return number > a.company.newest().number && a.unread <= a.company.seq && a.fleetReaches(rec)
}

// reported notes which revision a process says that it has applied.
func (r *revisions) reported(by events.Incarnation, facts *events.NodeFacts) {
	if facts != nil && facts.CompanyRevision > r.applied[by] {
		r.applied[by] = facts.CompanyRevision
	}
}

func (r *revisions) newest() revision {
	if len(r.all) == 0 {
		return revision{}
	}
	return r.all[len(r.all)-1]
}

// at returns the number of the newest revision at a time of the broker, or 0.
func (r *revisions) at(t time.Time) uint64 {
	i, _ := slices.BinarySearchFunc(r.all, t, func(v revision, t time.Time) int { return cmp.Or(v.at.Compare(t), -1) })
	if i == 0 {
		return 0
	}
	return r.all[i-1].number
}

// superseding returns the revision that had replaced the named one well before t, or nil if there is none that can be read.
func (r *revisions) superseding(named uint64, t time.Time) (_ *company.Company, number uint64) {
	if number = r.at(t.Add(-skew)); number <= named {
		return nil, 0
	}
	return r.read(number), number
}

func (r *revisions) find(number uint64) (i int, found bool) {
	return slices.BinarySearchFunc(r.all, number, func(v revision, n uint64) int { return cmp.Compare(v.number, n) })
}

// levelOf returns the feature level of a revision that the history has.
func (r *revisions) levelOf(number uint64) int {
	i, _ := r.find(number)
	return r.all[i].level
}

// read returns a revision's company, or nil if the history has none that this build can read.
func (r *revisions) read(number uint64) *company.Company {
	if c, cached := r.parsed[number]; cached {
		return c
	}
	i, found := r.find(number)
	if !found {
		return nil
	}
	if len(r.parsed) >= maxParsed {
		clear(r.parsed)
	}
	r.parsed[number] = nil
	if doc, err := company.Unpack(r.all[i].document); err == nil {
		if c, err := company.ParseApplied("revision", doc); err == nil {
			r.parsed[number] = &c
		}
	}
	return r.parsed[number]
}

// undeclared reports whether the history proves that no revision so far has d.
func (a *Auditor) undeclared(d declaration) bool {
	r := &a.company
	for ; r.indexed < len(r.all) && !r.declared[d]; r.indexed++ {
		c := r.read(r.all[r.indexed].number)
		if c == nil {
			r.unreadable = true
			continue
		}
		for _, role := range c.Roles {
			if role.Kind == company.Human {
				r.declared[declaration{handle: role.Handle}] = true
			}
			for _, s := range role.Schedules {
				r.declared[declaration{role.Handle, s.Name}] = true
			}
		}
	}
	return !r.declared[d] && !r.unreadable && a.unread == 0
}
