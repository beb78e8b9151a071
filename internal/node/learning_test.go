package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestLearningReachesTheHolders: whichever node has the duty, what is not needed any more in the
// memories of both nodes' seats is gone within hours.
func TestLearningReachesTheHolders(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats = 2
		f := seattest.New(t, 10*time.Minute) // heartbeats of hours say nothing here
		before := boot(t, f, "before", fleettest.Echoes(seats, ""), nil)
		awaitShares(t, time.Minute, []*hosted{before}, seats)
		_ = before.Host().Awake(t.Context(), before.Host().Held()...) // a memory that was never opened has no rows
		before.stop()
		for i := range seats {
			seat := events.SeatLease(fleettest.SeatName(i))
			note := events.NoteKept{Text: "The build is red.", Until: time.Now().Add(-time.Hour)}
			note.RowBody = events.RowBody{Handle: seat.ID, Key: events.RowKey(note.Text), Origin: events.Origin{By: events.ByImport, Trust: events.TrustTold}}
			if _, err := f.Op.KeepRow(t.Context(), commands.Tenure{Lease: seat, Epoch: 1}, note, 0); err != nil {
				t.Fatal(err)
			}
		}
		nodes := []*hosted{boot(t, f, "a", nil, nil), boot(t, f, "b", nil, nil)}
		awaitShares(t, time.Minute, nodes, 1, 1)
		notes := func() (notes, trims int) {
			for _, r := range f.History(events.StreamMemories) {
				switch r.Event.(type) {
				case events.NoteKept:
					notes++
				case events.MemoryTrimmed:
					trims++
				}
			}
			return notes, trims
		}
		if n, _ := notes(); n != seats {
			t.Fatalf("%d notes to begin with, want %d", n, seats)
		}
		f.Advance(150 * time.Minute)
		if n, trims := notes(); n != 0 || trims != seats {
			t.Errorf("%d notes are left, and %d memories were trimmed, want %d", n, trims, seats)
		}
	})
}
