package learning_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// TestSkillsAge: a skill that nobody uses is stale after a month and archived after three. Use brings
// it back, and a pin keeps it.
func TestSkillsAge(t *testing.T) {
	t.Parallel()
	m := newMemory()
	pinned := skill("print")
	pinned.Pinned = true
	m.write(pinned)
	sorts := skill("sort")
	sorts.Origin.From = []events.RowID{events.NewRowID(events.KindEpisode, "merged long ago")}
	m.write(sorts)
	m.write(skill("copy"))
	of := func(name string) events.SkillState {
		row, _ := m.seat.Row(events.NewRowID(events.KindSkill, name))
		return row.Event.(events.SkillLearned).State
	}
	helps := func(name string) {
		e := turn("with "+name+m.now.String(), "Copy it.", "ada")
		e.Skills = []string{name}
		m.write(e)
	}
	began := m.now
	for _, step := range []struct {
		day        int
		helps      string
		sort, copy events.SkillState
	}{
		{29, "", events.SkillActive, events.SkillActive},
		{29, "copy", events.SkillActive, events.SkillActive},
		{31, "", events.SkillStale, events.SkillActive},
		{60, "", events.SkillStale, events.SkillStale},
		{61, "copy", events.SkillStale, events.SkillActive},
		{89, "", events.SkillStale, events.SkillActive},
		{92, "", events.SkillArchived, events.SkillStale},
		{400, "", events.SkillArchived, events.SkillArchived},
		{401, "sort", events.SkillActive, events.SkillArchived},
	} {
		m.now = began.Add(time.Duration(step.day) * day)
		if step.helps != "" {
			helps(step.helps)
		}
		m.learn(t)
		if of("sort") != step.sort || of("copy") != step.copy || of("print") != events.SkillActive {
			t.Errorf("day %d: sort is %s, copy %s, print %s; want %s, %s, active", step.day, of("sort"), of("copy"), of("print"), step.sort, step.copy)
		}
	}
}
