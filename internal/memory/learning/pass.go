// Package learning decides what a seat's memory keeps, so that it stays bounded for years and needs
// no model. Read it in this order:
//
//   - pass.go: what one pass over a memory does.
//   - skills.go: unused skills are archived.
//   - episodes.go, similar.go and summary.go: old turns are merged, and every turn still counts.
//   - recurring.go: finds work that a skill may help with.
//   - spare.go: rows that are no longer needed are dropped.
//
// It reads no clock and no log: Pass is a function of what the seat knows and the time.
package learning

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const day = 24 * time.Hour

// Upkeep is what one pass does. It writes each change and waits until that is stored. Then it records
// since when the memory is complete (knowledge.Seat.Trim), and drops rows in their order. It may end
// after any step.
type Upkeep struct {
	Write []knowledge.Change
	Since map[events.MemoryKind]uint64 // see events.MemoryTrimmed
	Drop  []events.RowID
	Below uint64 // versions of the dropped rows from this position on stay
	More  bool   // there is more to do, for another pass
}

// maxWrites bounds the changes of one plan.
const maxWrites = 100

// pass is a look at one memory.
type pass struct {
	*knowledge.Seat
	handle string
	now    time.Time

	episodes int
	old      []knowledge.Row // episodes
	notes    []knowledge.Row // expired ones too
	people   []knowledge.Row
	skills   []knowledge.Row
	calls    []knowledge.Row
	used     map[events.RowID]events.RowUse // notes and skills
	helped   map[string]time.Time           // skills, as turns say
}

// Pass decides what to do about a seat's memory now.
func Pass(seat *knowledge.Seat, handle string, now time.Time) Upkeep {
	p := pass{Seat: seat, handle: handle, now: now, helped: map[string]time.Time{}}
	for r := range seat.All() {
		p.sort(r)
	}
	plan := p.spare()
	plan.Write = slices.Concat(plan.Write, p.aged(), p.summaries())
	plan.More = len(plan.Write) > maxWrites
	plan.Write = plan.Write[:min(len(plan.Write), maxWrites)]
	return plan
}

// Overgrown reports whether a seat has more episodes than a pass would leave. It takes constant time.
func Overgrown(seat *knowledge.Seat) bool {
	return seat.EpisodeCount() > maxEpisodes || seat.MergedCount() > maxMerged
}

// sort puts a row where the pass looks for it.
func (p *pass) sort(r knowledge.Row) {
	switch e := r.Event.(type) {
	case events.EpisodeRecorded:
		p.episodes++
		if p.now.Sub(e.Ended) > restsFor {
			p.old = append(p.old, r)
		}
		for _, skill := range e.Skills { // a summary names none: its turns are long over
			p.helped[skill] = timing.Later(p.helped[skill], e.Ended)
		}
	case events.NoteKept:
		p.notes = append(p.notes, r)
	case events.PersonLearned:
		p.people = append(p.people, r)
	case events.SkillLearned:
		p.skills = append(p.skills, r)
	case events.CallBegun, events.CallReturned:
		p.calls = append(p.calls, r)
	case events.RowsUsed:
		p.used = e.Rows
	}
}

// Fits says whether a change of a plan is still right: the row is as the pass saw it, and the rows that a summary
// replaces are there. Other rows outlive the turns that they come from.
func Fits(seat *knowledge.Seat, c knowledge.Change) bool {
	e := c.Event.(events.MemoryEvent)
	now, _ := seat.Row(events.IDOf(e))
	summary, _ := e.(events.EpisodeRecorded)
	for _, id := range summary.Origin.From {
		if _, there := seat.Row(id); !there {
			return false
		}
	}
	return now.Seq == e.Row().Prev
}
