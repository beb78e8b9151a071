package finder_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

func TestFlagsAndTombstonesAreLateOnlyIfWrittenBeforeTheEnd(t *testing.T) {
	completed := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	person := row("desk", "kim", events.Origin{By: events.ByPerson, Who: "ada"})
	set := finder.NewSet(searchKey, []events.ErasureFound{{
		Mail: []string{events.MailToken("desk", "m1")}, Work: []string{searchKey.Digest("work", "desk/"+person.Key)},
	}})

	for written, want := range map[time.Time]int{completed.Add(-time.Second): 2, completed.Add(time.Second): 0} {
		s := newStore()
		flag := fmt.Appendf(nil, `{"mail":"m1","at":%q}`, written.Format(time.RFC3339))
		s.put("kim", streams.Chats, events.Write{Subject: "acme.chats.desk.flag.c.m.note", Data: flag}, nil)
		tombstone, err := events.Encode(searchSubjects, events.Meta{ID: "1", Time: written}, events.RowForgotten{RowBody: person, Kind: events.KindPerson, Why: "asked"})
		s.put("kim", events.StreamMemories, tombstone, err)

		search := finder.NewSearch(set, events.EraseSender, "digest")
		search.OnlyLateWrites(completed)
		for _, m := range s.msgs {
			m.At = completed.Add(time.Minute)
			trace, _ := set.TraceOf(searchSubjects, m)
			search.Add(trace)
		}
		if got := search.Wanted(); len(got) != want {
			t.Errorf("of what was written at %s it wants %v", written, got)
		}
	}
}
