package knowledge_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// work adds what a seat at work may write, and reports whether people see it in lists of its memory.
func (h *history) work(t *rapid.T) (seen bool) {
	before, what := len(h.log), fmt.Sprint(rapid.IntRange(0, 5).Draw(t, "what"))
	switch rapid.IntRange(0, 6).Draw(t, "act") {
	case 0:
		_, _ = h.keep(what, start.Add(time.Duration(before+1)*time.Hour))
	case 1:
		_ = h.forget(what, "")
	case 2:
		h.learn(what, fmt.Sprint("fact ", before))
	case 3:
		h.turned(fmt.Sprint("w", before), "c"+what, what)
	case 4:
		if turns := h.Rows(h.now(), events.KindEpisode); len(turns) > 0 {
			last := turns[len(turns)-1]
			if c, known, err := h.Forget("dev", last.ID, "", "wrong", told); err == nil && !known {
				h.add(c.Event)
			}
		}
	default:
		call := events.OutsideCall{Run: "r", Number: before, Tool: "shop__order", Same: "s", EventIDs: []string{"e"}}
		h.add(events.CallBegun{RowBody: events.RowBody{Handle: "dev", Key: events.RowKey(fmt.Sprint("r/", before)), Origin: told}, OutsideCall: call})
		return false
	}
	return len(h.log) > before
}

// shown answers an inquiry for a list, and adds what people see to seen. last is where the next page begins.
func (h *history) shown(t *rapid.T, q knowledge.Inquiry, seen map[string]bool) (a knowledge.Answer, last uint64) {
	a, err := h.Answer(q, h.now(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range a.Rows {
		seen[string(r.ID)], last = true, r.Seq
	}
	for _, c := range a.Conversations {
		seen[c.Key], last = true, c.Newest
	}
	return a, last
}

// TestPagesWhileTheSeatWorks: pages that rest on the same position miss nothing. What no list shows leaves the position
// alone, or a seat whose agent calls tools could not be listed.
func TestPagesWhileTheSeatWorks(t *testing.T) {
	t.Parallel()
	same, others := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		h := &history{}
		for range rapid.IntRange(5, 30).Draw(t, "before") {
			h.work(t)
		}
		q := rapid.SampledFrom([]knowledge.Inquiry{
			{Want: knowledge.WantRows}, {Want: knowledge.WantRows, Kinds: []events.MemoryKind{events.KindPerson}},
			{Want: knowledge.WantRows, Conversation: "c1"}, {Want: knowledge.WantConversations},
		}).Draw(t, "inquiry")
		q.Limit = 2
		seen, changed := map[string]bool{}, false
		first, last := h.shown(t, q, seen)
		for page := first; page.More; {
			for range rapid.IntRange(0, 2).Draw(t, "meanwhile") {
				changed = h.work(t) || changed
			}
			q.Before = last
			page, last = h.shown(t, q, seen)
			if page.UpTo != first.UpTo {
				if others++; !changed {
					t.Fatalf("the position went from %d to %d, and nothing that people see has changed", first.UpTo, page.UpTo)
				}
				return
			}
		}
		same++
		all := map[string]bool{}
		q.Before, q.Limit = 0, 0
		h.shown(t, q, all)
		for what := range all {
			if !seen[what] {
				t.Fatalf("%s was on no page", what)
			}
		}
	})
	if same == 0 || others == 0 {
		t.Errorf("%d lists rested on one position, %d on several: both are to be tried", same, others)
	}
}
