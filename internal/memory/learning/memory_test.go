package learning_test

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const day = 24 * time.Hour

// memory is one seat's rows: in the log, and as the seat's holder knows them.
type memory struct {
	now  time.Time
	seat *knowledge.Seat
	seq  uint64
	log  map[events.RowID]events.Recorded // the newest version of each row
	trim events.Recorded
}

func newMemory() *memory {
	return &memory{now: time.Date(2026, 1, 1, 8, 0, 0, 0, time.UTC), seat: &knowledge.Seat{}, log: map[events.RowID]events.Recorded{}}
}

func row(of string) events.RowBody {
	return events.RowBody{Handle: "ada", Key: events.RowKey(of), Origin: events.Origin{By: events.ByTurn, WorkKey: of, Trust: events.TrustOwn}}
}

// turn is an episode of one turn, whose work has that key.
func turn(work, asked string, people ...string) events.EpisodeRecorded {
	return events.EpisodeRecorded{RowBody: row(work), Asked: asked, Answered: "Done.", People: people, Tools: []string{"send"}, Outcome: events.OutcomeDone}
}

func note(text string, until time.Time) events.NoteKept {
	return events.NoteKept{RowBody: row(text), Text: text, Until: until}
}

func person(who string) events.PersonLearned {
	return events.PersonLearned{RowBody: row(who), Person: who}
}

func skill(name string) events.SkillLearned {
	return events.SkillLearned{RowBody: row(name), Name: name, Body: "Do it.", State: events.SkillActive}
}

// write stores an event at this moment. A turn ends then.
func (m *memory) write(e events.Event) {
	if turn, is := e.(events.EpisodeRecorded); is && turn.Summary == nil {
		turn.Began, turn.Ended = m.now.Add(-time.Minute), m.now
		e = turn
	}
	m.seq++
	r := events.Recorded{Stream: events.StreamMemories, Seq: m.seq, Meta: events.Meta{Time: m.now}, Event: e}
	if of, is := e.(events.MemoryEvent); is {
		m.log[events.IDOf(of)] = r
	} else {
		m.trim = r
	}
	m.seat.Apply(r)
}

// steps are what one pass does, each step for itself.
func (m *memory) steps(t testing.TB) (steps []func(), more bool) {
	t.Helper()
	plan := learning.Pass(m.seat, "ada", m.now)
	for _, c := range plan.Write {
		if _, err := events.Encode(subjects, events.Meta{}, c.Event); err != nil || !c.Fenced || !learning.Fits(m.seat, c) {
			t.Fatalf("a pass writes %+v: %v", c, err)
		}
		steps = append(steps, func() { m.write(c.Event) })
	}
	if len(plan.Drop) > 0 {
		steps = append(steps, func() { m.write(m.seat.Trim("ada", plan.Since)) })
	}
	for _, id := range plan.Drop {
		steps = append(steps, func() { delete(m.log, id); m.seat.Drop(id) })
	}
	return steps, plan.More
}

var subjects = func() events.Subjects {
	s, err := events.NewSubjects("t")
	if err != nil {
		panic(err)
	}
	return s
}()

// learn does what is due.
func (m *memory) learn(t testing.TB) {
	t.Helper()
	for range 100 {
		steps, more := m.steps(t)
		for _, step := range steps {
			step()
		}
		if !more {
			return
		}
	}
	t.Fatal("there is always more to do")
}

// reread is what the next holder of the seat knows.
func (m *memory) reread() {
	m.seat = &knowledge.Seat{}
	rows := slices.SortedFunc(maps.Values(m.log), func(a, b events.Recorded) int { return int(a.Seq) - int(b.Seq) })
	for _, r := range append(rows, m.trim) {
		if r.Event != nil {
			m.seat.Apply(r)
		}
	}
}

// turns counts what the episodes stand for.
func (m *memory) turns() (turns int) {
	for r := range m.seat.All() {
		if e, is := r.Event.(events.EpisodeRecorded); is {
			turns += e.Turns()
		}
	}
	return turns
}

// addsUp checks that the episodes stand for that many turns, and for all contacts.
func (m *memory) addsUp(t testing.TB, turns int, contacts map[string]int) {
	t.Helper()
	if got := m.turns(); got != turns {
		t.Fatalf("%s: the episodes stand for %d turns, not %d", m.now, got, turns)
	}
	want, got := 0, 0
	for _, n := range contacts {
		want += n
	}
	for who, met := range m.seat.Contacts() {
		got += met.Turns
		if who != "" && met.Turns > contacts[who] {
			t.Fatalf("%s: %s wrote %d times, not %d", m.now, who, contacts[who], met.Turns)
		}
	}
	if got != want {
		t.Fatalf("%s: %d contacts, not %d", m.now, got, want)
	}
}
