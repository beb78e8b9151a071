package memory_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestSwappedMemories: when the stream of memories was recreated or restored alone, the seat's next holder says
// so. A holder that finds out gives the seat back, since no change of its memory can succeed. It also finds out if
// it never heard what became of its last change.
func TestSwappedMemories(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		swap   func(f *seattest.Fleet, before uint64)
		served uint64 // the last epoch that ran turns, of 2
		alarms int
	}{
		"whole":                    {func(*seattest.Fleet, uint64) {}, 2, 0},
		"recreated":                {func(f *seattest.Fleet, _ uint64) { f.Conn.Recreate(events.StreamMemories) }, 2, 1},
		"restored":                 {func(f *seattest.Fleet, before uint64) { f.Conn.Restore(events.StreamMemories, before) }, 2, 1},
		"restored to the takeover": {func(f *seattest.Fleet, before uint64) { f.Conn.Restore(events.StreamMemories, before+1) }, 2, 0},
		"the last one never began": {func(f *seattest.Fleet, before uint64) { f.Conn.Restore(events.StreamMemories, before) }, 1, 0},
	} {
		for _, unheard := range []int{0, 1} {
			t.Run(fmt.Sprint(name, ", unheard changes: ", unheard), func(t *testing.T) {
				t.Parallel()
				play(t, func(t *testing.T, f *seattest.Fleet) {
					a := deskOf(t, f, "a").up()
					a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
					a.down(component.Voluntary)
					before := len(f.History(events.StreamMemories))
					b := deskOf(t, f, "b").up()
					b.says("remember", args(`{"text":%q}`, monday), `"stored"`)
					b.conn.Faults.DropAnswer(events.StreamMemories, f.Subjects.MemoryRow("dev", events.NewRowID(events.KindPerson, "ops")), unheard)
					b.says("person", `{"handle":"ops","learned":"has a bird"}`)
					f.Advance(time.Minute)
					tc.swap(f, uint64(before))
					answer := `!"stored"`
					if name == "whole" {
						answer = `"stored"`
					}
					b.says("person", `{"handle":"ops","learned":"has a cat"}`, answer)
					f.Advance(time.Minute) // a leader that lacks what was read before may only be behind
					if gaveBack := b.gaveBack.Load() > 0; gaveBack != (name != "whole") {
						t.Errorf("the holder gave the seat back: %v", gaveBack)
					}
					if n := b.log.Count("memory_stream_swapped"); n > 0 != (name == "restored to the takeover") { // the next tenure cannot tell
						t.Errorf("the holder raised %d alarms", n)
					}
					b.down(component.Voluntary)
					c := deskOf(t, f, "c")
					c.served = tc.served
					c.up().says("person", `{"handle":"ops","learned":"has a dog"}`, `"stored"`)
					if n := c.log.Count("memory_stream_swapped"); n != tc.alarms {
						t.Errorf("%d alarms, want %d", n, tc.alarms)
					}
				})
			})
		}
	}
}
