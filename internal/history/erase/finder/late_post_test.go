package finder_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

func TestALateStepOfAPostIsMasked(t *testing.T) {
	erased := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	marks := erasure.Marks{}
	marks.Add(events.Recorded{Seq: 1, At: erased, Event: events.ErasureFound{Mail: []string{events.MailToken("dev", "m")}, WorkUpTo: 5}})

	for after, want := range map[time.Duration]bool{-time.Second: true, time.Second: true, 8 * 24 * time.Hour: false} {
		step := events.Recorded{Seq: 6, Event: events.ReplyAttempted{ReplyBody: events.ReplyBody{Handle: "dev", EventID: "m", To: "email:kim"}}}
		step.Meta.Time = erased.Add(after)
		if _, masked := marks.Mask().Event(step); masked != want {
			t.Errorf("a step that was written %s after the erasure: masked is %t", after, masked)
		}
	}
}

func TestASearchForLateWritesReadsSessionsBeforeTheirTurns(t *testing.T) {
	s := finder.NewSearch(finder.Set{}, events.EraseSender, "")
	all := s.Streams()
	s.OnlyLateWrites(time.Now())
	if got := s.Streams(); got[0] != events.StreamBlobs || len(got) != len(all) {
		t.Errorf("it reads %v of %v", got, all)
	}
}
