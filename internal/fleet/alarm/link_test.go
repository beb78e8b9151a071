package alarm_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

func TestTheAlarmOfARepositoryLeadsToItsSeat(t *testing.T) {
	var a alarm.Alarm
	a.Kind = health.Repository
	a.Seat = "dev"

	if got := a.Link(); got != "#seat?handle=dev" {
		t.Errorf("its link is %s", got)
	}
}
