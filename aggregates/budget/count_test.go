package budget_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
)

func TestALaunchThatWasIdleForWeeksIsChargedOnce(t *testing.T) {
	first := time.Date(2027, 1, 1, 12, 0, 0, 0, time.UTC)
	l := budget.NewLedger(time.UTC)
	for i, day := range []time.Time{first, first.AddDate(0, 0, 30)} {
		l.Apply(events.UsageCharged{Handle: "dev", Attempt: "job-a.1.sb-a.usage", Number: i + 1, Total: events.Usage{Input: 5}}, day)
	}

	if used := l.Used("dev", budget.Month, first); used.Input != 5 {
		t.Errorf("charged %+v", used)
	}
}
