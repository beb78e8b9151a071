package knowledge

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// Question asks for rows by their words, and by what it means.
type Question struct {
	Text    string
	Vector  textsearch.Vector   // what it means; the zero value: its words count alone
	Kinds   []events.MemoryKind // none: all kinds that say something
	Since   time.Time
	Outcome events.TurnOutcome // of episodes
	Limit   int
	Now     time.Time
}

// Hit is a row that a question found.
type Hit struct {
	Row
	Why  []string // the words that matched
	Weak bool     // see textsearch.Hit
}

// telling are the kinds of rows that say something.
var telling = []events.MemoryKind{events.KindNote, events.KindEpisode, events.KindPerson, events.KindSkill}

// Tells says whether id can name a row that says something. The others are the seat's own accounts.
func Tells(id events.RowID) bool {
	kind, _, named := id.Split()
	return named && slices.Contains(telling, kind)
}

// Check refuses a question without words, and kinds and outcomes that no row has. To find nothing would
// say that nothing is known.
func (q Question) Check() error {
	if strings.TrimSpace(q.Text) == "" {
		return errors.New("query: write words to search for")
	}
	for _, kind := range q.Kinds {
		if !slices.Contains(telling, kind) {
			return fmt.Errorf("kinds: %q is not one of %q", kind, telling)
		}
	}
	if q.Outcome != "" && !slices.Contains(events.TurnOutcomes[:], q.Outcome) {
		return fmt.Errorf("outcome: %q is not one of %q", q.Outcome, events.TurnOutcomes)
	}
	return nil
}

// asks says whether the question is about the row.
func (q Question) asks(r Row) bool {
	kinds := q.Kinds
	if len(kinds) == 0 {
		kinds = telling
	}
	if !slices.Contains(kinds, r.Kind()) {
		return false
	}
	if skill, is := r.Event.(events.SkillLearned); is && skill.State == events.SkillArchived {
		return false
	}
	if q.Outcome != "" {
		if episode, is := r.Event.(events.EpisodeRecorded); !is || episode.Outcome != q.Outcome {
			return false
		}
	}
	return !r.Forgotten() && !r.Expired(q.Now) && (q.Since.IsZero() || !r.Happened().Before(q.Since))
}

// Recall returns the rows that match the question, the best first, and how many were searched.
func (s *Seat) Recall(q Question) (hits []Hit, searched int) {
	for _, r := range s.rows {
		if q.asks(r) {
			searched++
		}
	}
	return s.find(q), searched
}

// find is Recall without the count.
func (s *Seat) find(q Question) (hits []Hit) {
	for _, h := range s.search(q) {
		hits = append(hits, Hit{s.rows[events.RowID(h.ID)], h.Why, h.Weak})
	}
	newerNotesFirst(hits)
	return hits
}

// search asks the index. A busy seat's rows are mostly episodes, so it avoids looking at each of those.
func (s *Seat) search(q Question) []textsearch.Hit {
	var ids []string
	if s.view || !q.allEpisodes() { // a view shares the index of all scopes
		for r := range s.candidates(q.Kinds...) {
			if q.asks(r) {
				ids = append(ids, string(r.ID))
			}
		}
		return s.words().SearchAmong(q.Text, q.Vector, q.Limit, ids)
	}
	for r := range s.candidates(events.KindNote, events.KindPerson, events.KindSkill) {
		if r.Kind() != events.KindEpisode {
			ids = append(ids, string(r.ID))
		}
	}
	return s.words().SearchExcept(q.Text, q.Vector, q.Limit, ids)
}

// allEpisodes reports whether the question is about every episode, and nothing else.
func (q Question) allEpisodes() bool {
	return slices.Equal(q.Kinds, []events.MemoryKind{events.KindEpisode}) && q.Outcome == "" && q.Since.IsZero()
}

// newerNotesFirst orders the notes that match the same words by age. They may be versions of one
// fact, and then the current one must lead, however long it is.
func newerNotesFirst(hits []Hit) {
	for i := range hits {
		if hits[i].Kind() != events.KindNote || slices.Contains(hits[i].Why, textsearch.Meaning) {
			continue
		}
		for j := i + 1; j < len(hits); j++ {
			if hits[j].Seq > hits[i].Seq && hits[j].Kind() == events.KindNote && slices.Equal(hits[i].Why, hits[j].Why) {
				hits[i], hits[j] = hits[j], hits[i]
			}
		}
	}
}

// words returns the index of all rows that say something, and makes it first if need be.
func (s *Seat) words() *textsearch.Index {
	if s.index == nil {
		s.index = &textsearch.Index{}
		for _, r := range s.rows {
			s.reindex(r)
		}
	}
	return s.index
}

// Indexed reports whether the seat has an index. To make that of 20,000 long turns takes seconds.
func (s *Seat) Indexed() bool { return s.index != nil }

// Index makes the index that the first Recall would make.
func (s *Seat) Index() { s.words() }

// Prepare makes all that a seat's first turn would make: the index, and the lookup of rows.
func (s *Seat) Prepare() {
	s.words()
	s.listRows()
}

// Adopt takes over the index of a copy that was made of the seat a while ago. The copy is of no use then.
func (s *Seat) Adopt(c *Seat) {
	if s.index != nil {
		return
	}
	s.index = c.index
	for id := range c.rows {
		if _, there := s.rows[id]; !there {
			s.index.Remove(string(id))
		}
	}
	for id, r := range s.rows {
		if c.rows[id].Seq != r.Seq {
			s.reindex(r)
		}
	}
}

// reindex takes the row's newest version into the index.
func (s *Seat) reindex(r Row) {
	pack, vectors := r.Event.(events.VectorsKept)
	switch {
	case s.index == nil:
	case vectors:
		for id := range pack.Vectors {
			s.mean(id)
		}
	case !slices.Contains(telling, r.Kind()):
	case r.Forgotten():
		s.index.Remove(string(r.ID))
	default:
		text, about := r.Says()
		s.index.Put(textsearch.Document{ID: string(r.ID), Text: text, About: about, At: r.Happened()})
		s.mean(r.ID)
	}
}

// Says returns what a row says, and whom or what it is about.
func (r Row) Says() (text string, about []string) {
	switch e := r.Event.(type) {
	case events.NoteKept:
		return e.Text, e.About
	case events.EpisodeRecorded:
		return lines(e.Asked, e.Answered, Account(e), e.Why), append(slices.Clone(e.People), e.Tools...)
	case events.PersonLearned:
		facts := make([]string, len(e.Known))
		for i, k := range e.Known {
			facts[i] = k.Text
		}
		return lines(facts...), []string{e.Name, e.Person}
	case events.SkillLearned:
		return lines(e.Name, e.Summary, e.Body), e.Tools
	default:
		return "", nil
	}
}

// Text returns all that a row says, for readers who have only that: of a person also who it is.
func (r Row) Text() string {
	switch e := r.Event.(type) {
	case events.PersonLearned:
		who := e.Person
		if e.Name != "" {
			who = e.Name + " (" + e.Person + ")"
		}
		known, _ := r.Says()
		return who + ": " + known
	case events.SkillLearned: // its summary is the beginning of its body
		return lines(e.Name, e.Body)
	}
	text, _ := r.Says()
	return text
}

// lines joins the texts that are not empty.
func lines(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(t string) bool { return t == "" }), "\n")
}
