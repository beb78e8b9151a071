package learning

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const (
	recentFor  = 7 * day // turns that are compared with each other
	manyTools  = 5       // of a turn that a skill may help with
	draftEvery = day
)

// Recurring lists work that a seat did several times in the last days, each time with many tools and
// without a skill. A skill may help with it. Each element has the turns of one kind of work.
func Recurring(seat *knowledge.Seat, now time.Time) [][]knowledge.Row {
	var recent, skills []knowledge.Row
	for r := range seat.All() {
		switch e := r.Event.(type) {
		case events.EpisodeRecorded:
			if e.Summary == nil && e.Outcome == events.OutcomeDone && len(e.Tools) >= manyTools && len(e.Skills) == 0 && now.Sub(e.Ended) < recentFor {
				recent = append(recent, r)
			}
		case events.SkillLearned:
			skills = append(skills, r)
		}
	}
	slices.SortFunc(recent, func(a, b knowledge.Row) int { return cmp.Compare(a.Seq, b.Seq) })
	groups, _ := similar(recent, toolsOf)
	for _, r := range seat.Forgotten() {
		if r.Kind() == events.KindSkill {
			skills = append(skills, r)
		}
	}
	return slices.DeleteFunc(groups, func(turns []knowledge.Row) bool {
		return slices.ContainsFunc(skills, func(skill knowledge.Row) bool { return covers(skill, turns) })
	})
}

// RecurringWorks describes recurring work to people, the newest first.
func RecurringWorks(knows *knowledge.Seat, now time.Time, limit int) (works []knowledge.Work) {
	for _, turns := range Recurring(knows, now) {
		var w knowledge.Work
		for _, r := range turns[max(0, len(turns)-knowledge.MaxBack):] {
			w.Turns = append(w.Turns, r.ID)
		}
		last := turns[len(turns)-1].Event.(events.EpisodeRecorded)
		w.Tools, w.Ended, w.Asked = last.Tools, last.Ended, knowledge.FirstLine(last.Asked, 200)
		works = append(works, w)
	}
	slices.SortFunc(works, func(a, b knowledge.Work) int { return b.Ended.Compare(a.Ended) })
	return works[:min(len(works), limit)]
}

// covers says whether a skill was made from some of the turns, or was forgotten after them: then it is
// not proposed again.
func covers(skill knowledge.Row, turns []knowledge.Row) bool {
	if skill.Forgotten() {
		return skill.Seq > turns[len(turns)-1].Seq
	}
	from := skill.Event.Row().Origin.From
	return slices.ContainsFunc(turns, func(r knowledge.Row) bool { return slices.Contains(from, r.ID) })
}

// Drafted says whether the seat has written a skill while it looked back, within the last day.
func Drafted(seat *knowledge.Seat, now time.Time) bool {
	for _, r := range seat.Rows(now, events.KindSkill) {
		if o := r.Event.Row().Origin; o.By == events.ByReflection && now.Sub(r.At) < draftEvery {
			return true
		}
	}
	return false
}
