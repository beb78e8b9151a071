package process_test

import (
	"slices"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/process/fleettest"
)

// TestOrderOfSeatParts pins what the order of the modules decides: a seat is checked before anything is started for it,
// jobs find their records in the memory, and the inbox comes last (H1).
func TestOrderOfSeatParts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		got := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil).PartNames()
		if want := []string{"agent", "servers", "email", "memory", "jobs", "inbox"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
