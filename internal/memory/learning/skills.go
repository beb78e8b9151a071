package learning

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// A skill that was not used for so long is stale, and at last archived. A stale one is used again,
// or refined, and active.
const (
	staleAfter   = 30 * day
	archiveAfter = 90 * day
)

// aged changes the states of skills. A skill was used when it was read, or a turn says that it
// helped.
func (p pass) aged() []knowledge.Change {
	var changes []knowledge.Change
	for _, r := range p.skills {
		e := r.Event.(events.SkillLearned)
		state, why := p.state(e.State, r.At, timing.Later(p.used[r.ID].Last, p.helped[e.Name]))
		if e.Pinned || state == e.State {
			continue
		}
		e.State, e.Why, e.Prev = state, why, r.Seq
		e.Origin.By = events.ByLearning // it still comes from the same turn
		changes = append(changes, knowledge.Change{Event: e, Fenced: true})
	}
	return changes
}

// state says what becomes of a skill that is in a state since then, and why.
func (p pass) state(now events.SkillState, since, used time.Time) (events.SkillState, string) {
	again := used.After(since)
	if again {
		since = used
	}
	unused := p.now.Sub(since)
	switch {
	case now == events.SkillActive && unused >= staleAfter:
		return events.SkillStale, fmt.Sprintf("unused for %d days", staleAfter/day)
	case now != events.SkillActive && again && unused < staleAfter:
		return events.SkillActive, "used again"
	case now == events.SkillStale && unused >= archiveAfter-staleAfter: // it was unused before, too
		return events.SkillArchived, fmt.Sprintf("unused for %d days", archiveAfter/day)
	}
	return now, ""
}
