package jobhost_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
)

func TestOnePartyHasItsShareOfOpenJobs(t *testing.T) {
	onOneNode(t, func(r *rig) {
		for party, want := range map[string]int{"sender:dev:kim": allowance.DefaultJobs, "sender:dev:lee": allowance.DefaultJobs, "": allowance.DefaultJobs + 1} {
			before := len(r.jobs())
			for i := range allowance.DefaultJobs + 1 {
				r.post(events.Mail{ID: fmt.Sprint("m", party, i), Baggage: events.Baggage{Party: party}, Data: asJSON([]string{callAsk})})
			}
			if r.Advance(time.Second); len(r.jobs())-before != want {
				t.Errorf("%q has %d jobs, want %d", party, len(r.jobs())-before, want)
			}
		}
	})
}
