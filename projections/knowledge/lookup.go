package knowledge

import (
	"iter"
	"maps"

	"github.com/seat-tenure/tenure/events"
)

// A key is something that turns ask for rows by.
type key struct {
	by   attribute
	name string
}

type attribute uint8

const (
	byKind         attribute = iota // without episodes, which are most rows
	byScope                         // as stored
	bySenderScope                   // of an episode without a scope, in a memory that is divided by sender
	byThreadScope                   // the same, by conversation
	byUnscoped                      // notes, people and skills without a scope; other rows decide whose they are
	byConversation                  // of an episode
	byPerson                        // of an episode
	byMail                          // of a call
	byThread                        // of a call
)

// lookup lists rows by their keys, so that a turn does not pay for the rows of other turns.
type lookup map[key]map[events.RowID]struct{}

// keys iterates over the keys of a row, some perhaps twice.
func (r Row) keys(each func(key)) {
	scope, kind := r.Scope(), r.Kind()
	e, isEpisode := r.Event.(events.EpisodeRecorded)
	switch {
	case scope != "":
		each(key{byScope, scope})
	case isEpisode:
		each(key{bySenderScope, episodeScope(events.ScopeSender, e)})
		each(key{byThreadScope, episodeScope(events.ScopeConversation, e)})
	case kind == events.KindNote || kind == events.KindPerson || kind == events.KindSkill:
		each(key{by: byUnscoped})
	}
	if kind != events.KindEpisode {
		each(key{byKind, string(kind)})
	}
	if e.Conversation != "" {
		each(key{byConversation, e.Conversation})
	}
	for _, person := range e.People {
		each(key{byPerson, person})
	}
	if e.Summary != nil {
		for person := range e.Summary.Contacts {
			each(key{byPerson, person})
		}
	}
}

func (l lookup) add(k key, id events.RowID) {
	if l[k] == nil {
		l[k] = map[events.RowID]struct{}{}
	}
	l[k][id] = struct{}{}
}

func (l lookup) remove(k key, id events.RowID) {
	if delete(l[k], id); len(l[k]) == 0 {
		delete(l, k)
	}
}

// list applies lookup.add or lookup.remove to a row, in the lookups that the seat has made.
func (s *Seat) list(r Row, change func(lookup, key, events.RowID)) {
	if r.Event == nil {
		return
	}
	if s.listed != nil {
		r.keys(func(k key) { change(s.listed, k, r.ID) })
	}
	if s.callsListed != nil {
		c := called(r)
		for _, k := range callKeys(c.Thread, c.EventIDs) {
			change(s.callsListed, k, r.ID)
		}
	}
}

// listRows makes the lookup of rows. Only turns need it, so a copy does not pay for it.
func (s *Seat) listRows() {
	if s.listed != nil || s.view {
		return
	}
	s.listed = lookup{}
	for _, r := range s.rows {
		r.keys(func(k key) { s.listed.add(k, r.ID) })
	}
}

// having iterates over at least the rows that have one of the keys.
func (s *Seat) having(keys ...key) iter.Seq[Row] {
	if s.listed == nil {
		return maps.Values(s.rows)
	}
	return func(yield func(Row) bool) {
		for _, k := range keys {
			for id := range s.listed[k] {
				if !yield(s.rows[id]) {
					return
				}
			}
		}
	}
}

// callKeys returns the keys of the calls in a thread, which may be empty, and of those for some mail.
func callKeys(thread string, mail []string) (keys []key) {
	if thread != "" {
		keys = append(keys, key{byThread, thread})
	}
	for _, id := range mail {
		keys = append(keys, key{byMail, id})
	}
	return keys
}

// callsWith returns the rows of the calls that have one of the keys.
func (s *Seat) callsWith(keys []key) map[events.RowID]bool {
	if len(s.calls) == 0 {
		return nil
	}
	if s.callsListed == nil {
		s.callsListed = lookup{}
		for id := range s.calls {
			c := called(s.rows[id])
			for _, k := range callKeys(c.Thread, c.EventIDs) {
				s.callsListed.add(k, id)
			}
		}
	}
	ids := map[events.RowID]bool{}
	for _, k := range keys {
		for id := range s.callsListed[k] {
			ids[id] = true
		}
	}
	return ids
}
