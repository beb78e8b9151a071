package alert_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/channel/notify/alert"
)

func TestAFlappingSeverityAlertsOnceAnHour(t *testing.T) {
	var s alert.State
	began := time.Now()
	for d := time.Duration(0); d < 90*time.Minute; d += alert.Interval {
		found := alert.Findings{alert.Dependency: {"server/support/shop": {Severity: int(d/time.Minute) % 2}}}
		s = alert.Decide(s, found, []string{"ada"}, began.Add(d))
	}

	if s.Messages != 3 {
		t.Errorf("%d messages, want one at its beginning, one at its first rise, and one an hour later", s.Messages)
	}
}
