package process_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/process/fleettest"
)

// TestOrderOfSeatParts pins what the order of the modules decides: a seat is checked before anything is started for it,
// jobs find their records in the memory, and the inbox comes last (H1). The meter counts a turn with what the briefing and
// Slack's thread have added, and no session is opened for a turn that the meter refuses.
func TestOrderOfSeatParts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		if got, want := n.PartNames(), []string{"agent", "servers", "email", "memory", "jobs", "inbox"}; !slices.Equal(got, want) {
			t.Errorf("got the parts %q, want %q", got, want)
		}
		if got, want := n.TurnHooks(), []string{"around", "previews", "around", "meter", "limits", "sessions"}; !slices.Equal(got, want) {
			t.Errorf("got the hooks %q, want %q", got, want)
		}
	})
}
