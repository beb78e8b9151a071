package backup_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
)

func TestWaitIsAnnouncedOnlyWhileThereIsOne(t *testing.T) {
	bubble(t, func(f *fleet) {
		f.start("a", twoSeats)
		running := f.backup()
		f.stop()
		for want, file := range map[time.Duration][]byte{ttl: running, 0: f.backup()} {
			announced := must(verified(file).Plan(seattest.Prefix, "test", 0, time.Now())).Wait(time.Second)
			restored := f.restore(file, nil)
			waits, began := must(backup.SeatsWait(f.t.Context(), restored.Conn)), time.Now()
			restored.start("a", twoSeats)
			if waited := time.Since(began); announced != want || waits != (want > 0) || waited < want || waited > want+ttl/2 {
				f.t.Errorf("want a wait of %v: %v was announced, SeatsWait was %v, and the first seat came after %v", want, announced, waits, waited)
			}
			if must(backup.SeatsWait(f.t.Context(), restored.Conn)) {
				f.t.Error("seats are said to wait although one was claimed")
			}
			restored.stop()
		}
	})
}
