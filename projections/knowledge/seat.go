// Package knowledge is what one seat knows: the fold of its rows. Read it in this order:
//
//   - seat.go: the rows, folded from their events.
//   - decide.go: what a new fact, a refined skill or a wish to forget makes of them.
//   - scope.go and backlog.go: which rows a turn may read, and reflection scope by scope.
//   - lookup.go: rows by scope, conversation, person and mail.
//   - copies.go: where the text of a forgotten row may remain.
//   - recall.go and opening.go: what an agent finds, and what a turn begins with.
//   - vectors.go: what rows mean, where a model says it.
//   - merged.go: the episodes that summaries stand for.
//   - calls.go: what the seat's agent did outside, for work that is not done.
//   - outside.go: the same for people, with what it did for finished work.
//   - past.go: what the seat knew earlier.
//
// A Seat reads no clock and no log, and the same events give the same answers everywhere.
package knowledge

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// Row is the newest version of one row.
type Row struct {
	ID    events.RowID
	Seq   uint64    // its position
	At    time.Time // its writer's clock, for people
	Epoch uint64    // of the tenure that wrote it
	Event events.MemoryEvent
}

// Kind returns the row's kind. It does not check the id, because a search calls it for every row.
func (r Row) Kind() events.MemoryKind {
	kind, _, _ := strings.Cut(string(r.ID), "-")
	return events.MemoryKind(kind)
}

// Forgotten reports whether the row was forgotten, so that only its tombstone is left.
func (r Row) Forgotten() bool {
	_, is := r.Event.(events.RowForgotten)
	return is
}

// Expired reports whether the row was to be kept only until now or earlier.
func (r Row) Expired(now time.Time) bool {
	note, is := r.Event.(events.NoteKept)
	return is && !note.Until.IsZero() && !now.Before(note.Until)
}

// Happened returns when what the row says was so: when a turn ended, else when the row was written. A
// summary of old turns is written long after them.
func (r Row) Happened() time.Time {
	if e, is := r.Event.(events.EpisodeRecorded); is && !e.Ended.IsZero() {
		return e.Ended
	}
	return r.At
}

// Seat is what one seat knows. The zero value knows nothing. It is not safe for concurrent use.
type Seat struct {
	rows    map[events.RowID]Row          // without those in merged
	merged  map[events.RowID]Row          // that a summary stands for
	into    map[events.RowID]events.RowID // the summary of each of its members
	since   map[events.MemoryKind]When    // see events.MemoryTrimmed
	trimmed time.Time                     // when that was said last
	calls   map[events.RowID]bool         // those of rows that are calls
	others  map[events.RowID]bool         // the rows other than episodes; nil in a view
	upTo    uint64
	scoped  bool   // some row has, or had, a scope
	view    bool   // see In
	scope   string // of a view
	loose   bool   // some vectors may be of rows that are gone
	// index finds rows by their words. It is made at the first question, so that a seat is not
	// dark for it.
	index *textsearch.Index

	listed, callsListed lookup // nil until they are needed
}

// Apply takes in an event of the seat's memory. Older versions of a row change nothing, so events
// may come twice and in any order.
func (s *Seat) Apply(r events.Recorded) {
	s.upTo = max(s.upTo, r.Seq)
	switch e := r.Event.(type) {
	case events.MemoryTrimmed:
		s.trim(r, e)
	case events.MemoryEvent:
		id := events.IDOf(e)
		if s.newest(id).Seq < r.Seq {
			s.put(Row{ID: id, Seq: r.Seq, At: r.Meta.Time, Epoch: r.Meta.Epoch, Event: e})
		}
	}
}

// put takes in a row's newest version.
func (s *Seat) put(r Row) {
	if s.rows == nil {
		s.rows, s.merged, s.into = map[events.RowID]Row{}, map[events.RowID]Row{}, map[events.RowID]events.RowID{}
		s.calls, s.others = map[events.RowID]bool{}, map[events.RowID]bool{}
	}
	if gone, is := r.Event.(events.RowForgotten); is {
		for _, id := range gone.Calls {
			s.hide(id)
		}
	}
	s.scoped = s.scoped || r.Scope() != ""
	s.merge(r)
	if into, is := s.into[r.ID]; is {
		s.merged[r.ID] = r.within(s.newest(into))
		return
	}
	s.list(s.rows[r.ID], lookup.remove)
	s.list(r, lookup.add)
	s.rows[r.ID], s.loose = r, true
	if r.Kind() == events.KindCall {
		s.calls[r.ID] = true
	}
	if s.others != nil && r.Kind() != events.KindEpisode {
		s.others[r.ID] = true
	}
	s.reindex(r)
}

