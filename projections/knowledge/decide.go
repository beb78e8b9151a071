package knowledge

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Change is a row to be written.
type Change struct {
	Event events.Event // of a row, or an events.MemoryTrimmed
	// Fenced: the row is changed in place, and only the tenure that has the memory may do that.
	// Else it is stored over the version at position Over, 0 for none.
	Fenced bool
	Over   uint64
	// Repeated means that the seat knew the fact, and the change only makes it the newest again.
	Repeated bool
}

// body begins a new version of the row that of names.
func (s *Seat) body(handle string, kind events.MemoryKind, of string, origin events.Origin) events.RowBody {
	return events.RowBody{Handle: handle, Key: events.RowKey(of), Origin: origin, Prev: s.rows[events.NewRowID(kind, of)].Seq}
}

// KeepNote decides how to keep a fact. known means that it is the newest note of its scope already,
// and kept for at least as long. A fact that a person had forgotten is refused.
func (s *Seat) KeepNote(handle string, note events.NoteKept, now time.Time) (c Change, known bool, err error) {
	note.Text = strings.TrimSpace(note.Text)
	if err := oneFact("text", note.Text); err != nil {
		return c, false, err
	}
	if gone, is := s.banned(events.KindNote, note.Origin.Scope, note.Text); is {
		return c, false, fmt.Errorf("%s had this fact forgotten: %s", gone.By, gone.Why)
	}
	of := events.Scoped(note.Origin.Scope, note.Text)
	note.RowBody = s.body(handle, events.KindNote, of, note.Origin)
	old := s.rows[events.NewRowID(events.KindNote, of)]
	e, has := old.Event.(events.NoteKept)
	if !has || old.Expired(now) || longer(note.Until, e.Until) {
		return Change{Event: note, Over: old.Seq}, false, nil
	}
	if !s.hasLaterNote(old) || !s.toldAfter(note.Origin, old.At) {
		return c, true, nil
	}
	if e.Prev == 0 {
		e.First, e.FirstAt = old.Seq, old.At
	}
	e.Prev = old.Seq // the origin stays: repeating a fact does not make it more trustworthy
	return Change{Event: e, Over: old.Seq, Repeated: true}, false, nil
}

// hasLaterNote reports whether the note's scope has a newer one, which may contradict it.
func (s *Seat) hasLaterNote(note Row) bool {
	for r := range s.candidates(events.KindNote) {
		if r.Seq > note.Seq && r.Kind() == events.KindNote && !r.Forgotten() && r.Scope() == note.Scope() {
			return true
		}
	}
	return false
}

// toldAfter reports whether a fact of that origin was told after it was stored. Reflection comes
// late, and must not revive an outdated fact by rereading the turn that first told it.
func (s *Seat) toldAfter(o events.Origin, stored time.Time) bool {
	return o.By != events.ByReflection || slices.ContainsFunc(o.From, func(id events.RowID) bool {
		turn, _ := s.rows[id].Event.(events.EpisodeRecorded)
		return turn.Began.After(stored)
	})
}

// oneFact refuses a text that is empty or too long.
func oneFact(argument, text string) error {
	switch n := utf8.RuneCountInString(text); {
	case n == 0:
		return fmt.Errorf("%s: write one fact", argument)
	case n > events.MaxNote:
		return fmt.Errorf("%s: %d characters, over the limit of %d; keep each fact on its own", argument, n, events.MaxNote)
	}
	return nil
}

// longer says whether a note is kept longer until a than until b; the zero time is for ever.
func longer(a, b time.Time) bool { return !b.IsZero() && (a.IsZero() || a.After(b)) }

// ErrNoRow says that a seat never had the row to forget.
var ErrNoRow = errors.New("there is no row")

