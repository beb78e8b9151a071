package knowledge

import (
	"cmp"
	"fmt"
	"iter"
	"maps"

	"github.com/seat-tenure/tenure/events"
)

// Scope is the part of a seat's memory that a turn may read and change.
type Scope struct {
	Name string           // see events.ScopeMode
	Mode events.ScopeMode // attributes the rows that were stored without a scope, unless it Shares
	// Source is the program that writes a conversation's mail without a sender. Rows without a scope name it as their
	// sender, so those that it caused in this conversation belong to the scope too.
	Source string
}

// Scope returns the scope in which the row was stored.
func (r Row) Scope() string { return r.Event.Row().Origin.Scope }

// In returns a read-only view that holds only the rows visible in a scope, so that no query can
// forget to filter. The view is valid until s changes. After the first, it costs by the size of the scope.
func (s *Seat) In(scope Scope) *Seat {
	s.listRows()
	if scope == (Scope{}) && !s.scoped {
		return s
	}
	view := &Seat{rows: map[events.RowID]Row{}, upTo: s.upTo, index: s.index, view: true, scope: scope.Name}
	for r := range s.near(scope) {
		if r.shared() || s.owns(scope, r) {
			view.rows[r.ID] = r
		}
	}
	return view
}

// near iterates over at least the rows that are visible in a scope.
func (s *Seat) near(scope Scope) iter.Seq[Row] {
	switch {
	case scope.Name == "": // work without a scope, on a seat that also has rows with one
		return maps.Values(s.rows)
	case scope.Mode == events.ScopeSender && scope.Source == "":
		return s.having(key{byScope, scope.Name}, key{bySenderScope, scope.Name}, key{by: byUnscoped})
	default:
		return s.having(key{byScope, scope.Name}, key{byThreadScope, scope.Name}, key{by: byUnscoped})
	}
}

func (s *Seat) owns(scope Scope, r Row) bool {
	owner := s.ScopeOf(scope.Mode, r)
	if scope.Source != "" && r.Scope() == "" && owner == events.ScopeSender.Scope(scope.Source, "", "") {
		owner = s.ScopeOf(events.ScopeConversation, r)
	}

	return scope.Name != events.MixedScope && owner == scope.Name
}

// shared reports whether the row is a skill that an operator taught. Origin.By alone does not tell,
// because pinning and ageing overwrite it; but the text of an agent always names its turn.
func (r Row) shared() bool {
	e, is := r.Event.(events.SkillLearned)
	o := e.Origin
	return is && o.Scope == "" && o.WorkKey == "" && o.Run == "" && (o.By == events.ByPerson || o.By == events.ByLearning)
}

// ScopeOf returns the scope that a row belongs to. A row that was stored before the memory was
// divided belongs to the scope of the turns it comes from, or to events.MixedScope if they differ
// or are unknown.
func (s *Seat) ScopeOf(mode events.ScopeMode, r Row) string {
	if stored := r.Scope(); stored != "" || mode.Shares() {
		return stored
	}
	switch e := r.Event.(type) {
	case events.EpisodeRecorded:
		return episodeScope(mode, e)
	case events.NoteKept:
		return s.originScope(mode, e.Origin)
	case events.SkillLearned:
		if e.Prev == 0 || e.Origin.By == events.ByPerson { // else it may keep what another customer's turn wrote, unseen
			return s.originScope(mode, e.Origin)
		}
	case events.PersonLearned:
		return commonScope(e.Known, func(f events.KnownFact) string { return s.originScope(mode, f.Origin) })
	}
	return events.MixedScope
}

func episodeScope(mode events.ScopeMode, e events.EpisodeRecorded) string {
	switch {
	case e.Origin.Scope != "":
		return e.Origin.Scope
	case mode == events.ScopeSender && events.ScheduleOf(cmp.Or(e.EventIDs...)) != "": // it may report on any customer
		return events.MixedScope
	case mode != events.ScopeSender || len(e.People) == 0:
		return mode.Scope("", e.Conversation, "")
	case len(e.People) > 1 || e.Summary != nil && e.Summary.Contacts[e.People[0]] < e.Summary.Turns:
		return events.MixedScope
	}
	return mode.Scope(e.People[0], "", "")
}

func (s *Seat) originScope(mode events.ScopeMode, o events.Origin) string {
	sender := ""
	if o.By == events.ByTurn && len(o.From) == 0 {
		sender = o.Who
	}
	turns := o.From
	if o.WorkKey != "" || len(turns) == 0 { // reflection has sources, but no episode of its own
		turns = append([]events.RowID{events.NewRowID(events.KindEpisode, cmp.Or(o.WorkKey, o.Run))}, turns...)
	}
	return commonScope(turns, func(turn events.RowID) string {
		for _, id := range [...]events.RowID{turn, s.summary(turn)} {
			if e, is := s.newest(id).Event.(events.EpisodeRecorded); is {
				return episodeScope(mode, e)
			}
		}
		return mode.Scope(sender, "", "")
	})
}

// commonScope returns the one scope that all items have, or events.MixedScope.
func commonScope[T any](items []T, scopeOf func(T) string) string {
	common := events.MixedScope
	for i, item := range items {
		scope := scopeOf(item)
		if i > 0 && scope != common {
			return events.MixedScope
		}
		common = scope
	}
	return common
}

// CheckForget returns an error unless a turn in the scope may forget the row. A row of another
// scope gets the same error as one that does not exist.
func (s *Seat) CheckForget(scope Scope, id events.RowID) error {
	switch r := s.newest(s.summary(id)); {
	case r.Event == nil || !Tells(id) || s.owns(scope, r):
		return nil // Forget decides
	case r.shared():
		return fmt.Errorf("id: an operator taught %s for everybody, and only an operator can remove it", id)
	}
	return fmt.Errorf("id: %w %s", ErrNoRow, id)
}

// Skill returns the skill with that name. In a scope, its own version hides the shared one,
// unless an operator has changed the shared one since.
func (s *Seat) Skill(name string) (Row, bool) {
	shared, has := s.Row(events.NewRowID(events.KindSkill, name))
	own, refined := s.Row(events.NewRowID(events.KindSkill, events.Scoped(s.scope, name)))
	if !refined || has && shared.Seq > own.Seq && shared.Event.Row().Origin.By == events.ByPerson {
		return shared, has
	}
	return own, true
}

// SkillID returns the row that an operator means by a skill's name. Several scopes may use one
// name, so their skills are named by row id.
func (s *Seat) SkillID(name string) events.RowID {
	byName := events.NewRowID(events.KindSkill, name)
	if r := s.rows[events.RowID(name)]; r.Kind() == events.KindSkill && s.At(byName) == 0 {
		return r.ID
	}
	return byName
}

// banned returns the tombstone of a row that an operator erased in this scope, or before the
// memory was divided. The reason for the latter may be about somebody else, so it is withheld.
func (s *Seat) banned(kind events.MemoryKind, scope, of string) (events.RowForgotten, bool) {
	gone, _ := s.rows[events.NewRowID(kind, events.Scoped(scope, of))].Event.(events.RowForgotten)
	if gone.By == "" && scope != "" {
		gone, _ = s.rows[events.NewRowID(kind, of)].Event.(events.RowForgotten)
		gone.Why = "it must not be kept"
	}
	return gone, gone.By != ""
}