// Drop takes out rows that were deleted from the log.
func (s *Seat) Drop(ids ...events.RowID) {
	for _, id := range ids {
		s.part(s.newest(id))
		delete(s.merged, id)
		s.hide(id)
	}
}

// hide takes a row out of what the seat answers with.
func (s *Seat) hide(id events.RowID) {
	s.list(s.rows[id], lookup.remove)
	delete(s.rows, id)
	delete(s.calls, id)
	delete(s.others, id)
	s.loose = true
	if s.index != nil {
		s.index.Remove(string(id))
	}
}

// UpTo is the position up to which the seat's memory is known here.
func (s *Seat) UpTo() uint64 { return s.upTo }

// Row returns one row; ok is false when there is none, or only its place.
func (s *Seat) Row(id events.RowID) (r Row, ok bool) {
	r, ok = s.rows[id]
	return r, ok && !r.Forgotten()
}

// Rows lists the rows of these kinds, all when none is named, the newest first. Forgotten and expired
// rows are left out.
func (s *Seat) Rows(now time.Time, kinds ...events.MemoryKind) []Row {
	var rows []Row
	for r := range s.candidates(kinds...) {
		if (len(kinds) == 0 || slices.Contains(kinds, r.Kind())) && !r.Forgotten() && !r.Expired(now) {
			rows = append(rows, r)
		}
	}
	newestFirst(rows)
	return rows
}

// candidates iterates over at least the rows of these kinds. A busy seat's rows are mostly episodes, which it
// skips if it can.
func (s *Seat) candidates(kinds ...events.MemoryKind) iter.Seq[Row] {
	if len(kinds) == 0 || slices.Contains(kinds, events.KindEpisode) {
		return maps.Values(s.rows)
	}
	var keys []key
	for i, kind := range kinds {
		if !slices.Contains(kinds[:i], kind) {
			keys = append(keys, key{byKind, string(kind)})
		}
	}
	return s.having(keys...)
}

// All iterates over the rows, expired ones too, but not over forgotten ones. The order is random.
func (s *Seat) All() iter.Seq[Row] {
	return func(yield func(Row) bool) {
		for _, r := range s.rows {
			if !r.Forgotten() && !yield(r) {
				return
			}
		}
	}
}

// Forgotten lists the tombstones: what is left of rows that were forgotten.
func (s *Seat) Forgotten() []Row {
	var rows []Row
	for _, r := range s.rows {
		if r.Forgotten() {
			rows = append(rows, r)
		}
	}
	return rows
}

// newestFirst orders rows by position.
func newestFirst(rows []Row) {
	slices.SortFunc(rows, func(a, b Row) int { return cmp.Compare(b.Seq, a.Seq) })
}

// Conversation lists the turns of a conversation, the newest first.
func (s *Seat) Conversation(name string, limit int) []Row {
	if name == "" {
		return nil
	}
	var turns []Row
	for r := range s.having(key{byConversation, name}) {
		if e, is := r.Event.(events.EpisodeRecorded); is && e.Conversation == name {
			turns = append(turns, r)
		}
	}
	slices.SortFunc(turns, func(a, b Row) int { return b.Happened().Compare(a.Happened()) })
	return turns[:min(limit, len(turns))]
}

// Contact says how often somebody wrote to the seat, and when last.
type Contact struct {
	Person string    `json:"person"`
	Turns  int       `json:"turns"`
	Last   time.Time `json:"last,omitzero"`
}

// Contacts counts the turns of each person. A turn is one episode however often it ran (W3), or a
// part of one summary. Turns of people whom summaries do not name are counted under "".
func (s *Seat) Contacts() map[string]Contact { return contacts(maps.Values(s.rows)) }

func contacts(rows iter.Seq[Row]) map[string]Contact {
	all := map[string]Contact{}
	met := func(person string, turns int, at time.Time) {
		c := all[person]
		c.Person, c.Turns = person, c.Turns+turns
		if at.After(c.Last) {
			c.Last = at
		}
		all[person] = c
	}
	for r := range rows {
		e, is := r.Event.(events.EpisodeRecorded)
		switch {
		case !is:
		case e.Summary != nil:
			for person, turns := range e.Summary.Contacts {
				met(person, turns, e.Summary.Met[person])
			}
		default:
			for _, person := range e.People {
				met(person, 1, e.Ended)
			}
		}
	}
	return all
}
