package hook_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/hook"
)

func TestLongIdleConnectionsMakeRoomFirst(t *testing.T) {
	for rested, want := range map[time.Duration]int{time.Minute: 5, time.Second: 2} {
		synctest.Test(t, func(t *testing.T) {
			cs := hook.NewConnections()
			for _, visitor := range burst(t, cs, hook.MaxConnections-2) {
				cs.Rest(t.Context(), visitor)
			}
			<-time.After(rested) // in virtual time
			if got := stillOpen(connect(t, cs, "192.0.2.1", 5)); got != want {
				t.Errorf("beside connections that were idle for %v, a sender keeps %d, want %d", rested, got, want)
			}
		})
	}
}

func TestASlowRequestIsNotTakenForIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cs := hook.NewConnections()
		slow := connect(t, cs, "192.0.2.1", 1)[0]
		<-time.After(time.Minute) // in virtual time
		connect(t, cs, "192.0.2.2", 2)
		if burst(t, cs, hook.MaxConnections-2); slow.closed {
			t.Error("it was closed before one of the largest network")
		}
	})
}
