package knowledge

import (
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// Reflected records which turns a seat has reflected on. One reflection covers one scope, so
// scopes advance separately.
type Reflected struct {
	UpTo  uint64            // all turns up to this position
	ahead map[string]uint64 // by scope, its turns up to a later one
}

// Reflection is a set of turns that a seat reflects on together.
type Reflection struct {
	Scope Scope
	Turns []Row     // the newest first
	After Reflected // the seat's progress once this reflection is done
	More  bool      // other turns are waiting
}

// NextReflection selects the oldest turn that is waiting and later ones of the same scope, limit in all. It passes
// over turns whose notes no later mail could read.
func (s *Seat) NextReflection(mode events.ScopeMode, done Reflected, limit int) Reflection {
	var waiting []Row
	for _, r := range s.rows {
		if r.Seq <= done.UpTo || !r.isTurn() {
			continue
		}
		if scope := s.ScopeOf(mode, r); r.Seq > done.ahead[scope] && events.Lasting(scope) {
			waiting = append(waiting, r)
		}
	}
	if len(waiting) == 0 {
		return Reflection{After: done}
	}
	newestFirst(waiting)
	slices.Reverse(waiting)
	scope, turns := s.FirstScope(mode, waiting)
	turns = together(turns[:min(max(limit, 1), len(turns))])
	after := Reflected{UpTo: done.UpTo, ahead: map[string]uint64{}}
	maps.Copy(after.ahead, done.ahead)
	after.ahead[scope.Name] = turns[len(turns)-1].Seq
	more := len(turns) < len(waiting)
	if more {
		i := 0
		for i < len(turns) && turns[i].ID == waiting[i].ID {
			i++
		}
		after.UpTo = waiting[i].Seq - 1
	} else {
		after.UpTo = slices.Max(slices.Collect(maps.Values(after.ahead)))
	}
	maps.DeleteFunc(after.ahead, func(_ string, seq uint64) bool { return seq <= after.UpTo })
	slices.Reverse(turns)
	return Reflection{scope, turns, after, more}
}

// FirstScope returns the scope of the first row, and those of the rows that belong to it.
func (s *Seat) FirstScope(mode events.ScopeMode, rows []Row) (Scope, []Row) {
	if len(rows) == 0 {
		return Scope{}, nil
	}
	scope := Scope{Name: s.ScopeOf(mode, rows[0]), Mode: mode}
	return scope, slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return !s.owns(scope, r) })
}
