package knowledge_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// unerased reads an older version from a log that has them all.
func (h *history) unerased(seq uint64) (events.Recorded, error) { return h.log[seq-1], nil }

func (h *history) forgetRow(id events.RowID) {
	if c, known, err := h.Forget("dev", id, "", "wrong", told); err == nil && !known {
		h.add(c.Event)
	}
}

// A rewound memory is what a replay up to there gives, without what was forgotten since. That holds even while the log
// still has the forgotten versions.
func TestRewindIsAReplayWithoutTheForgotten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := &history{}
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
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
				h.forgetRow(events.NewRowID(events.KindPerson, what))
			}
		}
		replay := &history{}
		for _, r := range h.log {
			replay.Apply(r)
			then, _, err := knowledge.Rewind(h.Excerpt(knowledge.Scope{}), knowledge.When{Position: r.Seq}, h.unerased)
			if err != nil {
				t.Fatal(err)
			}
			want := slices.DeleteFunc(replay.Rows(time.Time{}), func(row knowledge.Row) bool {
				return slices.ContainsFunc(h.log[r.Seq:], func(later events.Recorded) bool {
					gone, is := later.Event.(events.RowForgotten)
					return is && events.IDOf(gone) == row.ID
				})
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

func TestRewindTakesNothingOfAPersonWhoWasForgottenAndMetAgain(t *testing.T) {
	h := &history{}
	h.learn("kim", "secret")
	h.forgetRow(events.NewRowID(events.KindPerson, "kim"))
	h.learn("kim", "new")
	then, complete, err := knowledge.Rewind(h.Excerpt(knowledge.Scope{}), knowledge.When{Position: 1}, h.unerased)
	if err != nil || complete || len(then.Rows(time.Time{})) > 0 {
		t.Errorf("got %v, %v, %v", then.Rows(time.Time{}), complete, err)
	}
}

func TestRewindFailsIfTheLogDoesNotAnswer(t *testing.T) {
	h := &history{}
	h.learn("kim", "first")
	h.learn("kim", "second")
	silent := func(uint64) (events.Recorded, error) { return events.Recorded{}, events.ErrUnavailable }
	if _, _, err := knowledge.Rewind(h.Excerpt(knowledge.Scope{}), knowledge.When{Position: 1}, silent); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("got %v", err)
	}
}

func TestExcerptHasOnlyWhatTheTurnsOfAScopeRead(t *testing.T) {
	h := &history{}
	kims := h.served(1, "sender:web:kim", "web:kim")
	h.served(2, "sender:web:lee", "web:lee")
	h.add(events.CallBegun{RowBody: events.RowBody{Handle: "dev", Key: events.RowKey("r/1"), Origin: events.Origin{Scope: "sender:web:kim"}}})
	if rows := h.Excerpt(knowledge.Scope{Name: "sender:web:kim", Mode: events.ScopeSender}); len(rows) != 1 || rows[0].ID != kims {
		t.Errorf("got %v", rows)
	}
}

func TestRewindBringsBackTheTurnsOfASummaryUnlessItIsForgotten(t *testing.T) {
	h := &history{}
	h.turned("w", "c", "restart the build", "ops")
	summary := events.EpisodeRecorded{Outcome: events.OutcomeDone, Summary: &events.EpisodeSummary{Turns: 1, Members: "m"}}
	summary.Handle, summary.Key, summary.Origin.From = "dev", events.RowKey(summary.Work()), []events.RowID{events.NewRowID(events.KindEpisode, "w")}
	h.add(summary)
	for _, want := range []bool{true, false} {
		then, _, err := knowledge.Rewind(h.Excerpt(knowledge.Scope{}), knowledge.When{Position: 1}, h.unerased)
		if err != nil {
			t.Fatal(err)
		}
		_, now := h.Episode("w")
		if _, before := then.Episode("w"); before != want || now != want {
			t.Errorf("the turn is kept now: %t, and before the summary: %t; want %t", now, before, want)
		}
		h.forgetRow(events.IDOf(summary))
	}
}
