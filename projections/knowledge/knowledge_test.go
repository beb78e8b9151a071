package knowledge_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

var (
	start = time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	told  = events.Origin{By: events.ByTurn, Who: "ops", WorkKey: "w", Trust: events.TrustTold}
)

// history is a seat with the log that it is folded from. Each event comes a minute after the one
// before.
type history struct {
	knowledge.Seat
	log []events.Recorded
}

func (h *history) now() time.Time { return start.Add(time.Duration(len(h.log)) * time.Minute) }

func (h *history) add(e events.Event) {
	r := events.Recorded{Seq: uint64(len(h.log) + 1), Meta: events.Meta{Time: h.now()}, Event: e}
	h.log = append(h.log, r)
	h.Apply(r)
}

func (h *history) keep(text string, until time.Time) (known bool, err error) {
	c, known, err := h.KeepNote("dev", events.NoteKept{RowBody: events.RowBody{Origin: told}, Text: text, Until: until}, h.now())
	if err == nil && !known {
		h.add(c.Event)
	}
	return known, err
}

func (h *history) forget(text, by string) error {
	c, known, err := h.Forget("dev", knowledge.NoteID(text), by, "wrong", told)
	if err == nil && !known {
		h.add(c.Event)
	}
	return err
}

func (h *history) learn(person, fact string) {
	if c, known, err := h.LearnPerson("dev", person, "", fact, h.now(), told); err == nil && !known {
		h.add(c.Event)
	}
}

// turned adds an episode.
func (h *history) turned(work, conversation, asked string, people ...string) {
	e := events.EpisodeRecorded{Asked: asked, People: people, Conversation: conversation, Outcome: events.OutcomeDone, Ended: h.now()}
	e.Origin = events.Origin{By: events.ByTurn, WorkKey: work, Trust: events.TrustTold}
	e.Handle, e.Key = "dev", events.RowKey(work)
	h.add(e)
}

func TestNotes(t *testing.T) {
	day := func(n int) time.Time { return start.AddDate(0, 0, n) }
	for _, c := range []struct {
		name  string
		given func(h *history)
		until time.Time
		known bool
		err   string
	}{
		{"new", func(*history) {}, time.Time{}, false, ""},
		{"the same again", func(h *history) { h.keep("fact", time.Time{}) }, time.Time{}, true, ""},
		{"a shorter life", func(h *history) { h.keep("fact", time.Time{}) }, day(3), true, ""},
		{"a longer life", func(h *history) { h.keep("fact", day(2)) }, day(3), false, ""},
		{"expired", func(h *history) { h.keep("fact", start.Add(time.Second)); h.turned("w", "", "x") }, day(-3), false, ""},
		{"forgotten by the agent", func(h *history) { h.keep("fact", time.Time{}); h.forget("fact", "") }, time.Time{}, false, ""},
		{"forgotten by a person", func(h *history) { h.keep("fact", time.Time{}); h.forget("fact", "ada") }, time.Time{}, false, "ada had this fact forgotten"},
	} {
		h := &history{}
		c.given(h)
		known, err := h.keep(" fact\n", c.until)
		if known != c.known || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: known %v, %v", c.name, known, err)
		}
	}
}

// TestPeople: a turn that ran twice, or on two nodes, is one contact; what is known has a bound, and
// is trusted no more than its weakest part.
func TestPeople(t *testing.T) {
	h := &history{}
	h.turned("w1", "c1", "hello", "ops")
	h.turned("w1", "c1", "hello", "ops")
	h.turned("w2", "c1", "hello again", "ops", "ada")
	for i := range 60 {
		h.learn("ops", fmt.Sprint("fact ", i))
	}
	p, _, known := h.Person("ops")
	if !known || p.Turns != 2 || len(p.Known) != 50 || p.Known[49] != "fact 59" || !p.LastMet.Equal(start.Add(2*time.Minute)) {
		t.Errorf("ops: %v %+v", known, p)
	}
	if _, _, known := h.Person("eve"); known {
		t.Error("eve is known")
	}
	outside := told
	outside.Trust = events.TrustOutside
	c, _, err := h.LearnPerson("dev", "ops", "", "read somewhere", start, outside)
	if e := c.Event.(events.PersonLearned); err != nil || e.Origin.Trust != events.TrustOutside {
		t.Errorf("trust %v, %v", e.Origin.Trust, err)
	}
}

// TestOpening: a turn begins with whole rows within the bound, its own conversation first, and hears
// how many had no room.
func TestOpening(t *testing.T) {
	h := &history{}
	long := strings.Repeat("deploy ", 200)
	for i := range 30 {
		h.turned(fmt.Sprint("w", i), "c1", fmt.Sprint(i, " ", long), "ops")
		h.keep(fmt.Sprint(i, " ", long), time.Time{})
	}
	h.turned("other", "c2", "lunch", "ada")
	o, shown := h.Open(knowledge.Asking{Text: "deploy", People: []string{"ops"}, Conversation: "c1", Now: h.now()})
	b, err := json.Marshal(o)
	if err != nil || len(b) > knowledge.MaxOpening {
		t.Fatalf("%d bytes, %v", len(b), err)
	}
	if len(o.Conversation) == 0 || !strings.HasPrefix(o.Conversation[0].Asked, "29 ") || len(o.People) != 1 || o.LeftOut == 0 {
		t.Errorf("%d turns, people %v, %d left out", len(o.Conversation), o.People, o.LeftOut)
	}
	if len(shown) != len(o.Conversation)+len(o.Notes)+len(o.Episodes) {
		t.Errorf("%d rows were shown, %d are named", len(o.Conversation)+len(o.Notes)+len(o.Episodes), len(shown))
	}
}

