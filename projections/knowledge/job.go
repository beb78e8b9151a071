package knowledge

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

// Job is a seat's place in its company. A seat is told of it once, and again when it changes.
type Job struct {
	Company    string      `json:"company"`
	Title      string      `json:"title,omitempty"`
	Colleagues []Colleague `json:"colleagues,omitempty"`
	Others     int         `json:"others,omitempty"` // colleagues who are not listed
}

// Colleague is another role of the company.
type Colleague struct {
	Handle string `json:"handle"`
	Title  string `json:"title,omitempty"`
	Human  bool   `json:"human,omitempty"`
}

// onboarding is the row that says which place a seat was told.
var onboarding = events.NewRowID(events.KindOnboarding, string(events.KindOnboarding))

// IntroducedAt returns the position of the row that Introduce compares with, 0 if there is none.
func (s *Seat) IntroducedAt() uint64 { return s.At(onboarding) }

// Introduce notes that the seat was told this place. known: it was told before.
func (s *Seat) Introduce(handle string, p Job, origin events.Origin) (c Change, known bool) {
	const of = string(events.KindOnboarding)
	told, _ := json.Marshal(p) // strings and numbers always encode
	e := events.SeatIntroduced{RowBody: s.body(handle, events.KindOnboarding, of, origin), Place: events.Digest(string(told))}
	if row, there := s.Row(onboarding); there {
		known = row.Event.(events.SeatIntroduced).Place == e.Place
	}
	return Change{Event: e, Fenced: true}, known
}
