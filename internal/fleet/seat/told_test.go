package seat_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestEstablishedIsReportedAgain: the log does not take the report that a seat is established at the target of its
// handoff. The target repeats the report, and the handoff completes.
func TestEstablishedIsReportedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		a := f.Start(seattest.Config{ID: "a"})
		holds(f, []*seattest.Node{a}, 1)
		b := f.Start(seattest.Config{ID: "b"})
		f.Until(func() bool { return b.Host.Ready() == nil })
		b.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Host("dev"), 2, errors.New("not now"))
		if _, _, err := a.Host.Move(t.Context(), "dev", 0, "b", "ops@acme.example"); err != nil {
			t.Fatal(err)
		}
		f.Advance(5 * time.Minute)
		count, _ := handoffs(f)
		if count["handoff-completed"] != 1 || count["handoff-abandoned"] != 0 {
			t.Errorf("the handoff did not complete: %v", count)
		}
		reports := 0
		for _, r := range f.History(events.StreamFleet) {
			if e, is := r.Event.(events.SeatEstablished); is && e.Epoch == 2 && e.Owner == b.Self {
				reports++
			}
		}
		if reports != 1 || b.Log.Count("seat_report_failed") != 2 {
			t.Errorf("%d reports were stored and %d failed, want 1 and 2", reports, b.Log.Count("seat_report_failed"))
		}
	})
}
