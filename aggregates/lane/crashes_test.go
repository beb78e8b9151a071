package lane_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/lane"
	"github.com/seat-tenure/tenure/events"
)

func TestAfterCrashes(t *testing.T) {
	const now = 9
	cutOff := func(seq uint64, attempts int, at uint64) events.OpenMail {
		return events.OpenMail{Seq: seq, Attempts: attempts, Running: true, RanAt: at}
	}
	failed := func(seq uint64, count int) []events.Tried {
		return []events.Tried{{Seq: seq, End: events.AttemptFailed, Count: count}}
	}
	type open = []events.OpenMail

	for name, c := range map[string]struct {
		open  open
		tried []events.Tried
		want  uint64 // the epoch from whose end mail 1 waits
	}{
		"new mail":                           {},
		"its first crash":                    {open: open{cutOff(1, 1, 8)}},
		"its first crash, after failures":    {open: open{cutOff(1, 6, 8)}, tried: failed(1, 5)},
		"its second crash":                   {open: open{cutOff(1, 2, 8)}, want: 8},
		"its second crash, among failures":   {open: open{cutOff(1, 7, 7)}, tried: failed(1, 5), want: 7},
		"other mail has failed":              {open: open{cutOff(1, 2, 8)}, tried: failed(2, 5), want: 8},
		"another suspect has crashed since":  {open: open{cutOff(1, 2, 6), cutOff(2, 3, 8)}, want: 8},
		"its last attempt has ended":         {open: open{{Seq: 1, Attempts: 3, RanAt: 8}}, tried: failed(1, 1)},
		"beside a suspect":                   {open: open{{Seq: 1}, cutOff(2, 2, 8)}},
		"it was in the suspect's crash":      {open: open{cutOff(1, 1, 8), cutOff(2, 3, 8)}},
		"other mail runs beside a suspect":   {open: open{{Seq: 1}, cutOff(2, 2, 8), cutOff(3, 1, now)}},
		"a crash while a suspect waited":     {open: open{{Seq: 1}, cutOff(2, 2, 7), cutOff(3, 1, 8)}, want: 8},
		"and then that suspect's next":       {open: open{cutOff(1, 1, 7), cutOff(2, 3, 8)}, want: 8},
		"one of two suspects was not in it":  {open: open{cutOff(1, 1, 8), cutOff(2, 2, 8), cutOff(3, 2, 7)}, want: 8},
		"first crashes at different tenures": {open: open{cutOff(1, 1, 7), cutOff(2, 1, 8)}},
	} {
		epoch, waits := lane.AfterCrashes(events.CursorSnapshot{Epoch: now, Open: c.open, Tried: c.tried}, 1)
		if epoch != c.want || waits != (c.want > 0) {
			t.Errorf("%s: got %d, %v; want %d", name, epoch, waits, c.want)
		}
	}
}
