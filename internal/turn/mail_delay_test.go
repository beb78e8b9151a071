package turn_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestAMailsDelayLastsUntilTheWaitIsRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for ago, want := range map[time.Duration]string{-time.Minute: preview.ForCap, time.Millisecond: preview.ForCap, time.Second: ""} {
			x := turn.CappedUntil("desk", time.Now().Add(-ago))
			if got := x.DelayOf("desk", "c", 1).For; got != want {
				t.Errorf("%s after the wait's end: got %q, want %q", ago, got, want)
			}
		}
	})
}
