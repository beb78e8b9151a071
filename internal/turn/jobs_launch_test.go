package turn_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/turn"
)

func TestPlacingNeedsAFreshLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := sit(t, fleetOf(t), &agent{}, func(*turn.Worker) {})
		for _, stale := range []error{nil, errStale} {
			d.admit(stale)
			if err := d.inboxes.MayLaunch(t.Context(), "dev"); (err == nil) != (stale == nil) {
				t.Errorf("admission says %v, and MayLaunch %v", stale, err)
			}
		}
	})
}
