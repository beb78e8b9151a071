package knowledge_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Repeating a note pushes its old versions out of the log. The past stays answerable.
func TestRepeatedNoteKeepsItsPast(t *testing.T) {
	h := &history{}
	for range events.RowVersions + 1 {
		h.keep("A", time.Time{})
		h.keep("B", time.Time{})
	}
	gone := func(uint64) (events.Recorded, error) { return events.Recorded{}, events.ErrNotFound }
	for position, want := range map[uint64]int{1: 1, 2: 2, 9: 2} {
		if rows, err := h.AsOf(knowledge.When{Position: position}, gone); err != nil || len(rows) != want {
			t.Errorf("at %d: got %d notes, %v; want %d", position, len(rows), err, want)
		}
	}
}

func TestReflectionRevivesOnlyWhatWasToldAgain(t *testing.T) {
	h := &history{}
	turn := func(work string) {
		h.add(events.EpisodeRecorded{RowBody: events.RowBody{Key: events.RowKey(work)}, Began: h.now()})
	}
	turn("before")
	h.keep("A", time.Time{})
	h.keep("B", time.Time{})
	turn("after")
	for work, want := range map[string]bool{"before": false, "after": true} {
		origin := events.Origin{By: events.ByReflection, From: []events.RowID{events.NewRowID(events.KindEpisode, work)}}
		c, _, err := h.KeepNote("dev", events.NoteKept{RowBody: events.RowBody{Origin: origin}, Text: "A"}, h.now())
		if err != nil || c.Repeated != want {
			t.Errorf("reflecting on the turn %s: repeated is %v, %v", work, c.Repeated, err)
		}
	}
}
