package knowledge_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// TestPastIsAReplay: what a seat knew at any position is what a replay up to there gives, or the
// answer says that it is not kept. It is never a part.
func TestPastIsAReplay(t *testing.T) {
	answered, refused := 0, 0
	rapid.Check(t, func(t *rapid.T) {
		h := &history{}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			what := fmt.Sprint(rapid.IntRange(0, 4).Draw(t, "what"))
			switch rapid.IntRange(0, 4).Draw(t, "act") {
			case 0:
				h.keep(what, start.Add(time.Duration(len(h.log)+1)*time.Hour))
			case 1:
				_ = h.forget(what, "")
			case 2:
				h.learn(what, fmt.Sprint("fact ", len(h.log)))
			case 3:
				h.turned(fmt.Sprint("w", len(h.log)), "c", what, what)
			case 4:
				if c, err := h.RefineSkill("dev", what, fmt.Sprint("body ", len(h.log)), "better", told); err == nil {
					h.add(c.Event)
				}
			}
		}
		versions := rapid.IntRange(1, 12).Draw(t, "versions")
		for at := 1; at <= len(h.log); at++ {
			replay := &history{}
			for _, r := range h.log[:at] {
				replay.Apply(r)
			}
			rows, err := h.AsOf(knowledge.When{Position: uint64(at)}, h.earlier(versions))
			if gone := (*knowledge.BeforeHistoryError)(nil); errors.As(err, &gone) {
				refused++
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			answered++
			if got, want := ids(rows), ids(replay.Rows(time.Time{})); got != want {
				t.Fatalf("at %d:\n%s\na replay:\n%s", at, got, want)
			}
		}
	})
	if answered == 0 || refused == 0 {
		t.Errorf("%d moments were answered, %d refused: both are to be tried", answered, refused)
	}
}

// TestPastIsIncomplete: rows that were dropped are not passed off as never known.
func TestPastIsIncomplete(t *testing.T) {
	h := &history{}
	h.keep("fact", time.Time{})
	h.add(events.MemoryTrimmed{Handle: "dev", Since: map[events.MemoryKind]uint64{events.KindEpisode: 2}})
	h.keep("another", time.Time{})
	var gone *knowledge.BeforeHistoryError
	if _, err := h.AsOf(knowledge.When{Position: 1}, h.earlier(12)); !errors.As(err, &gone) || gone.Since != 2 {
		t.Errorf("before: %v", err)
	}
	if _, err := h.AsOf(knowledge.When{Time: start}, h.earlier(12)); !errors.As(err, &gone) {
		t.Errorf("before, by time: %v", err)
	}
	if rows, err := h.AsOf(knowledge.When{Position: 1}, h.earlier(12), events.KindNote); err != nil || len(rows) != 1 {
		t.Errorf("notes are complete: %d rows, %v", len(rows), err)
	}
	if rows, err := h.AsOf(knowledge.When{Time: h.now()}, h.earlier(12)); err != nil || len(rows) != 2 {
		t.Errorf("now: %d rows, %v", len(rows), err)
	}
}

// TestPastOfAnErasedRow: once a row is forgotten, nothing tells what it said, but the seat's past can
// still be seen: with the row's place from when it was written, and without it before.
func TestPastOfAnErasedRow(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.keep("another", time.Time{})
	h.keep("fact", time.Time{})
	if err := h.forget("fact", ""); err != nil {
		t.Fatal(err)
	}
	erased := func(seq uint64) (events.Recorded, error) {
		if seq == 2 {
			return events.Recorded{}, events.ErrNotFound
		}
		return h.log[seq-1], nil
	}
	for _, again := range []bool{false, true} {
		if again {
			h.keep("fact", time.Time{}) // the agent may
		}
		for i, want := range []int{1, 2, 1} {
			for _, at := range []knowledge.When{{Position: uint64(i + 1)}, {Time: h.log[i].Meta.Time}} {
				if rows, err := h.AsOf(at, erased); err != nil || len(rows) != want {
					t.Errorf("as of %+v there are %d rows, %v; want %d", at, len(rows), err, want)
				}
			}
		}
	}
}

