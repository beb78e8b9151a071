package knowledge_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// fill gives rows their vectors, and returns how many lacked one and how many packs were written.
func (h *history) fill(t rapid.TB, m events.EmbeddingModel) (rows, packs int) {
	vectors := map[events.RowID]events.RowVector{}
	for _, id := range h.Lacking(m) {
		vectors[id] = events.RowVector{Of: h.At(id), Values: []byte{1, 0}}
	}
	for {
		c, known, err := h.KeepVectors("dev", m, vectors)
		if err != nil {
			t.Fatal(err)
		}
		if known {
			return len(vectors), packs
		}
		h.write(t, c.Event)
		if packs++; packs > 256 {
			t.Fatal("there is always more to write")
		}
	}
}

// tidy drops the vectors of rows that are gone.
func (h *history) tidy(t rapid.TB) (packs int) {
	for {
		c, known, err := h.DropVectors("dev")
		if err != nil {
			t.Fatal(err)
		}
		if known {
			return packs
		}
		h.write(t, c.Event)
		if packs++; packs > 256 {
			t.Fatal("there is always more to write")
		}
	}
}

func (h *history) write(t rapid.TB, e events.Event) {
	subjects, _ := events.NewSubjects("t")
	if _, err := events.Encode(subjects, events.Meta{}, e); err != nil {
		t.Fatal(err)
	}
	h.add(e)
}

// TestVectors: whatever happens to rows, each has its vector after a round, and none is left of a row
// that is gone.
func TestVectors(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		h, m := &history{}, events.EmbeddingModel{Model: "m", Width: 2, Since: start}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			text := fmt.Sprint("fact ", rapid.IntRange(0, 20).Draw(t, "fact"))
			switch rapid.IntRange(0, 5).Draw(t, "step") {
			case 0, 1:
				h.keep(text, time.Time{})
			case 2:
				h.forget(text, "")
			case 3:
				h.Drop(events.NewRowID(events.KindNote, text))
			case 4:
				h.tidy(t)
			case 5:
				h.fill(t, m)
			}
		}
		h.fill(t, m)
		h.tidy(t)
		stored := map[events.RowID]uint64{}
		for r := range h.All() {
			pack, _ := r.Event.(events.VectorsKept)
			for id, v := range pack.Vectors {
				stored[id] = v.Of
			}
		}
		notes := h.Rows(h.now(), events.KindNote)
		for _, r := range notes {
			if stored[r.ID] != r.Seq {
				t.Fatalf("%s of %d has the vector of %d", r.ID, r.Seq, stored[r.ID])
			}
		}
		if len(stored) != len(notes) {
			t.Fatalf("%d vectors of %d rows", len(stored), len(notes))
		}
		q := knowledge.Question{Text: "?", Vector: textsearch.Vector{Model: "m", Values: []byte{1, 0}}, Limit: 100, Now: h.now()}
		if hits, _ := h.Copy().Recall(q); len(hits) != len(notes) {
			t.Fatalf("%d of %d rows are found by their vectors", len(hits), len(notes))
		}
	})
}

// TestIndexOfACopy: an index that was made of an earlier copy finds what a new one finds.
func TestIndexOfACopy(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		h, m := &history{}, events.EmbeddingModel{Model: "m", Width: 2, Since: start}
		steps := rapid.IntRange(1, 30).Draw(t, "steps")
		copied, earlier := rapid.IntRange(0, steps-1).Draw(t, "copied"), (*knowledge.Seat)(nil)
		for i := range steps {
			if i == copied {
				earlier = h.Copy()
			}
			text := fmt.Sprint("fact ", rapid.IntRange(0, 9).Draw(t, "fact"))
			switch rapid.IntRange(0, 4).Draw(t, "step") {
			case 0:
				h.keep(text, time.Time{})
			case 1:
				h.forget(text, "")
			case 2:
				h.Drop(events.NewRowID(events.KindNote, text))
			case 3:
				h.fill(t, m)
			case 4:
				h.learn("ada", text)
			}
		}
		earlier.Index()
		h.Adopt(earlier)
		for _, q := range []knowledge.Question{{Text: "fact 3"}, {Text: "?", Vector: textsearch.Vector{Model: "m", Values: []byte{1, 0}}}} {
			q.Limit, q.Now = 100, h.now()
			got, _ := h.Recall(q)
			want, _ := h.Copy().Recall(q)
			if !slices.EqualFunc(got, want, func(a, b knowledge.Hit) bool { return a.ID == b.ID && a.Seq == b.Seq }) {
				t.Fatalf("%q finds %v, want %v", q.Text, got, want)
			}
		}
	})
}

// TestVectorsOfManyRows: a new vector rewrites one small pack, and a seat of 20,000 rows has no pack
// that is too large for the broker.
func TestVectorsOfManyRows(t *testing.T) {
	t.Parallel()
	h, m := &history{}, events.EmbeddingModel{Model: "m", Width: 2}
	for i := range 20_000 {
		h.turned(fmt.Sprint(i), "", "Please restart the build.")
	}
	if rows, packs := h.fill(t, m); rows != 20_000 || packs != 256 {
		t.Errorf("%d rows lacked a vector, and %d packs were written", rows, packs)
	}
	if copies := fmt.Sprint(h.Copies(events.NewRowID(events.KindEpisode, "0"))); !strings.Contains(copies, "the embeddings endpoint") {
		t.Errorf("copies of a row with a vector are said to be in %s", copies)
	}
	h.turned("new", "", "Another question.")
	if rows, packs := h.fill(t, m); rows != 1 || packs != 1 {
		t.Errorf("%d rows lacked a vector, and %d packs were written", rows, packs)
	}
	for r := range h.All() {
		if pack, is := r.Event.(events.VectorsKept); is && len(pack.Vectors) > 100 {
			t.Errorf("a pack has %d vectors", len(pack.Vectors))
		}
	}
	if rows, _ := h.fill(t, m); rows > 0 {
		t.Errorf("%d rows still lack one", rows)
	}
}
