package knowledge

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// sharedBy is how many seats have a skill before it is proposed for others.
const sharedBy = 3

// SharedSkill is a skill that several seats have under one name. Each has a text of its own.
type SharedSkill struct {
	Name  string
	Seats []string // by handle
}

// SkillNames names the skills on offer to the seat's agent. It is never nil.
func (s *Seat) SkillNames(now time.Time) []string {
	names := []string{}
	for _, k := range s.Offered(now) {
		names = append(names, k.Name)
	}
	return names
}

// SharedSkills lists the skills to propose for other seats, the most common first. Two skills are the
// same if they have the same name.
func SharedSkills(seats map[string]Summary) []SharedSkill {
	having := map[string][]string{}
	for handle, s := range seats {
		for _, name := range s.Skills {
			having[name] = append(having[name], handle)
		}
	}
	var shared []SharedSkill
	for name, handles := range having {
		if len(handles) >= sharedBy {
			slices.Sort(handles)
			shared = append(shared, SharedSkill{name, handles})
		}
	}
	slices.SortFunc(shared, func(a, b SharedSkill) int {
		return cmp.Or(cmp.Compare(len(b.Seats), len(a.Seats)), strings.Compare(a.Name, b.Name))
	})
	return shared
}