// Forget decides how to forget a row. by names the person who wants that, "" for the agent itself.
// known means that the row is forgotten already.
func (s *Seat) Forget(handle string, id events.RowID, by, why string, origin events.Origin) (c Change, known bool, err error) {
	row, there := s.rows[id]
	summary := s.summary(id)
	kind, key, _ := id.Split()
	switch {
	case !Tells(id):
		return c, false, fmt.Errorf("id: %q is not the id of a row; recall shows ids", id)
	case summary != id:
		return c, false, fmt.Errorf("id: the turn is part of a summary now; forget %s", summary)
	case !there:
		return c, false, fmt.Errorf("id: %w %s", ErrNoRow, id)
	case strings.TrimSpace(why) == "":
		return c, false, errors.New("why: say why it is to be forgotten")
	case row.Forgotten() && (by == "" || row.Event.(events.RowForgotten).By != ""):
		return c, true, nil // else a person's wish replaces the agent's, which can be undone
	}
	origin.Scope = cmp.Or(row.Scope(), origin.Scope)
	origin.From = s.beneath(row) // they are forgotten with it
	body := events.RowBody{Handle: handle, Key: key, Origin: origin, Prev: row.Seq}
	e := events.RowForgotten{RowBody: body, Kind: kind, By: by, Why: why, Calls: s.callsOf(row)}
	e.Refused, e.Undone = refused(row, by)
	if old, is := row.Event.(events.RowForgotten); is {
		e.Prev, e.First = old.Prev, old.First // the old tombstone is erased, and with it what says when the row was there
	} else if row.Event.Row().Prev == 0 {
		e.First = row.At
	}
	return Change{Event: e, Fenced: true}, false, nil
}

// maxKnown bounds what is kept of one person; the oldest facts go first.
const maxKnown = 50

// maxRefused bounds the facts about one person that are not learned again.
const maxRefused = 200

// refused lists the facts of a forgotten row: those that the seat must never learn again, and those that it may. by is
// empty if the agent itself forgot the row. It may then learn the facts again, unless a person forgets the row, too.
func refused(row Row, by string) (never, undone []string) {
	switch e := row.Event.(type) {
	case events.RowForgotten:
		never, undone = e.Refused, e.Undone
	case events.PersonLearned:
		never = e.Refused
		for _, fact := range e.Known {
			undone = append(undone, events.RowKey(fact.Text))
		}
	}
	if by == "" {
		return never, undone
	}
	all := slices.Concat(never, undone)
	return all[max(0, len(all)-maxRefused):], nil
}

// LearnPerson decides how to keep a fact about a person. name is what the person is called, "" if that
// is unknown. known means that it is the newest fact about them already.
func (s *Seat) LearnPerson(handle, person, name, learned string, at time.Time, origin events.Origin) (c Change, known bool, err error) {
	learned = strings.TrimSpace(learned)
	if err := oneFact("learned", learned); err != nil {
		return c, false, err
	}
	e := events.PersonLearned{Person: person}
	of := events.Scoped(origin.Scope, person)
	switch old := s.rows[events.NewRowID(events.KindPerson, of)].Event.(type) {
	case events.PersonLearned:
		e = old
	case events.RowForgotten:
		e.Refused = old.Refused
	}
	unscoped, _ := refused(s.rows[events.NewRowID(events.KindPerson, person)], "")
	if slices.Contains(slices.Concat(e.Refused, unscoped), events.RowKey(learned)) {
		return c, false, fmt.Errorf("learned: a person had the seat forget this fact about %s", person)
	}
	facts, fact := slices.Clone(e.Known), events.KnownFact{Text: learned, At: at, Origin: origin}
	had := slices.IndexFunc(facts, func(k events.KnownFact) bool { return k.Text == learned })
	if had >= 0 {
		if had == len(facts)-1 || !s.toldAfter(origin, facts[had].At) {
			return c, true, nil
		}
		fact.Origin = facts[had].Origin
		facts = slices.Delete(facts, had, had+1)
	}
	facts = append(facts, fact)
	trust := make([]events.Trust, len(facts))
	for i, f := range facts {
		trust[i] = f.Origin.Trust
	}
	origin.Trust = events.Weakest(trust...)
	e.RowBody = s.body(handle, events.KindPerson, of, origin)
	e.Known = facts[max(0, len(facts)-maxKnown):]
	if name != "" {
		e.Name = name
	}
	return Change{Event: e, Fenced: true, Repeated: had >= 0}, false, nil
}

// maxSkills bounds how many skills a seat has in one scope.
const maxSkills = 50

