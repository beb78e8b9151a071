package turn

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/work/preview"
)

func TestAMailsDelayLastsUntilTheWaitIsRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gate{}
		x := &Inboxes{worker: &Worker{}, inbox: map[string]*inbox{"desk": {gate: g}}}
		for ago, want := range map[time.Duration]string{-time.Minute: preview.ForCap, time.Millisecond: preview.ForCap, time.Second: ""} {
			g.wait.Store(&WaitError{Until: time.Now().Add(-ago), capped: true})
			if got := x.DelayOf("desk", "c", 1).For; got != want {
				t.Errorf("%s after the wait's end: got %q, want %q", ago, got, want)
			}
		}
	})
}
