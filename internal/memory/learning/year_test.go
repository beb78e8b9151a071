package learning_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

const turns = 200 // a day

// TestYear: a seat with 200 turns a day keeps its bounds after every pass of a year (at
// full counts, else of a quarter), and what is left adds up to all that happened.
func TestYear(t *testing.T) {
	t.Parallel()
	days := 92
	if os.Getenv("TENURE_CASES") == "full" {
		days = 365
	}
	m, r, contacts := newMemory(), rand.New(rand.NewPCG(1, 2)), map[string]int{}
	for d := range days {
		for i := range turns {
			e := errand(r, d, i)
			m.write(e)
			contacts[e.People[0]]++
			switch text := fmt.Sprintf("fact %d of day %d", i, d); i % 20 {
			case 0:
				m.write(note(text, time.Time{}))
			case 5:
				m.write(note(text, m.now.AddDate(0, 0, 1+r.IntN(60))))
			case 10:
				m.write(person(e.People[0]))
			}
			m.now = m.now.Add(day / turns)
		}
		if d > 40 && d%7 != 0 {
			continue // no node had the duty
		}
		m.learn(t)
		m.bounded(t)
		m.addsUp(t, (d+1)*turns, contacts)
		if d%91 == 0 { // another node takes the seat over
			m.reread()
			m.addsUp(t, (d+1)*turns, contacts)
		}
	}
	t.Logf("%d turns: %d episodes, %d rows in the log", days*turns, len(m.seat.Rows(m.now, events.KindEpisode)), len(m.log))
}

// errand is a turn of a busy seat: much is routine, some is new every time, and most people come
// back.
func errand(r *rand.Rand, d, i int) events.EpisodeRecorded {
	who := fmt.Sprintf("chat:U%d", r.IntN(50))
	if r.IntN(10) == 0 {
		who = fmt.Sprintf("chat:D%d-%d", d, i)
	}
	asked := "Where is the delivery for order 17, customers wait?"
	if r.IntN(3) == 0 {
		asked = fmt.Sprintf("%s %s %s", word(r), word(r), word(r))
	}
	return turn(fmt.Sprintf("%d/%d", d, i), asked, who)
}

func word(r *rand.Rand) string {
	b := make([]byte, 8)
	for i := range b {
		b[i] = byte('a' + r.IntN(26))
	}
	return string(b)
}

// bounded checks what a memory may have after a pass.
func (m *memory) bounded(t *testing.T) {
	t.Helper()
	old, long, short := 0, 0, 0
	for r := range m.seat.All() {
		switch e := r.Event.(type) {
		case events.EpisodeRecorded:
			if m.now.Sub(e.Ended) > 30*day {
				old++
			}
		case events.NoteKept:
			if r.Expired(m.now) {
				continue
			}
			if e.Until.IsZero() || e.Until.Sub(m.now) > 30*day {
				long++
			} else {
				short++
			}
		}
	}
	if old > 500 || long > 500 || short > 500 {
		t.Fatalf("%s: %d old episodes, %d notes for long and %d others", m.now, old, long, short)
	}
	// Turns of the last month, those that summaries have taken in since the last but one trimming, and
	// the bounds.
	if most := 30*turns + 3*7*turns + 500 + 2*500 + 2000; len(m.log) > most {
		t.Fatalf("%s: %d rows in the log, and %d are the most", m.now, len(m.log), most)
	}
}

// TestMergedTurnsGoTogether: however many turns summaries stand for, all their own rows go a week
// later.
func TestMergedTurnsGoTogether(t *testing.T) {
	t.Parallel()
	m := newMemory()
	for i := range 3000 {
		m.write(turn(fmt.Sprint(i), "Restart the nightly build.", "ada"))
	}
	m.now = m.now.Add(31 * day)
	m.learn(t)
	if n := m.seat.MergedCount(); n != 3000 {
		t.Fatalf("%d turns are merged, want 3000", n)
	}
	m.now = m.now.Add(7 * day)
	m.learn(t)
	if n := m.seat.MergedCount(); n > 0 {
		t.Errorf("%d rows are still there", n)
	}
	m.addsUp(t, 3000, map[string]int{"ada": 3000})
}

// TestTrimsAfterAWrongDate: a memory that was trimmed while the clock was a year ahead is trimmed again soon
// after the clock is right.
func TestTrimsAfterAWrongDate(t *testing.T) {
	t.Parallel()
	m := newMemory()
	m.now = m.now.Add(365 * day)
	m.write(note("Lunch is at noon today.", m.now))
	m.learn(t)
	m.now = m.now.Add(-365 * day)
	m.write(note("Lunch is at one today.", m.now))
	m.learn(t)
	if n := len(m.log); n > 0 {
		t.Errorf("%d rows are still there", n)
	}
}
