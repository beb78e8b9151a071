package memory_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// TestPreload: seats that move together each get their own whole memory, also if there is too much for one answer,
// or the replicas that answer lag.
func TestPreload(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		const seats, turns = 20, 15
		newest, handles := make([]uint64, seats), make([]string, seats)
		for i := range handles {
			handles[i] = fmt.Sprint("s", i)
		}
		f.Seats(handles...)
		for round, lag := range [][]uint64{nil, nil, {0, 0, 0}, {150, 30, 400}, nil} {
			d := deskOf(t, f, fmt.Sprint("n", round))
			var tenures []commands.Tenure
			for i := range seats {
				lapsed := func(uint64) (time.Duration, bool) { return time.Hour, true }
				tenure, err := d.shell.Claim(t.Context(), events.SeatLease(handles[i]), commands.Claim{TTL: time.Minute, Protocol: 4}, lapsed)
				if err != nil {
					t.Fatal(err)
				}
				tenures = append(tenures, tenure)
			}
			d.conn.Faults.Replicas(lag...)
			for _, taken := range d.shell.Cursors(broker.NewMailboxes(d.conn)).TakeOverEach(t.Context(), tenures) {
				if taken.Err != nil {
					t.Fatal(taken.Err)
				}
			}
			defer d.Preload(t.Context(), tenures)()
			opened := map[string]uint64{}
			for _, tenure := range tenures {
				m, _ := d.conn.Stream(events.StreamMemories).Last(t.Context(), d.Subjects.MemoryTenure(tenure.Lease.ID))
				opened[tenure.Lease.ID] = m.Seq
			}
			bulk := d.Rows.ReadEach(t.Context(), opened)
			for i, tenure := range tenures {
				run := turn.Turn{Request: runner.Request{Seat: tenure.Lease.ID}}
				rows, err := d.Rows.Read(t.Context(), run.Seat, opened[run.Seat])
				if err != nil || len(rows) != round*turns || !slices.EqualFunc(rows, bulk[run.Seat], func(a, b events.Message) bool { return a.Seq == b.Seq }) {
					t.Fatalf("round %d: %s has %d rows, and %d in bulk: %v", round, run.Seat, len(rows), len(bulk[run.Seat]), err)
				}
				if err := d.Up(t.Context(), component.Held{Tenure: tenure}); err != nil {
					t.Fatal(err)
				}
				if d.Open(&run); run.Knew != newest[i] {
					t.Fatalf("round %d: %s remembers up to %d, want %d", round, run.Seat, run.Knew, newest[i])
				}
				for n := range turns {
					run.WorkKey = fmt.Sprint(round, "-", n)
					if err := d.Record(t.Context(), tenure, run, events.TurnCompleted{EventIDs: []string{run.WorkKey}, Outcome: events.OutcomeDone}); err != nil {
						t.Fatal(err)
					}
				}
				d.Open(&run)
				newest[i] = run.Knew
			}
			d.Close()
		}
	})
}
