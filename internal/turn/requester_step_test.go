package turn_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
)

func TestTheFirstStepNamesTheRequester(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOf(t)
		sit(t, f, &agent{}, keepingSteps(t, f), new(usersByID).install)
		send(t, f, "a1")
		got := keptSteps(f)
		if len(got) == 0 || got[0].Kind != events.StepStarted || got[0].Requester.User != "a" {
			t.Errorf("the steps are %+v", got)
		}
	})
}
