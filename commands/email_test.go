package commands_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestAFormerHolderCannotMoveTheEmailPosition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		leveltest.Raise(t, f.Conn)
		a, b := boot(t, f, "a"), boot(t, f, "b")
		held := a.claim("dev")
		if err := a.RecordEmailRead(t.Context(), held, events.EmailRead{Account: "a", Server: "s", UID: 1}); err != nil {
			t.Fatal(err)
		}
		a.lapse()
		b.claim("dev")
		if err := a.RecordEmailRead(t.Context(), held, events.EmailRead{Account: "a", Server: "s", UID: 2}); kind(err) != "ended" {
			t.Errorf("a former holder got %v, want ended", err)
		}
		if at, err := b.LastEmailRead(t.Context(), "dev"); err != nil || at.UID != 1 {
			t.Errorf("the next holder reads %+v, %v", at, err)
		}
	})
}

func TestALateWriteDoesNotMoveTheEmailPositionBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		leveltest.Raise(t, f.Conn)
		a := boot(t, f, "a")
		held := a.claim("dev")
		a.conn.Faults.LandLate(events.StreamFleet, f.Subjects.Email("dev"), 1, 5*time.Second)
		for _, uid := range []uint32{10, 20} {
			if err := a.RecordEmailRead(t.Context(), held, events.EmailRead{Account: "a", Server: "s", UID: uid}); err != nil {
				t.Fatal(err)
			}
		}

		a.conn.Faults.Settle()
		if at, err := a.LastEmailRead(t.Context(), "dev"); err != nil || at.UID != 20 {
			t.Errorf("VIOLATION: the position is %d, want 20; the error is %v", at.UID, err)
		}
	})
}
