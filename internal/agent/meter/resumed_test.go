package meter_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

// The ledger does not know the session at first, and then knows it from before a rollback.
func TestResumedSessionCountsOnlyWhatIsNew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := start(t)
		for _, total := range []int64{130, 140} {
			m.used(t)
			a, _ := m.Start(t.Context(), "desk", "")
			a.Resumed(events.Usage{Input: 100})
			a.Totals("s", budget.Report{Input: total}, true)
			a.End(t.Context())
		}
		if got := m.used(t).Input; got != 30+40 {
			t.Errorf("counted %d tokens, want 70", got)
		}
	})
}
