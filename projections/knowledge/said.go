package knowledge

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Said is a row of any kind as agents read it.
type Said struct {
	ID      events.RowID      `json:"id"`
	Kind    events.MemoryKind `json:"kind"`
	Text    string            `json:"text"`
	At      time.Time         `json:"at"`
	From    events.OriginKind `json:"from"`
	Who     string            `json:"who,omitempty"` // who told it
	Trust   events.Trust      `json:"trust"`
	Matched []string          `json:"matched,omitempty"` // why it was found
	Weak    bool              `json:"weak,omitempty"`    // it matches little, and may be unrelated
}

func (r Row) said() Said {
	o := r.Event.Row().Origin
	return Said{ID: r.ID, Kind: r.Kind(), Text: r.Text(), At: r.Happened(), From: o.By, Who: o.Who, Trust: o.Trust}
}

// Said is the hit as agents read it.
func (h Hit) Said() Said {
	s := h.said()
	s.Matched, s.Weak = h.Why, h.Weak
	return s
}

// TurnSaid is an episode as agents read it.
type TurnSaid struct {
	ID       events.RowID       `json:"id"`
	At       time.Time          `json:"at"`
	People   []string           `json:"people,omitempty"`
	Asked    string             `json:"asked,omitempty"`
	Answered string             `json:"answered,omitempty"`
	Account  string             `json:"account,omitempty"`
	Outcome  events.TurnOutcome `json:"outcome"`
	Weak     bool               `json:"weak,omitempty"` // as in Said
}

// PersonKnown is a person as agents read it.
type PersonKnown struct {
	Person  string    `json:"person"`
	Name    string    `json:"name,omitempty"`
	Known   []string  `json:"known,omitempty"`
	Turns   int       `json:"turns"` // with this seat
	LastMet time.Time `json:"last_met,omitzero"`
}

// SkillSaid is a skill as it is offered; the tool `skill` has the body.
type SkillSaid struct {
	Name    string `json:"name"`
	Summary string `json:"summary,omitempty"`
}

// NoteID returns the id of the note that says text.
func NoteID(text string) events.RowID {
	return events.NewRowID(events.KindNote, strings.TrimSpace(text))
}

// Conversed lists the turns of a conversation as agents read them, the newest first.
func (s *Seat) Conversed(key string, limit int) []TurnSaid {
	said := []TurnSaid{}
	for _, r := range s.Conversation(key, limit) {
		said = append(said, r.Turn())
	}
	return said
}

// Turn is the row of a turn as agents read it.
func (r Row) Turn() TurnSaid {
	e := r.Event.(events.EpisodeRecorded)
	return TurnSaid{ID: r.ID, At: e.Ended, People: e.People, Asked: e.Asked, Answered: e.Answered, Account: Account(e), Outcome: e.Outcome}
}

// Person returns what is known of somebody, and the row that says so, "" when only turns do.
func (s *Seat) Person(person string) (p PersonKnown, id events.RowID, known bool) {
	met, spoke := contacts(s.having(key{byPerson, person}))[person]
	p = PersonKnown{Person: person, Turns: met.Turns, LastMet: met.Last}
	for _, scope := range slices.Compact([]string{"", s.scope}) {
		row, there := s.Row(events.NewRowID(events.KindPerson, events.Scoped(scope, person)))
		if !there {
			continue
		}
		e := row.Event.(events.PersonLearned)
		p.Name, id = cmp.Or(e.Name, p.Name), row.ID
		for _, k := range e.Known {
			p.Known = append(slices.DeleteFunc(p.Known, func(older string) bool { return older == k.Text }), k.Text)
		}
	}
	return p, id, spoke || id != ""
}

// Offered lists the skills that the seat may use, the newest first.
func (s *Seat) Offered(now time.Time) []SkillSaid {
	var offered []SkillSaid
	for _, r := range s.Rows(now, events.KindSkill) {
		e := r.Event.(events.SkillLearned)
		if used, _ := s.Skill(e.Name); used.ID == r.ID && e.State != events.SkillArchived && len(offered) < openingSkills {
			offered = append(offered, SkillSaid{e.Name, e.Summary})
		}
	}
	return offered
}

// Account returns what the agent said it did, or "" if that only repeats its answer, as it does
// for agents that answer in prose. Either text may have been shortened.
func Account(e events.EpisodeRecorded) string {
	account, cut := strings.CutSuffix(e.Account, "…")
	answer, answerCut := strings.CutSuffix(e.Answered, "…")
	if account == answer || cut && strings.HasPrefix(answer, account) || answerCut && strings.HasPrefix(account, answer) {
		return ""
	}
	return e.Account
}
