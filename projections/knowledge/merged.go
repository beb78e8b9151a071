package knowledge

import (
	"cmp"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Merged is an episode that a summary stands for. The seat answers with the summary alone, so no
// turn counts twice. The episode's row is kept for a while, for questions about the past.
type Merged struct {
	Row
	Into Row // the summary, or what is left of it
}

// Merged lists the episodes that summaries stand for and that are not dropped yet, in the order in
// which they may be: an episode before the summary that it is in.
func (s *Seat) Merged() []Merged {
	all := make([]Merged, 0, len(s.merged))
	for id, r := range s.merged {
		all = append(all, Merged{r, s.newest(s.into[id])})
	}
	slices.SortFunc(all, func(a, b Merged) int { return cmp.Compare(a.Seq, b.Seq) })
	return all
}

// MergedCount is how many rows Merged lists.
func (s *Seat) MergedCount() int { return len(s.merged) }

// EpisodeCount is how many episodes no summary stands for, including summaries and tombstones.
func (s *Seat) EpisodeCount() int { return len(s.rows) - len(s.others) }

// newest returns a row whether a summary stands for it or not.
func (s *Seat) newest(id events.RowID) Row {
	if r, is := s.merged[id]; is {
		return r
	}
	return s.rows[id]
}

// Position returns that of a row's newest version, also if a summary stands for it; 0 if there is none.
func (s *Seat) Position(id events.RowID) uint64 { return s.newest(id).Seq }

// Positions returns the Position of every row.
func (s *Seat) Positions() map[events.RowID]uint64 {
	all := make(map[events.RowID]uint64, len(s.rows)+len(s.merged))
	for _, rows := range [...]map[events.RowID]Row{s.rows, s.merged} {
		for id, r := range rows {
			all[id] = r.Seq
		}
	}
	return all
}

// Fate reports whether the seat still has an episode, alone or in a summary, and whether it was forgotten.
func (s *Seat) Fate(id events.RowID) (kept, forgotten bool) {
	r := s.newest(s.summary(id))
	forgotten = r.Forgotten() || s.newest(id).Forgotten()
	return r.Event != nil && !forgotten, forgotten
}

// members lists the episodes that the row stands for. What is left of a summary that was forgotten
// still does, or they would be remembered again.
func (r Row) members() []events.RowID {
	e, is := r.Event.(events.EpisodeRecorded)
	if is && e.Summary != nil || r.Kind() == events.KindEpisode && r.Forgotten() {
		return r.Event.Row().Origin.From
	}
	return nil
}

// beneath lists the members of a summary, and theirs where their rows are still kept.
func (s *Seat) beneath(summary Row) []events.RowID {
	all := summary.members()
	for _, id := range summary.members() {
		if r, kept := s.merged[id]; kept {
			all = append(all[:len(all):len(all)], s.beneath(r)...)
		}
	}
	return all
}

// merge lets a summary stand for its members.
func (s *Seat) merge(summary Row) {
	for _, id := range summary.members() {
		s.into[id] = summary.ID
		if r := s.newest(id); r.Event != nil {
			s.merged[id] = r.within(summary)
			s.hide(id)
		}
	}
}

// within returns the row as a member of summary. If the summary is forgotten, so is the member, even if the row
// comes from an older copy of the memory.
func (r Row) within(summary Row) Row {
	if gone, is := summary.Event.(events.RowForgotten); is {
		_, gone.Key, _ = r.ID.Split()
		gone.Origin.From, gone.Prev = nil, 0
		r.Event = gone
	}
	return r
}

// part ends what a dropped row stood for. Its members were dropped before it.
func (s *Seat) part(r Row) {
	if r.Event == nil {
		return
	}
	for _, id := range r.members() {
		delete(s.into, id)
	}
}

// Trim says since when the memory is complete once rows of these kinds are dropped; 0 means since
// then.
func (s *Seat) Trim(handle string, since map[events.MemoryKind]uint64) events.MemoryTrimmed {
	all := map[events.MemoryKind]uint64{}
	for kind, before := range s.since {
		all[kind] = before.Position
	}
	for kind, position := range since {
		if position == 0 || position > all[kind] {
			all[kind] = position
		}
	}
	return events.MemoryTrimmed{Handle: handle, Since: all}
}

// Trimmed says when rows were dropped last.
func (s *Seat) Trimmed() time.Time { return s.trimmed }

func (s *Seat) trim(r events.Recorded, e events.MemoryTrimmed) {
	if s.since == nil {
		s.since = map[events.MemoryKind]When{}
	}
	if r.Meta.Time.After(s.trimmed) {
		s.trimmed = r.Meta.Time
	}
	for kind, since := range e.Since {
		if since == 0 {
			since = r.Seq
		}
		if since > s.since[kind].Position {
			s.since[kind] = When{since, r.Meta.Time}
		}
	}
}
