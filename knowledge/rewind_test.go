package knowledge_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/knowledge"
)

// A rewound memory is what a replay up to there gives, without what was forgotten since. That holds even while the log
// still has the forgotten versions.
func TestRewindIsAReplayWithoutTheForgotten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := &history{}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			what := fmt.Sprint(rapid.IntRange(0, 4).Draw(t, "what"))
			switch rapid.IntRange(0, 3).Draw(t, "act") {
			case 0:
				h.keep(what, start.Add(time.Duration(len(h.log)+1)*time.Hour))
			case 1:
				_ = h.forget(what, "")
			case 2:
				h.learn(what, fmt.Sprint("fact ", len(h.log)))
			case 3:
				h.turned(fmt.Sprint("w", len(h.log)), "c", what, what)
			}
		}
		unerased := func(seq uint64) (events.Recorded, error) { return h.log[seq-1], nil }
		replay := &history{}
		for _, r := range h.log {
			replay.Apply(r)
			then, _, err := knowledge.Rewind(h.Excerpt(knowledge.Scope{}), knowledge.When{Position: r.Seq}, unerased)
			if err != nil {
				t.Fatal(err)
			}
			want := slices.DeleteFunc(replay.Rows(time.Time{}), func(row knowledge.Row) bool {
				_, forgotten := h.Fate(row.ID)
				return forgotten
			})
			if got := ids(then.Rows(time.Time{})); got != ids(want) {
				t.Fatalf("at %d:\n%s\na replay:\n%s", r.Seq, got, ids(want))
			}
		}
	})
}

func TestRewindSaysThatAVersionIsGone(t *testing.T) {
	h := &history{}
	h.learn("kim", "first")
	h.learn("kim", "second")
	then, complete, err := knowledge.Rewind(h.Excerpt(knowledge.Scope{}), knowledge.When{Position: 1}, h.earlier(1))
	if err != nil || complete || len(then.Rows(time.Time{})) > 0 {
		t.Errorf("got %v, %v, %v", then.Rows(time.Time{}), complete, err)
	}
}
