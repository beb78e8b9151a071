package knowledge_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// during adds what do writes, as a turn on that work.
func (h *history) during(work string, do func(events.Origin) (knowledge.Change, bool, error)) events.RowID {
	c, _, err := do(events.Origin{By: events.ByTurn, Who: "ops", WorkKey: work, Trust: events.TrustTold})
	if err != nil {
		panic(err)
	}
	h.add(c.Event)
	return events.IDOf(c.Event.(events.MemoryEvent))
}

func (h *history) learnDuring(work, person, fact string) events.RowID {
	return h.during(work, func(o events.Origin) (knowledge.Change, bool, error) {
		return h.LearnPerson("dev", person, "", fact, h.now(), o)
	})
}

// namesCopies fails unless the receipt of a row names exactly these other rows.
func (h *history) namesCopies(t *testing.T, of events.RowID, want ...events.RowID) {
	t.Helper()
	receipt := h.Copies(of)
	for _, r := range h.Rows(time.Time{}) {
		if named := strings.Contains(receipt[0], string(r.ID)); named != slices.Contains(want, r.ID) {
			t.Errorf("the receipt of %s names %s: %v", of, r.ID, named)
		}
	}
	if all := strings.Join(receipt, "\n"); !strings.Contains(all, "backups") || !strings.Contains(all, "brokers' files") {
		t.Errorf("the receipt of %s says %s", of, all)
	}
}

// TestCopies: the receipt of a forgotten row names every other row that may repeat it.
func TestCopies(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.turned("w1", "c", "ops moves to Lisbon", "ops")
	h.turned("w2", "c", "ops has a cat", "ops")
	h.turned("w3", "c", "lunch", "ada")
	first, second := events.NewRowID(events.KindEpisode, "w1"), events.NewRowID(events.KindEpisode, "w2")
	ops := h.learnDuring("w1", "ops", "moves to Lisbon")
	h.learnDuring("w2", "ops", "has a cat")
	h.learnDuring("w3", "ada", "eats early")
	note := h.during("w1", func(o events.Origin) (knowledge.Change, bool, error) {
		return h.KeepNote("dev", events.NoteKept{RowBody: events.RowBody{Origin: o}, Text: "Lisbon has an office."}, h.now())
	})
	h.namesCopies(t, first, ops, note)
	h.namesCopies(t, ops, first, second, note)

	top := first
	for _, members := range []string{"a summary", "a summary of it"} {
		summary := events.EpisodeRecorded{Outcome: events.OutcomeDone, Summary: &events.EpisodeSummary{Turns: 1, Members: members}}
		summary.Handle, summary.Key, summary.Origin.From = "dev", events.RowKey(summary.Work()), []events.RowID{top}
		h.add(summary)
		top = events.IDOf(summary)
	}
	h.namesCopies(t, note, top, ops)
	h.namesCopies(t, top, note, ops)

	if err := h.forget("Lisbon has an office.", "ada"); err != nil {
		t.Fatal(err)
	}
	h.namesCopies(t, note)
}

// TestForgottenFactsStayForgotten: an agent cannot learn again in the same words what a person had it forget
// about somebody, though it may learn other facts. What it forgot itself it may learn again.
func TestForgottenFactsStayForgotten(t *testing.T) {
	t.Parallel()
	h := &history{}
	learns := func(fact string) error {
		c, _, err := h.LearnPerson("dev", "ops", "", fact, h.now(), told)
		if err == nil {
			h.add(c.Event)
		}
		return err
	}
	forgets := func(by string) {
		t.Helper()
		c, _, err := h.Forget("dev", events.NewRowID(events.KindPerson, "ops"), by, "private", told)
		if err != nil {
			t.Fatal(err)
		}
		h.add(c.Event)
	}
	for _, step := range []struct {
		by   string // who has the facts forgotten first
		fact string
		ok   bool
	}{
		{"", "is ill", true},
		{"", "is ill", true},
		{"ada", "is ill", false},
		{"", "is on call", true},
		{"", "is ill", false},
		{"", "is on call", true},
		{"ada", "is on call", false},
		{"", "is ill", false},
	} {
		if _, there := h.Row(events.NewRowID(events.KindPerson, "ops")); there {
			forgets(step.by)
		}
		if err := learns(step.fact); (err == nil) != step.ok {
			t.Errorf("after %q had it forgotten, the agent learns that ops %s: %v", step.by, step.fact, err)
		}
	}
	if err := learns("has a cat"); err != nil {
		t.Fatal(err)
	}
	forgets("")
	forgets("ada") // confirms it
	if err := learns("has a cat"); err == nil {
		t.Error("after a person has confirmed that it is forgotten, the agent learns it again")
	}
}