// TestSkillsHaveRoom: an agent hears of its skills however long the conversation is and however much else it knows.
func TestSkillsHaveRoom(t *testing.T) {
	t.Parallel()
	h := &history{}
	for i := range 10 {
		h.refine(t, fmt.Sprint("skill ", i), strings.Repeat("s", 150))
	}
	for i := range 40 {
		if _, err := h.keep(fmt.Sprint(i, strings.Repeat("n", 300)), time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 10 {
		h.turned(fmt.Sprint("w", i), "c1", strings.Repeat("t", 1500), "ops")
	}
	o, _ := h.Open(knowledge.Asking{Text: "deploy", Conversation: "c1", Now: h.now()})
	if len(o.Skills) != 10 || len(o.Conversation) != 10 {
		t.Errorf("%d skills and %d turns", len(o.Skills), len(o.Conversation))
	}
}

// ids lists rows with their positions.
func ids(rows []knowledge.Row) string {
	all := make([]string, len(rows))
	for i, r := range rows {
		all[i] = fmt.Sprintf("%d %s", r.Seq, r.ID)
	}
	return strings.Join(all, "\n")
}

// forgets says whether a row was forgotten at or before a position.
func (h *history) versions(id events.RowID) (seqs []uint64) {
	for _, r := range h.log {
		if e, is := r.Event.(events.MemoryEvent); is && events.IDOf(e) == id {
			seqs = append(seqs, r.Seq)
		}
	}
	return seqs
}

// earlier reads an older version, as the log keeps them: a few of each row, and none of a row that
// was forgotten since.
func (h *history) earlier(versions int) func(uint64) (events.Recorded, error) {
	return func(seq uint64) (events.Recorded, error) {
		r := h.log[seq-1]
		id := events.IDOf(r.Event.(events.MemoryEvent))
		all := h.versions(id)
		kept := all[max(0, len(all)-versions):]
		for _, later := range all {
			if _, gone := h.log[later-1].Event.(events.RowForgotten); gone && later > seq {
				return r, events.ErrNotFound
			}
		}
		if !slices.Contains(kept, seq) {
			return r, events.ErrNotFound
		}
		return r, nil
	}
}

// TestOpeningIsFull: small rows fill the last room of an opening, and its bound holds.
func TestOpeningIsFull(t *testing.T) {
	t.Parallel()
	for extra := range 40 {
		h := &history{}
		for i := range 11 {
			h.keep(fmt.Sprint(i, strings.Repeat("x", 1900+extra)), time.Time{})
		}
		for i := range 50 {
			c, err := h.RefineSkill("dev", fmt.Sprint("skill ", i), "Do it.", "new", told)
			if err != nil {
				t.Fatal(err)
			}
			h.add(c.Event)
		}
		o, _ := h.Open(knowledge.Asking{Now: h.now()})
		if b, err := json.Marshal(o); err != nil || len(b) > knowledge.MaxOpening || o.LeftOut == 0 {
			t.Fatalf("%d bytes, %d rows left out, %v", len(b), o.LeftOut, err)
		}
	}
}

// TestRowsThatSayNothing: people and agents never meet the seat's own accounts.
func TestRowsThatSayNothing(t *testing.T) {
	t.Parallel()
	h := &history{}
	c, _ := h.Introduce("dev", knowledge.Job{Company: "Acme"}, told)
	h.add(c.Event)
	place := events.IDOf(c.Event.(events.MemoryEvent))
	for _, text := range []string{"tea is at four", "coffee is at ten"} {
		if _, err := h.keep(text, time.Time{}); err != nil {
			t.Fatal(err)
		}
	}
	copies := strings.Join(h.Copies(knowledge.NoteID("tea is at four")), "\n")
	if !strings.Contains(copies, string(knowledge.NoteID("coffee is at ten"))) || strings.Contains(copies, string(place)) {
		t.Errorf("copies: %s", copies)
	}
	if _, _, err := h.Forget("dev", place, "ada", "wrong", told); err == nil {
		t.Error("the seat forgets that it was introduced")
	}
}

// TestPersonIsNamed: who reads only the text of a row learns whom it is about.
func TestPersonIsNamed(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.learn("chat:ada", "likes tea")
	hits, _ := h.Recall(knowledge.Question{Text: "tea", Limit: 5, Now: h.now()})
	if len(hits) != 1 || hits[0].Said().Text != "chat:ada: likes tea" {
		t.Errorf("%+v", hits)
	}
}
