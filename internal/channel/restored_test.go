package channel_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func TestARestoredFleetDoesNotTellOfADelayAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(channel.LookUp)
		mail := &events.Mail{ID: "fake:1", Time: time.Now(), Baggage: events.Baggage{ReplyTo: "fake:ada"}}

		var lostUntil time.Time
		for range 2 {
			r := newRouter(t, f)
			r.Outbox.LostUntil = lostUntil
			go r.TellOfDelays(t.Context(), stalled{time.Now().Add(time.Hour), []*events.Mail{mail}})
			retry.Sleep(t.Context(), time.Minute)
			lostUntil = time.Now()
		}

		if got := f.received(); len(got) != 1 {
			t.Errorf("the customer has %q, want one notice", got)
		}
	})
}
