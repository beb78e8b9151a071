package learning

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const (
	// keepsPast is how long rows stay that no answer about the present needs, so that people can ask what
	// the seat knew in these days. Only a bound makes them go earlier.
	keepsPast = 7 * day
	maxMerged = 5000 // episodes that are in a summary and not dropped yet

	maxNotes        = 500    // of one scope that are kept for long, and as many for a short time
	maxAllNotes     = 10_000 // the same for all scopes together
	maxScopedSkills = 1000   // of all scopes together
	shortNote       = 30 * day
	maxPeople       = 2000
	unseenFor       = 180 * day // then the seat drops what it knows of a person
	placeStands     = 180 * day // that an agent forgot: no late write of the row is under way
	callStands      = 90 * day  // of work that was not done: parked mail is kept as long, and may run again
)

// spare plans to drop what is no longer needed.
func (p pass) spare() Upkeep {
	notes, manyNotes := p.spareNotes()
	skills := p.spareSkills()
	due := p.now.Sub(p.Trimmed()).Abs() >= keepsPast // in the future, if a clock was wrong then
	if !due && !manyNotes && len(skills) == 0 && p.MergedCount() <= maxMerged && len(p.people) <= maxPeople {
		return Upkeep{}
	}
	merged, upTo := p.mergedLongAgo()
	people, forget := p.sparePeople()
	drop := slices.Concat(merged, notes, skills, people, p.sparePlaces(), p.spareCalls())
	if len(drop) == 0 {
		return Upkeep{Write: forget}
	}
	plan := Upkeep{Write: forget, Since: map[events.MemoryKind]uint64{}, Drop: drop, Below: p.UpTo() + 1}
	for _, id := range drop[len(merged):] {
		kind, _, _ := id.Split()
		plan.Since[kind] = 0
	}
	if _, now := plan.Since[events.KindEpisode]; !now && len(merged) > 0 {
		plan.Since[events.KindEpisode] = upTo
	}
	return plan
}

// mergedLongAgo lists the episodes whose summaries were written up to a position. From there on the
// summaries tell the whole past.
func (p pass) mergedLongAgo() (ids []events.RowID, upTo uint64) {
	all := p.Merged()
	summaries := make([]uint64, len(all))
	for i, m := range all {
		summaries[i] = m.Into.Seq
		if p.now.Sub(m.Into.At) >= keepsPast {
			upTo = max(upTo, m.Into.Seq)
		}
	}
	slices.Sort(summaries)
	if n := over(len(all), maxMerged); n > 0 {
		upTo = max(upTo, summaries[n-1])
	}
	for _, m := range all {
		if m.Into.Seq <= upTo {
			ids = append(ids, m.ID)
		}
	}
	return ids, upTo
}

// spareNotes lists expired notes. many: there are too many others, and it lists the least used of
// them.
func (p pass) spareNotes() (ids []events.RowID, many bool) {
	var long, short []knowledge.Row
	for _, r := range p.notes {
		switch until := r.Event.(events.NoteKept).Until; {
		case r.Expired(p.now):
			ids = append(ids, r.ID)
		case until.IsZero() || until.Sub(p.now) > shortNote:
			long = append(long, r)
		default:
			short = append(short, r)
		}
	}
	expired := len(ids)
	for _, notes := range [][]knowledge.Row{long, short} {
		var left []knowledge.Row
		for _, scope := range byScope(notes) {
			evicted, kept := p.evict(scope, maxNotes)
			ids, left = appendIDs(ids, evicted), append(left, kept...)
		}
		evicted, _ := p.evict(left, maxAllNotes)
		ids = appendIDs(ids, evicted)
	}
	return ids, len(ids) > expired
}

// spareSkills lists the least used skills of scopes, if there are too many. The limit on writing
// skills holds for each scope, and a seat can have any number of scopes.
func (p pass) spareSkills() []events.RowID {
	scoped := slices.DeleteFunc(slices.Clone(p.skills), func(r knowledge.Row) bool {
		return r.Scope() == "" || r.Event.(events.SkillLearned).Pinned
	})
	evicted, _ := p.evict(scoped, maxScopedSkills)
	return appendIDs(nil, evicted)
}

// evict splits off the least used rows if there are more than limit.
func (p pass) evict(rows []knowledge.Row, limit int) (evicted, kept []knowledge.Row) {
	n := over(len(rows), limit)
	if n > 0 {
		slices.SortFunc(rows, p.lessUsed)
	}
	return rows[:n], rows[n:]
}

// lessUsed orders notes: those that were not used for long first, the least used of them before
// the others. A note is new for a while before its use counts.
func (p pass) lessUsed(a, b knowledge.Row) int {
	lastA, lastB := p.lastUsed(a), p.lastUsed(b)
	recent := func(last time.Time) int {
		if p.now.Sub(last) < staleAfter {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(recent(lastA), recent(lastB)), cmp.Compare(p.used[a.ID].Times, p.used[b.ID].Times),
		lastA.Compare(lastB), cmp.Compare(a.Seq, b.Seq))
}

func (p pass) lastUsed(r knowledge.Row) time.Time { return timing.Later(r.At, p.used[r.ID].Last) }

// sparePeople lists people who did not write for long, and of whom nothing was learned. If there are
// too many others, it lists those too who wrote the longest ago. A row with facts that a person had the seat forget
// is forgotten instead of dropped: else the seat could learn these again.
func (p pass) sparePeople() (drop []events.RowID, forget []knowledge.Change) {
	people := p.people
	if len(people) == 0 {
		return nil, nil
	}
	met, seen := p.Contacts(), map[events.RowID]time.Time{}
	for _, r := range people {
		seen[r.ID] = timing.Later(r.At, met[r.Event.(events.PersonLearned).Person].Last)
	}
	slices.SortFunc(people, func(a, b knowledge.Row) int { return seen[a.ID].Compare(seen[b.ID]) })
	unseen := 0
	for unseen < len(people) && p.now.Sub(seen[people[unseen].ID]) >= unseenFor {
		unseen++
	}
	for _, r := range people[:unseen+over(len(people)-unseen, maxPeople)] {
		if len(r.Event.(events.PersonLearned).Refused) == 0 {
			drop = append(drop, r.ID)
		} else if c, _, err := p.Forget(p.handle, r.ID, "", "not seen for long", events.Origin{By: events.ByLearning, Trust: events.TrustOwn}); err == nil {
			forget = append(forget, c)
		}
	}
	return drop, forget
}

// sparePlaces lists rows that an agent forgot long ago. What a person has forgotten stays so.
func (p pass) sparePlaces() (ids []events.RowID) {
	for _, r := range p.Forgotten() {
		if e := r.Event.(events.RowForgotten); e.By == "" && len(e.Refused) == 0 && p.now.Sub(r.At) >= placeStands {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// spareCalls lists the records of calls whose work will not run again.
func (p pass) spareCalls() (ids []events.RowID) {
	for _, r := range p.calls {
		if p.now.Sub(r.At) >= callStands {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

func appendIDs(ids []events.RowID, rows []knowledge.Row) []events.RowID {
	for _, r := range rows {
		ids = append(ids, r.ID)
	}
	return ids
}
