package knowledge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Copies lists, for people, where the text of a row may remain after the row is forgotten. If the row is
// forgotten already, it finds fewer of the other rows.
func (s *Seat) Copies(id events.RowID) []string {
	row := s.rows[id]
	if row.Event == nil {
		return nil
	}
	var copies, same []string
	sources := s.sources(row)
	for _, r := range s.rows {
		if r.ID != id && !r.Forgotten() && Tells(r.ID) && slices.ContainsFunc(s.sources(r), func(id events.RowID) bool { return slices.Contains(sources, id) }) {
			same = append(same, string(r.ID))
		}
	}
	if slices.Sort(same); len(same) > 0 {
		copies = append(copies, "other rows of this memory that come from the same turns or from each other: "+strings.Join(same, ", "))
	}
	if pack, _ := s.pack(packOf(id)); pack.Vectors[id].Of > 0 {
		copies = append(copies, "the embeddings endpoint, if it keeps what it is asked")
	}
	if e, is := row.Event.(events.EpisodeRecorded); is && len(e.EventIDs) > 0 {
		copies = append(copies, "the mail that the turn was about, until it is settled and removed: "+strings.Join(e.EventIDs, ", "))
	} else {
		copies = append(copies, "the mail of the turns that told it, until it is settled and removed")
	}
	return append(copies,
		"the completions of these turns, for 7 days, and parked mail, for 90",
		"the records of other turns that told, recalled or repeated it, for as long as retention.turns says",
		"the memories of other seats that were told of it",
		"the brokers' files, until the brokers write over mail, calls and old versions of rows that were removed",
		"the brokers' raft logs, until their next snapshot",
		"exports and backups that were made before")
}

// WrittenIn lists the work keys of the turns that wrote the row.
func (r Row) WrittenIn() (workKeys []string) {
	if r.Event == nil || r.Forgotten() {
		return nil
	}
	origins := []events.Origin{r.Event.Row().Origin}
	if e, is := r.Event.(events.PersonLearned); is {
		for _, fact := range e.Known {
			origins = append(origins, fact.Origin)
		}
	}
	for _, o := range origins {
		if o.By == events.ByTurn && o.WorkKey != "" && !slices.Contains(workKeys, o.WorkKey) {
			workKeys = append(workKeys, o.WorkKey)
		}
	}
	return workKeys
}

// sources lists the row, the turns that it comes from, and the rows that it was derived from. A summary
// takes the place of its turns.
func (s *Seat) sources(r Row) []events.RowID {
	body := r.Event.Row()
	all := []events.RowID{r.ID}
	origins := []events.Origin{body.Origin}
	switch e := r.Event.(type) {
	case events.RowForgotten: // its origin is who had it forgotten
		origins = []events.Origin{{From: body.Origin.From}}
	case events.PersonLearned:
		for _, k := range e.Known {
			origins = append(origins, k.Origin)
		}
	}
	for _, o := range origins {
		if turn := cmp.Or(o.WorkKey, o.Run); turn != "" {
			all = append(all, s.summary(events.NewRowID(events.KindEpisode, turn)))
		}
		for _, id := range o.From {
			all = append(all, s.summary(id))
		}
	}
	return all
}

// summary returns the newest row that has replaced a row: the summary of its summary, and so on.
func (s *Seat) summary(id events.RowID) events.RowID {
	for into, merged := s.into[id]; merged; into, merged = s.into[id] {
		id = into
	}
	return id
}
