package commands_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/level/leveltest"
	"github.com/seat-tenure/tenure/seat/seattest"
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
