package projections_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A turn on several messages counts once, and a replaced record counts only in its new hour.
func TestTurnsInHour(t *testing.T) {
	noon := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	record := func(seq uint64, after time.Duration, handle, id string, others ...string) events.Recorded {
		e := done(handle, id, "k")
		e.EventIDs = append(others, id)
		return events.Recorded{Stream: events.StreamWork, Seq: seq, At: noon.Add(after), Event: e}
	}
	v := given(t, record(1, -time.Hour, "dev", "again"), record(2, 0, "dev", "a", "b"), record(3, 0, "dev", "b", "a"),
		record(4, 0, "dev-2", "a"), record(5, time.Hour-1, "dev", "c"), record(6, time.Hour, "dev", "again"))
	for after, want := range map[time.Duration]int{-time.Minute: 0, time.Minute: 2, time.Hour: 1} {
		if got := must(v.TurnsInHour("dev", noon.Add(after))); got != want {
			t.Errorf("%v after noon: got %d, want %d", after, got, want)
		}
	}
}

func TestTurnsInHourLeavesOutAPersonsReply(t *testing.T) {
	noon := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	record := func(seq uint64, id, person string) events.Recorded {
		e := done("dev", id, "k")
		e.Detail = &events.TurnDetail{Person: person}
		return events.Recorded{Stream: events.StreamWork, Seq: seq, At: noon, Event: e}
	}

	v := given(t, record(1, "turn", ""), record(2, "reply", "ada"))
	if got := must(v.TurnsInHour("dev", noon)); got != 1 {
		t.Errorf("got %d turns, want only the agent's", got)
	}
}
