package knowledge

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// Wanted says what an Inquiry asks for.
type Wanted string

// What people can ask for.
const (
	WantRows          Wanted = "rows"          // the newest first
	WantRow           Wanted = "row"           // the one with ID
	WantHits          Wanted = "hits"          // what matches Words, the best first
	WantConversations Wanted = "conversations" // the newest first
	WantRecurring     Wanted = "recurring"     // work that a skill may help with, the newest first
	WantCalls         Wanted = "calls"         // that reached outside, the newest first
)

// Inquiry is what people ask about a seat's memory. It travels to the node that holds the seat, so
// fields are added and never changed.
type Inquiry struct {
	Want         Wanted                `json:"want"`
	At           *When                 `json:"at,omitempty"` // nil: now. Not for hits
	ID           events.RowID          `json:"id,omitempty"`
	Kinds        []events.MemoryKind   `json:"kinds,omitempty"` // none: all that say something
	Conversation string                `json:"conversation,omitempty"`
	Words        string                `json:"words,omitempty"`
	Vector       textsearch.Vector     `json:"-"` // what the words mean; the holder asks for it
	Since        time.Time             `json:"since,omitzero"`
	Outcome      events.TurnOutcome    `json:"outcome,omitempty"`
	Outcomes     []events.CallOutcome  `json:"outcomes,omitempty"` // of calls; none: all
	Running      map[events.RowID]bool `json:"-"`                  // rows of calls that a turn waits for; the holder adds them
	Before       uint64                `json:"before,omitempty"`   // a page goes on below this position
	Limit        int                   `json:"limit,omitempty"`
}

// Found is a row as an answer to people.
type Found struct {
	Row
	Why  []string // the words that matched
	Weak bool     // see textsearch.Hit
	Met  Contact  // of a person: how often and when last
}

// Answer is what a seat's memory answers to an Inquiry.
type Answer struct {
	Holder        events.Incarnation // who answered,
	Epoch         uint64             // under which tenure,
	UpTo          uint64             // and the newest position that the answer rests on; see page
	Rows          []Found
	Conversations []Conversation
	Works         []Work
	Calls         []SeenCall // not nil if they were asked for
	More          bool       // there is a further page
	Total         int        // length of the whole list; of hits: how many rows were searched
}

// Conversation is what a seat remembers of one conversation.
type Conversation struct {
	Key    string       `json:"key"`
	Turns  int          `json:"turns"`
	People []string     `json:"people,omitempty"`
	Began  time.Time    `json:"began"`
	Ended  time.Time    `json:"ended"`  // its newest turn
	Last   events.RowID `json:"last"`   // and the row that has it
	Newest uint64       `json:"newest"` // position of the newest row
	Asked  string       `json:"asked,omitempty"`
}

// Work is what a seat did several times in much the same way.
type Work struct {
	Turns []events.RowID `json:"turns"` // the newest last
	Tools []string       `json:"tools"` // that each of them took
	Ended time.Time      `json:"ended"` // the newest
	Asked string         `json:"asked"` // in the newest
}

// Copy returns a copy to read while the seat goes on learning. It has no index: its first Recall makes
// one.
func (s *Seat) Copy() *Seat {
	c := *s
	c.rows, c.merged, c.into, c.since, c.index = maps.Clone(s.rows), maps.Clone(s.merged), maps.Clone(s.into), maps.Clone(s.since), nil
	c.calls, c.others = maps.Clone(s.calls), maps.Clone(s.others)
	c.listed, c.callsListed = nil, nil
	return &c
}

// Find answers an inquiry for hits.
func (s *Seat) Find(q Inquiry, now time.Time) Answer {
	hits, searched := s.Recall(Question{Text: q.Words, Vector: q.Vector, Kinds: q.Kinds, Since: q.Since, Outcome: q.Outcome, Limit: q.Limit, Now: now})
	a := Answer{UpTo: s.upTo, Total: searched}
	for _, h := range hits {
		a.Rows = append(a.Rows, Found{Row: h.Row, Why: h.Why, Weak: h.Weak})
	}
	return s.meet(a)
}

// Answer answers every other inquiry. earlier is as for AsOf, and so are the errors.
func (s *Seat) Answer(q Inquiry, now time.Time, earlier func(seq uint64) (events.Recorded, error)) (Answer, error) {
	if q.Want == WantCalls {
		return s.outside(q), nil
	}
	rows, err := s.asked(q, now, earlier)
	if err != nil {
		return Answer{}, err
	}
	if q.Want == WantConversations {
		some, a := page(q, conversations(rows), func(c Conversation) uint64 { return c.Newest })
		a.Conversations = some
		return a, nil
	}
	some, a := page(q, rows, func(r Row) uint64 { return r.Seq })
	for _, r := range some {
		a.Rows = append(a.Rows, Found{Row: r})
	}
	if q.At == nil {
		a = s.meet(a)
	}
	return a, nil
}

