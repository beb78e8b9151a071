package knowledge

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// At returns the position of the row's newest version, also when it is forgotten; 0 when the seat
// never had it.
func (s *Seat) At(id events.RowID) uint64 { return s.newest(id).Seq }

// ChangeSkill decides how a person changes a skill's state. known means that the skill is in that
// state. A skill is trusted as far as before.
func (s *Seat) ChangeSkill(handle, name, by, why string, change func(*events.SkillLearned)) (c Change, known bool, err error) {
	row, there := s.Row(s.SkillID(name))
	if !there {
		return c, false, fmt.Errorf("the seat has forgotten the skill %q", name)
	}
	old := row.Event.(events.SkillLearned)
	e := old
	if change(&e); e.State == old.State && e.Pinned == old.Pinned {
		return c, true, nil
	}
	origin := old.Origin
	origin.By, origin.Who = events.ByPerson, by
	e.Why = why
	e.RowBody = s.body(handle, events.KindSkill, events.Scoped(origin.Scope, e.Name), origin)
	return Change{Event: e, Fenced: true}, false, nil
}

// TeachSkill decides how a person gives the seat a skill, or replaces its text. If summary is "", the
// first line of the text is the summary. known means that the seat offers its agent that text already.
func (s *Seat) TeachSkill(handle, name, summary, body, by, why string) (c Change, known bool, err error) {
	if err := CheckSkill(name, summary, body); err != nil {
		return c, false, err
	}
	c, err = s.RefineSkill(handle, name, body, why, events.Origin{By: events.ByPerson, Who: by, Trust: events.TrustTold})
	if err != nil {
		return c, false, err
	}
	e := c.Event.(events.SkillLearned)
	if summary = strings.TrimSpace(summary); summary != "" {
		e.Summary = summary
	}
	c.Event = e
	row, _ := s.Row(events.IDOf(e))
	old, is := row.Event.(events.SkillLearned)
	return c, is && old.Body == e.Body && old.Summary == e.Summary && old.State == e.State, nil
}