// Limits of a skill beside events.MaxSkillBody, in characters.
const (
	maxSkillName    = 100
	maxSkillSummary = 200
)

// CheckSkill refuses a skill that has no text, or too much. summary may be "".
func CheckSkill(name, summary, body string) error {
	switch n := utf8.RuneCountInString(body); {
	case strings.TrimSpace(name) == "" || utf8.RuneCountInString(name) > maxSkillName:
		return fmt.Errorf("name: 1 to %d characters", maxSkillName)
	case utf8.RuneCountInString(summary) > maxSkillSummary || strings.Contains(summary, "\n"):
		return fmt.Errorf("summary: write one line of at most %d characters", maxSkillSummary)
	case strings.TrimSpace(body) == "":
		return errors.New("body: write the whole text of the skill")
	case n > events.MaxSkillBody:
		return fmt.Errorf("body: %d characters, over the limit of %d", n, events.MaxSkillBody)
	}
	return nil
}

// RefineSkill decides how to add a skill, or to replace its body. It refuses a skill that a person had
// the seat forget.
func (s *Seat) RefineSkill(handle, name, body, why string, origin events.Origin) (Change, error) {
	name, body = strings.TrimSpace(name), strings.TrimSpace(body)
	if err := CheckSkill(name, "", body); err != nil {
		return Change{}, err
	}
	if strings.TrimSpace(why) == "" {
		return Change{}, errors.New("reason: say why the skill changes")
	}
	e := events.SkillLearned{Name: name}
	of := events.Scoped(origin.Scope, name)
	row, there := s.Row(events.NewRowID(events.KindSkill, of))
	if there {
		e = row.Event.(events.SkillLearned)
	} else if f, is := s.banned(events.KindSkill, origin.Scope, name); is {
		return Change{}, fmt.Errorf("%s had the seat forget the skill %q: %s; give a new one another name", f.By, name, f.Why)
	} else if have := s.count(events.KindSkill, origin.Scope); have >= maxSkills {
		return Change{}, fmt.Errorf("the seat has %d skills, and can have no more: refine or forget one of them", have)
	}
	if len(origin.From) == 0 {
		origin.From = e.Origin.From // it still helps with the same work
	}
	e.RowBody = s.body(handle, events.KindSkill, of, origin)
	e.Body, e.Why, e.State = body, why, events.SkillActive
	e.Summary = FirstLine(body, maxSkillSummary)
	return Change{Event: e, Fenced: true}, nil
}

func (s *Seat) count(kind events.MemoryKind, scope string) (n int) {
	for r := range s.candidates(kind) {
		if r.Kind() == kind && r.Scope() == scope && !r.Forgotten() {
			n++
		}
	}
	return n
}

// FirstLine returns the beginning of a text, at most so many characters of its first line.
func FirstLine(text string, most int) string {
	line, _, more := strings.Cut(strings.TrimSpace(text), "\n")
	if more {
		line += " …"
	}
	return shorten.FitRunes(line, most)
}

// maxUsed bounds how many rows are counted; the ones that were used last stay.
const maxUsed = 500

// Use decides how to add to the counts of how often rows were used.
func (s *Seat) Use(handle string, used map[events.RowID]events.RowUse, origin events.Origin) (Change, bool, error) {
	all := map[events.RowID]events.RowUse{}
	if row, ok := s.Row(events.NewRowID(events.KindUse, string(events.KindUse))); ok {
		maps.Copy(all, row.Event.(events.RowsUsed).Rows)
	}
	for id, more := range used {
		all[id] = events.RowUse{Times: all[id].Times + more.Times, Last: more.Last}
	}
	ids := slices.SortedFunc(maps.Keys(all), func(a, b events.RowID) int {
		return cmp.Or(all[b].Last.Compare(all[a].Last), cmp.Compare(a, b))
	})
	for _, id := range ids[min(maxUsed, len(ids)):] {
		delete(all, id)
	}
	e := events.RowsUsed{RowBody: s.body(handle, events.KindUse, string(events.KindUse), origin), Rows: all}
	return Change{Event: e, Fenced: true}, len(used) == 0, nil
}