// asked lists all rows that the inquiry is about, the newest first.
func (s *Seat) asked(q Inquiry, now time.Time, earlier func(seq uint64) (events.Recorded, error)) (rows []Row, err error) {
	kinds := q.Kinds
	switch {
	case q.Want == WantRow:
		kind, _, _ := q.ID.Split()
		kinds = []events.MemoryKind{kind}
		one := &Seat{since: s.since}
		if row := s.newest(q.ID); row.Event != nil {
			one.rows = map[events.RowID]Row{q.ID: row}
		}
		if q.At == nil {
			return slices.Collect(maps.Values(one.rows)), nil // also if it is forgotten
		}
		s = one
	case q.Want == WantConversations || q.Conversation != "":
		kinds = []events.MemoryKind{events.KindEpisode}
	case len(kinds) == 0:
		kinds = telling
	}
	if q.At == nil {
		rows = s.Rows(now, kinds...)
	} else if rows, err = s.AsOf(*q.At, earlier, kinds...); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rows, func(r Row) bool {
		turn, _ := r.Event.(events.EpisodeRecorded)
		return q.Conversation != "" && turn.Conversation != q.Conversation || q.At != nil && r.Expired(q.At.Time)
	}), nil
}

// page takes the inquiry's part of a list that is newest first, and begins the answer. UpTo is the position of the
// newest entry in the whole list, whatever the page. A row that changes becomes the newest, so pages with the same UpTo
// miss none. Rows that are not in the list do not change UpTo.
func page[T any](q Inquiry, all []T, at func(T) uint64) (some []T, a Answer) {
	if a.Total = len(all); a.Total > 0 {
		a.UpTo = at(all[0])
	}
	if q.Before > 0 {
		first := slices.IndexFunc(all, func(v T) bool { return at(v) < q.Before })
		if first < 0 {
			return nil, a
		}
		all = all[first:]
	}
	if a.More = q.Limit > 0 && len(all) > q.Limit; a.More {
		all = all[:q.Limit]
	}
	return all, a
}

// meet adds to people how often they wrote to the seat.
func (s *Seat) meet(a Answer) Answer {
	var contacts map[string]Contact
	for i, r := range a.Rows {
		if p, is := r.Event.(events.PersonLearned); is {
			if contacts == nil {
				contacts = s.Contacts()
			}
			met := contacts[p.Person]
			met.Person = p.Person
			a.Rows[i].Met = met
		}
	}
	return a
}

// conversations folds turns.
func conversations(turns []Row) []Conversation {
	byKey := map[string]*Conversation{}
	for _, r := range turns {
		e, is := r.Event.(events.EpisodeRecorded)
		if !is || e.Conversation == "" {
			continue
		}
		c := byKey[e.Conversation]
		if c == nil {
			c = &Conversation{Key: e.Conversation, Began: e.Began}
			byKey[c.Key] = c
		}
		c.Turns, c.Newest = c.Turns+e.Turns(), max(c.Newest, r.Seq)
		if e.Began.Before(c.Began) {
			c.Began = e.Began
		}
		if !e.Ended.Before(c.Ended) {
			c.Ended, c.Last, c.Asked = e.Ended, r.ID, e.Asked
		}
		for _, person := range e.People {
			if !slices.Contains(c.People, person) {
				c.People = append(c.People, person)
			}
		}
	}
	all := make([]Conversation, 0, len(byKey))
	for _, c := range byKey {
		all = append(all, *c)
	}
	slices.SortFunc(all, func(a, b Conversation) int { return cmp.Compare(b.Newest, a.Newest) })
	return all
}

// Summary says how much a seat remembers.
type Summary struct {
	Rows   map[events.MemoryKind]int `json:"rows"`
	UpTo   uint64                    `json:"up_to"`
	Newest time.Time                 `json:"newest,omitzero"` // when a row changed last, by its writer's clock
	// Skills names the skills on offer to the seat's agent. It is nil if the question did not ask for them.
	Skills []string `json:"skills,omitzero"`
}

// Summary counts the rows that say something.
func (s *Seat) Summary(now time.Time) Summary {
	sum := Summary{Rows: map[events.MemoryKind]int{}, UpTo: s.upTo}
	for _, r := range s.rows {
		if slices.Contains(telling, r.Kind()) && !r.Forgotten() && !r.Expired(now) {
			sum.Rows[r.Kind()]++
			if r.At.After(sum.Newest) {
				sum.Newest = r.At
			}
		}
	}
	return sum
}
