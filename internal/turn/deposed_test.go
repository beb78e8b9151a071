package turn_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A deposed leader lacks what was completed since. Its "not done" must not make a turn run twice (K1).
func TestADeposedLedgerIsNotBelieved(t *testing.T) {
	for name, moves := range map[string]bool{"by the same holder": false, "by a successor": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := fleetOf(t)
				f.Conn.Cluster()
				a := &agent{}
				healed := time.Now().Add(5 * time.Second)
				cutOff := func() bool { return time.Now().Before(healed) }

				successor := &desk{f: f, conn: f.Conn.Peer()}
				successor.conn.Depose(events.StreamWork, cutOff)
				d := sit(t, f, a)
				d.conn.Depose(events.StreamWork, cutOff)
				send(t, f, "e1")
				f.Advance(time.Second)

				if moves {
					d.kill()
					d = successor
					d.station = stationOf(t, d.conn, f.Boot("n"), "dev", a)
					d.hold()
					d.attach()
					defer d.kill()
					d.admit(nil)
				}
				send(t, f, "e1", "e2")
				f.Advance(time.Minute)

				if got := a.ids(); !slices.Equal(got, []string{"e1", "e2"}) || waiting(t, f) > 0 {
					t.Errorf("ran %q, or something waits\n%s", got, d.log)
				}
			})
		})
	}
}