// TestPastOfARowForgottenTwice: the past can still be seen after a person forgets what the agent had already forgotten.
func TestPastOfARowForgottenTwice(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.keep("another", time.Time{})
	h.keep("fact", time.Time{})
	for _, by := range []string{"", "ada"} {
		if err := h.forget("fact", by); err != nil {
			t.Fatal(err)
		}
	}
	erased := func(uint64) (events.Recorded, error) { return events.Recorded{}, events.ErrNotFound }
	for at, want := range map[uint64]int{1: 1, 2: 2, 4: 1} {
		if rows, err := h.AsOf(knowledge.When{Position: at}, erased); err != nil || len(rows) != want {
			t.Errorf("as of %d there are %d rows, %v; want %d", at, len(rows), err, want)
		}
	}
}

// TestPastOfAnErasedSummary: the turns of a summary are erased with it, so the time before it is not
// passed off as one without turns. Later moments can still be seen, with the summary's place.
func TestPastOfAnErasedSummary(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.turned("w", "c", "restart the build", "ops")
	member := h.log[0].Event.(events.MemoryEvent)
	summary := events.EpisodeRecorded{Outcome: events.OutcomeDone, Summary: &events.EpisodeSummary{Turns: 1, Members: "m"}}
	summary.Handle, summary.Key, summary.Origin.From = "dev", events.RowKey(summary.Work()), []events.RowID{events.IDOf(member)}
	h.add(summary)
	c, _, err := h.Forget("dev", events.IDOf(summary), "", "wrong", told)
	if err != nil {
		t.Fatal(err)
	}
	h.add(c.Event)
	if rows, err := h.AsOf(knowledge.When{Position: 3}, h.earlier(12)); err != nil || len(rows) > 0 {
		t.Errorf("after it is forgotten there are %v, %v", rows, err)
	}
	one, err := h.Answer(knowledge.Inquiry{Want: knowledge.WantRow, ID: events.IDOf(member)}, h.now(), h.earlier(12))
	if err != nil || len(one.Rows) != 1 || !one.Rows[0].Forgotten() {
		t.Errorf("its turn says %v, %v", one.Rows, err)
	}
	erased := func(uint64) (events.Recorded, error) { return events.Recorded{}, events.ErrNotFound }
	for _, dropped := range []bool{false, true} {
		if dropped {
			h.Drop(events.IDOf(member))
		}
		for _, at := range []knowledge.When{{Position: 1}, {Time: h.log[0].Meta.Time}} {
			if rows, err := h.AsOf(at, erased); !errors.As(err, new(*knowledge.BeforeHistoryError)) {
				t.Errorf("before the summary, at %+v, there were %d rows, %v", at, len(rows), err)
			}
		}
		for _, at := range []knowledge.When{{Position: 2}, {Time: h.log[1].Meta.Time}} {
			if rows, err := h.AsOf(at, erased); err != nil || len(rows) != 1 || rows[0].ID != events.IDOf(summary) || !rows[0].Forgotten() {
				t.Errorf("before the summary was forgotten, at %+v, there were %v, %v", at, rows, err)
			}
		}
	}
}

// TestPastOfOneRow: whether a row was there once is answered by its own kind alone, and a row that may
// have been dropped since is not passed off as never known.
func TestPastOfOneRow(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.keep("fact", time.Time{})
	h.keep("dropped", time.Time{})
	h.Drop(knowledge.NoteID("dropped"))
	ask := func(text string) (rows int, err error) {
		q := knowledge.Inquiry{Want: knowledge.WantRow, ID: knowledge.NoteID(text), At: &knowledge.When{Position: 2}}
		answer, err := h.Answer(q, h.now(), h.earlier(12))
		return len(answer.Rows), err
	}
	h.add(events.MemoryTrimmed{Handle: "dev", Since: map[events.MemoryKind]uint64{events.KindEpisode: 0}})
	if rows, err := ask("fact"); rows != 1 || err != nil {
		t.Errorf("turns were dropped, and of a note there are %d rows, %v", rows, err)
	}
	h.add(events.MemoryTrimmed{Handle: "dev", Since: map[events.MemoryKind]uint64{events.KindNote: 0}})
	if rows, err := ask("dropped"); !errors.As(err, new(*knowledge.BeforeHistoryError)) {
		t.Errorf("of a note that was dropped there are %d rows, %v", rows, err)
	}
}
